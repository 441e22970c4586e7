// Lists and damages the files of a case, and fills its disk.
import { appendFileSync, lstatSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { Random } from "../../common/index.js";
import { traitsOf, type Subject } from "./cases.js";

/** All paths below a folder, which may change meanwhile. It follows no link. */
export function pathsIn(folder: string): readonly string[] {
  try {
    return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
      const path = join(folder, entry.name);
      return entry.isDirectory() ? [`${path}/`, ...pathsIn(path)] : [path];
    });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}

export function hasContent(path: string): boolean {
  const facts = lstatSync(path, { throwIfNoEntry: false });
  return facts !== undefined && facts.isFile() && facts.size > 0;
}

/** Empty for a folder, and for a file that has gone. */
export function textOf(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}

/** A file that Minos writes and then renames. */
export const isDraft = (path: string): boolean => path.endsWith(".tmp");

/** Damages one of the files. Each name has the same chance, however many files bear it. */
export function damageOne(files: readonly string[], random: Random): { readonly path: string; readonly how: string } {
  const name = random.pick([...new Set(files.map((path) => basename(path)))]);
  const path = random.pick(files.filter((one) => basename(one) === name));
  const bytes = readFileSync(path);
  const at = Math.floor(random.unit() * bytes.length);
  const [how, damage] = random.pick(
    Object.entries({
      emptied: () => writeFileSync(path, ""),
      "cut off": () => writeFileSync(path, bytes.subarray(0, at)),
      "partly zeroed": () => writeFileSync(path, bytes.fill(0, at, Math.min(bytes.length, at + 512)), { flag: "r+" }),
      "replaced by {}": () => writeFileSync(path, "{}\n"),
      removed: () => rmSync(path),
    }),
  );
  try {
    damage();
  } catch (error) {
    // Linux refuses to write a program while it runs. Removal is the only damage that it allows.
    if ((error as NodeJS.ErrnoException).code !== "ETXTBSY") throw error;
    rmSync(path);
    return { path, how: "removed" };
  }
  return { path, how };
}

/** Each member of etcd reserves 128 MB for its log. A larger disk takes longer to fill. */
export const diskMiBOf = (subject: Subject): number => (traitsOf(subject).system === "etcd" ? 448 : 24);

/** Lets a file grow until its disk is full. Throws if the disk holds more than `diskMiB`. */
export function fillDisk(path: string, diskMiB: number): void {
  try {
    appendFileSync(path, Buffer.alloc((diskMiB + 1) * 2 ** 20));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOSPC") return;
    throw error;
  }
  throw new Error(`${path} did not fill its disk`);
}
