// bench/RESULTS.md has a part for each benchmark, between two markers, which `--write` replaces.
import { execFileSync } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { cpus, release } from "node:os";
import { packageInfo } from "../common/index.js";

/** Returns the page with this text between the markers of the part. A part that the page lacks is added at its end. */
export function withPart(page: string, name: string, text: string): string {
  const open = `<!-- bench:${name} -->`;
  const close = `<!-- /bench:${name} -->`;
  const from = page.indexOf(open);
  const to = page.indexOf(close);
  const part = `${open}\n${text.trim()}\n${close}`;

  if (from < 0 || to < from) return `${page.trimEnd()}\n\n${part}\n`;
  return page.slice(0, from) + part + page.slice(to + close.length);
}

/** The commit of this checkout. Data files keep it with each result, and pages never show it. */
export function currentCommit(): string {
  return execFileSync("git", ["rev-parse", "--short", "HEAD"], { cwd: packageInfo().root, encoding: "utf8" }).trim();
}

/** Replaces the part of this name in bench/RESULTS.md, or adds it at the end. */
export async function writePart(name: string, text: string): Promise<void> {
  const path = `${packageInfo().root}/bench/RESULTS.md`;
  await writeFile(path, withPart(await readFile(path, "utf8"), name, text));
}

/** A quantile of the values. A share of 0.5 gives the median. */
export function quantile(values: Iterable<number>, share: number): number {
  const sorted = [...values].sort((one, other) => one - other);
  return sorted[Math.min(sorted.length - 1, Math.floor(share * sorted.length))] ?? Number.NaN;
}

/** The machine in a line. */
export function machine(): string {
  const all = cpus();
  return `${all.length} × ${all[0]?.model.trim() ?? "unknown CPU"}, Linux ${release()}, Node.js ${process.version}`;
}
