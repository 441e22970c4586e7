// A patch plants a bug in the sources of a system that takes mutants. A user writes one into a file, and a replay file
// may carry one.
import * as v from "valibot";
import { messageOf, UsageError } from "../common/index.js";
import { maxBytesOf, readBounded } from "../history/index.js";

/** A change in one place: the text `find` must occur exactly once in `file`, and is replaced by `replace`. */
export interface Patch {
  /** The path from the system's folder, with `/` as the separator, such as "core/ballot.ts". */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

/** The content of a patch file. */
export const patchSchema = v.object({ file: v.string(), find: v.string(), replace: v.string() });

/** Whether the name of a bug is the path of a user's patch file, and not the id of a mutant. */
export const isPatchFile = (name: string): boolean => name.endsWith(".json");

/** Reads a patch file. Throws UsageError. */
export function readPatch(path: string): Patch {
  try {
    return v.parse(patchSchema, JSON.parse(readBounded(path, maxBytesOf.document).toString()));
  } catch (error) {
    const reason = v.isValiError(error) ? 'expected {"file": …, "find": …, "replace": …}' : messageOf(error);
    throw new UsageError(
      `the patch ${path} cannot be read: ${reason}`,
      "docs/simulation.md shows how to write a patch",
    );
  }
}
