// The other files that a program, a script or a jar of this machine needs in order to run.
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { inflateRawSync } from "node:zlib";
import { ClusterError, headOf } from "../cluster/index.js";

export const isElf = (path: string): boolean => headOf(path).startsWith("\u007FELF");

/** The programs in the `#!` line of a script: a path, and after `env` also a name. */
export function interpretersOf(path: string): readonly string[] {
  const [first, ...args] = /^#![ \t]*(\/.*)/.exec(headOf(path))?.[1]?.split(/\s+/) ?? [];
  if (first === undefined) return [];
  return basename(first) === "env" ? [first, ...args.filter((arg) => /^\w[^=]*$/.test(arg)).slice(0, 1)] : [first];
}

/** Parses the paths that `ldd` prints. */
export function parseLdd(text: string): readonly string[] {
  return [...text.matchAll(/(?:=> |^\t)(\/.+) \(0x[0-9a-f]+\)$/gm)].flatMap(([, path]) => path ?? []);
}

/** Leaves out what ldd cannot find: a plugin often needs a library that its host has loaded. */
export async function librariesOf(binaries: readonly string[]): Promise<readonly string[]> {
  const text = await new Promise<string>((resolve, reject) => {
    execFile("ldd", binaries, { timeout: 120_000, maxBuffer: 64 << 20 }, (error, output) => {
      // A static program makes ldd exit with 1, after it has listed the others.
      if (error === null || error.code === 1) resolve(output);
      else reject(new ClusterError(`ldd cannot list the libraries of ${binaries[0]}: ${error.code ?? error.signal}`));
    });
  });
  const libraries = [...new Set(parseLdd(text))];
  // glibc loads these at run time, so ldd does not show them.
  const late = ["libnss_files.so.2", "libnss_dns.so.2", "libresolv.so.2", "libgcc_s.so.1"];
  const folders = libraries.filter((path) => basename(path) === "libc.so.6").map((path) => dirname(path));
  return [...libraries, ...folders.flatMap((folder) => late.map((name) => join(folder, name)))];
}

/** The files in a jar's `Class-Path`. Debian's jars name their dependencies there. */
export function classPathOf(jar: string): readonly string[] {
  const unwrapped = unzip(readFileSync(jar), "META-INF/MANIFEST.MF").replaceAll(/\r?\n /g, "");
  const names = /^Class-Path:(.*)/m.exec(unwrapped)?.[1]?.match(/\S+/g) ?? [];
  return names.map((name) => resolve(dirname(jar), name));
}

/** The text of one file of a zip archive, or "". The offsets are from PKWARE's APPNOTE, 4.3. */
function unzip(zip: Buffer, name: string): string {
  const listed = zip.lastIndexOf(name) - 46;
  if (listed < 0 || zip.readUInt32LE(listed) !== 0x02_01_4b_50) return "";
  const header = zip.readUInt32LE(listed + 42);
  const start = header + 30 + zip.readUInt16LE(header + 26) + zip.readUInt16LE(header + 28);
  const bytes = zip.subarray(start, start + zip.readUInt32LE(listed + 20));
  const isStored = zip.readUInt16LE(listed + 10) === 0;
  return (isStored ? bytes : inflateRawSync(bytes)).toString();
}
