// The files that a confined node sees, in a mount namespace of its own. An empty file system covers
// each folder that its user may not enter, such as /root. What the node needs below it is mounted
// back at the same path, so the permissions of the machine stay as they are.
import { existsSync, lstatSync, readlinkSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, isAbsolute, join, relative } from "node:path";
import { findProgram, headOf, withoutImage, type Launch } from "../index.js";

/** The node gets its own, so that nothing in it outlives the node. */
export const sharedMemory = "/dev/shm";

/** The programs of a node, with their interpreters and all else that they name. */
export function filesOf({ program, companions = [] }: Launch): readonly string[] {
  const named = [program, ...companions.map((one) => one.program)].map(withoutImage).flatMap((one) => {
    if (one.kind === "image") return [];
    return one.kind === "node" ? [process.execPath, one.directory] : [one.path, ...(one.needs ?? [])];
  });
  const paths = named.flatMap((name) => (isAbsolute(name) ? name : (findProgram(name) ?? []))).filter(existsSync);
  const interpreters = paths.flatMap((path) => (isFile(path) ? (/^#!\s*(\/\S+)/.exec(headOf(path))?.[1] ?? []) : []));
  return [...new Set([...paths, ...interpreters.filter(existsSync)])];
}

const isFile = (path: string): boolean => statSync(path).isFile();
const isClosed = (folder: string): boolean => (statSync(folder).mode & 0o001) === 0;

/** The folders on the way to a path, from the top. */
const foldersAbove = (path: string): readonly string[] =>
  dirname(path) === "/" ? [] : [...foldersAbove(dirname(path)), dirname(path)];

/** A program finds its other parts beside it, or beside its folder `bin`. */
function installationOf(file: string): string {
  const folder = dirname(file);
  const wider = /^s?bin$/.test(basename(folder)) ? [dirname(folder), folder] : [folder];
  return wider.find((one) => !isClosed(one)) ?? file;
}

/** Records each link on the way to an existing path, and returns where it leads. */
function follow(path: string, links: Set<string>, from = "/"): string {
  let real = isAbsolute(path) ? "/" : from;
  for (const name of path.split("/")) {
    real = join(real, name);
    if (!lstatSync(real).isSymbolicLink()) continue;
    links.add(real);
    real = follow(readlinkSync(real), links, dirname(real));
  }
  return real;
}

/** What `cluster/scripts/confine.sh` creates at `path`. `from` is a cover's mode, a link's target or a mount's source. */
type Step = readonly [kind: "cover" | "link" | "file" | "folder", from: string, path: string];

/** The steps that show these paths to a node. `isStranger`: the node's user owns none of the paths. */
export function viewSteps(paths: readonly string[], isStranger: boolean): readonly Step[] {
  const links = new Set<string>();
  const shown = paths.flatMap((path) => {
    const real = follow(path, links);
    return isFile(real) ? [real, join(realpathSync(dirname(path)), basename(path))].map(installationOf) : [real];
  });
  const memory = realpathSync(sharedMemory);
  const coverOf = (path: string) => foldersAbove(path).find((one) => one === memory || (isStranger && isClosed(one)));
  const hidden = [...new Set([...shown, ...links])].filter(
    (path) => coverOf(path) !== undefined && !foldersAbove(path).some((one) => shown.includes(one) && coverOf(one)),
  );
  return [...new Set([memory, ...hidden.flatMap((path) => coverOf(path) ?? [])])].flatMap((cover): Step[] => [
    ["cover", cover === memory ? "1777" : "755", cover],
    ...hidden
      .filter((path) => coverOf(path) === cover)
      .map((path): Step => {
        if (links.has(path)) return ["link", readlinkSync(path), path];
        return [isFile(path) ? "file" : "folder", `./${relative(cover, path)}`, path];
      }),
  ]);
}
