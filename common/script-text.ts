// Loads the programs in Perl, shell and JavaScript that are in the folders named `scripts`.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { packageInfo } from "./package-root.js";

/** The scripts that were read so far, by their paths. */
const texts = new Map<string, string>();

/**
 * The text of a script, for `perl -e`, `sh -c` or `node -e`. `path` starts at the root of this package.
 * An interpreter gets the text and not the path, because it may run in a container or a sandbox that cannot read Minos'
 * files.
 */
export function scriptText(path: string): string {
  const text = texts.get(path) ?? readFileSync(join(packageInfo().root, path), "utf8");
  texts.set(path, text);
  return text;
}

/** Joins Perl scripts into one program. Each gets a block, which ends its package and hides its variables. */
export const perlProgram = (...paths: readonly string[]): string =>
  paths.map((path) => `{\n${scriptText(path)}}\n`).join("");
