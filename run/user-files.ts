// Reads the files that a user names, such as a plan or a list of known bugs.
import { parse } from "yaml";
import { orUsageError } from "../common/index.js";
import { maxBytesOf, readBounded } from "../history/index.js";

/** Reads a file that the user named. Throws UsageError that calls it `name`. */
export const readText = (path: string, name = path): string =>
  orUsageError(`${name} cannot be read`, () => readBounded(path, maxBytesOf.settings).toString());

/** Parses YAML, which includes JSON. With the schema "failsafe", every value stays a text. Throws UsageError. */
export const parseYaml = (text: string, path: string, schema = "core"): unknown =>
  orUsageError(`${path} is neither YAML nor JSON`, () => parse(text, { schema }));
