// Builds a root file system from this machine's programs and their shared libraries, so that images
// need no registry.
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { realpath } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { promisify } from "node:util";
import { ClusterError } from "../cluster/index.js";
import { entryOf, type ArchiveEntry } from "./archive.js";

const run = promisify(execFile);

/** An arbitrary user other than root. */
export const containerUser = 65_532;
export const dataDirectory = "/data";

/** Parses the paths that `ldd` prints. Throws for a missing library, to give a clear error. */
export function parseLdd(text: string, program: string): readonly string[] {
  const paths: string[] = [];
  for (const line of text.split("\n")) {
    const missing = /^\s*(\S+) => not found/.exec(line)?.[1];
    if (missing !== undefined) throw new ClusterError(`${program} needs ${missing}, which this machine lacks`);
    const path = /(?:=>\s+|^\s*)(\/\S+) \(0x[0-9a-f]+\)/.exec(line)?.[1];
    if (path !== undefined) paths.push(path);
  }
  return paths;
}

async function librariesOf(program: string): Promise<readonly string[]> {
  const text = await run("ldd", [program], { timeout: 10_000 }).then(
    ({ stdout }) => stdout,
    (error: { stdout?: string; stderr?: string; code?: unknown }) => {
      // A static program has no libraries; ldd says so and fails.
      if (/not a dynamic executable|statically linked|not a valid dynamic/i.test(`${error.stdout}${error.stderr}`))
        return "";
      throw new ClusterError(
        `the libraries of ${program} cannot be listed by ldd: ${error.stderr ?? String(error.code)}`,
      );
    },
  );
  const libraries = parseLdd(text, program);
  // glibc before 2.34 loads name services at run time, so ldd does not show them.
  const libc = libraries.find((path) => basename(path) === "libc.so.6");
  if (libc === undefined) return libraries;
  const services = ["libnss_files.so.2", "libnss_dns.so.2", "libresolv.so.2"].map((name) => join(dirname(libc), name));
  return [...libraries, ...services.filter((path) => existsSync(path))];
}

export interface HostProgram {
  /** On this machine. */
  readonly path: string;
  /** In the image. */
  readonly target: string;
}

/** Local programs with their libraries, plus the files for users and name lookups. */
export async function hostRoot(programs: readonly HostProgram[]): Promise<readonly ArchiveEntry[]> {
  const files = new Map<string, string>();
  for (const { path, target } of programs) {
    const real = await realpath(path);
    files.set(target, real);
    for (const library of await librariesOf(real)) files.set(library, library);
  }
  const contents = await Promise.all(
    [...files]
      .sort(([one], [other]) => (one < other ? -1 : 1))
      .map(([target, source]) => entryOf(source, target.slice(1))),
  );
  return [...skeleton(), ...contents];
}

/** Local programs below `root`, to copy over a base image. Omits the files that the base has. */
export async function hostPrograms(programs: readonly HostProgram[]): Promise<readonly ArchiveEntry[]> {
  const entries = await hostRoot(programs);
  return entries
    .filter(({ content, path }) => content !== null && !path.startsWith("etc/"))
    .map((entry) => ({ ...entry, path: `root/${entry.path}` }));
}

function skeleton(): readonly ArchiveEntry[] {
  const owner = { uid: containerUser, gid: containerUser };
  const text = (path: string, content: string) => ({ path, content: Buffer.from(content), mode: 0o644 });
  return [
    { path: "tmp", content: null, mode: 0o1777 },
    { path: dataDirectory.slice(1), content: null, mode: 0o755, ...owner },
    text("etc/passwd", `root:x:0:0::/:/sbin/nologin\nminos:x:${containerUser}:${containerUser}::/data:/sbin/nologin\n`),
    text("etc/group", `root:x:0:\nminos:x:${containerUser}:\n`),
    text("etc/nsswitch.conf", "hosts: files dns\n"),
  ];
}
