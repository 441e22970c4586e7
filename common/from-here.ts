// Shortens the paths that Minos prints.
import { relative } from "node:path";

/** Makes a path relative if it is below the current folder. */
export function fromHere(path: string): string {
  const relativePath = relative(process.cwd(), path);
  return relativePath.startsWith("..") ? path : relativePath;
}
