// Says which part of Minos a test belongs to, so that a failure names its owner, and one owner's tests can run alone.
import { relative } from "node:path";
import { folderOfExtension } from "../extension-folders.js";

/** The owner of all files that belong to no extension. The test commands accept this name in place of a folder. */
export const baseOwner = "base";

/** The folder of the extension in which this path begins, or else `baseOwner`. */
export const ownerOf = (path: string): string => folderOfExtension(path) ?? baseOwner;

/** Whether an argument of a test command selects a file. The argument is a file, a folder or `baseOwner`. */
export function selects(argument: string, file: string): boolean {
  if (argument === baseOwner) return ownerOf(file) === baseOwner;
  return `${file}/`.startsWith(`${relative(".", argument)}/`);
}
