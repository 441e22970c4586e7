// Recognises the paths of this machine in a text. A folder may be named like a password or like the value of a variable,
// and a command with a mask in that path would not work.
import { existsSync } from "node:fs";

/** A path is looked for within this many characters on each side of a match. */
const maxPathLength = 512;
const delimiter = /[\s"'`=,;:()]/;

/** Whether the text from `start` to `end` is a part, and not the whole, of the path of an existing file or folder. */
export function isInExistingPath(text: string, start: number, end: number): boolean {
  const match = text.slice(start, end);
  const before = text.slice(Math.max(0, start - maxPathLength), start);
  // The rest of the path does not matter, because it may name a file that is yet to be written.
  const [after = ""] = text.slice(end, end + maxPathLength).split(/(?<=\/)/, 1);

  // A path with spaces reaches from quote to quote.
  return [delimiter, /["']/].some((boundary) => {
    const path = [before.split(boundary).at(-1), match, after.split(boundary)[0]].join("");
    return path !== match && existsSync(path);
  });
}
