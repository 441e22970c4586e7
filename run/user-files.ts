// Reads the files that a user names, such as a plan or a list of known bugs.
import { parseDocument } from "yaml";
import { orUsageError, UsageError } from "../common/index.js";
import { maxBytesOf, readBounded } from "../history/index.js";

/** Reads a file that the user named. Throws UsageError that calls it `name`. */
export const readText = (path: string, name = path): string =>
  orUsageError(`${name} cannot be read`, () => readBounded(path, maxBytesOf.settings).toString());

/** An alias may stand for a list of further aliases, so a short text could unfold into more than fits in memory. */
const maxAliases = 10_000;

/** Parses YAML, which includes JSON. With the schema "failsafe", every value stays a text. Throws UsageError. */
export function parseYaml(text: string, path: string, schema = "core"): unknown {
  const notYaml = `${path} is neither YAML nor JSON`;
  const document = orUsageError(notYaml, () => parseDocument(text, { schema }));
  const [mistake] = document.errors;
  if (mistake !== undefined) throw new UsageError(`${notYaml}: ${mistake.message}`);

  try {
    return document.toJS({ maxAliasCount: maxAliases });
  } catch {
    // The library throws the same class for an alias without an anchor. Without a limit, only that mistake remains, and
    // nothing unfolds yet, because all uses of an anchor share one object.
    orUsageError(notYaml, () => document.toJS({ maxAliasCount: -1 }));
    throw new UsageError(
      `${path} repeats a part more than ${maxAliases} times through aliases, which is the limit`,
      "to repeat trials, use `loop` (docs/faults.md#compositions)",
    );
  }
}
