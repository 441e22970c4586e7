// Plans which files a confined node sees. Such a node runs with fewer rights than Minos, and in a mount namespace of
// its own (see confine.ts).
//
// The node's user may not enter a folder such as /root, but its program or its data may lie below one. So an empty file
// system, a "cover", is mounted over each such folder, and only what the node needs is mounted back at the same path.
// For example, /root is covered, and /root/project/results is shown again. No permission on the machine changes.
import { existsSync, lstatSync, readlinkSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, isAbsolute, join, relative } from "node:path";
import { findProgram, headOf, withoutImage, type Launch } from "../index.js";

/** This folder is always covered, so that the files which a node creates in it vanish with the node. */
export const sharedMemory = "/dev/shm";

/** Returns the existing paths that a node needs: its programs, the files in their `needs`, and their interpreters. */
export function filesOf({ program, companions = [] }: Launch): readonly string[] {
  const programs = [program, ...companions.map((companion) => companion.program)].map(withoutImage);
  const names = programs.flatMap((part) => {
    if (part.kind === "image") return [];
    return part.kind === "node" ? [process.execPath, part.directory] : [part.path, ...(part.needs ?? [])];
  });

  const resolved = names.map((name) => (isAbsolute(name) ? name : findProgram(name)));
  const paths = resolved.filter((path) => path !== null).filter(existsSync);
  const interpreters = paths
    .filter(isFile)
    .map(interpreterOf)
    .filter((path) => path !== undefined);
  return [...new Set([...paths, ...interpreters.filter(existsSync)])];
}

/** Returns the path in the `#!` line of a script. */
const interpreterOf = (file: string): string | undefined => /^#!\s*(\/\S+)/.exec(headOf(file))?.[1];

const isFile = (path: string): boolean => statSync(path).isFile();
const isClosedToOthers = (folder: string): boolean => (statSync(folder).mode & 0o001) === 0;

/** The folders on the way to a path, from the top. */
const foldersAbove = (path: string): readonly string[] =>
  dirname(path) === "/" ? [] : [...foldersAbove(dirname(path)), dirname(path)];

/**
 * Returns the folder that the node must see for a program to work. A program may look for its other parts beside it, or
 * beside its folder `bin`. If other users may not enter those folders, only the file itself is returned.
 */
function installationOf(file: string): string {
  const folder = dirname(file);
  const candidates = /^s?bin$/.test(basename(folder)) ? [dirname(folder), folder] : [folder];
  return candidates.find((candidate) => !isClosedToOthers(candidate)) ?? file;
}

/**
 * Resolves an existing path, and returns the real path. Adds each symbolic link that it meets on the way to `links`.
 * A relative path is resolved from the folder `from`.
 */
function followLinks(path: string, links: Set<string>, from = "/"): string {
  let real = isAbsolute(path) ? "/" : from;
  for (const name of path.split("/")) {
    real = join(real, name);
    if (!lstatSync(real).isSymbolicLink()) continue;
    links.add(real);
    real = followLinks(readlinkSync(real), links, dirname(real));
  }
  return real;
}

/**
 * One thing that `cluster/scripts/confine.sh` creates at `path`. The meaning of `from` depends on the kind:
 * - `cover` mounts an empty file system, and `from` is its mode.
 * - `link` creates a symbolic link, and `from` is its target.
 * - `file` and `folder` mount the original back, and `from` is its path relative to the covered folder.
 */
type MountStep = readonly [kind: "cover" | "link" | "file" | "folder", from: string, path: string];

/** Returns the steps that show these paths to a node. `isOtherUser` means that the node's user owns none of them. */
export function viewSteps(paths: readonly string[], isOtherUser: boolean): readonly MountStep[] {
  // `shown` has the real files and folders that the node must see, and `links` the symbolic links that lead to them.
  const links = new Set<string>();
  const shown = paths.flatMap((path) => {
    const real = followLinks(path, links);
    if (!isFile(real)) return [real];
    // A program that is called through a link may look for its parts beside either end of the link.
    const calledAs = join(realpathSync(dirname(path)), basename(path));
    return [installationOf(real), installationOf(calledAs)];
  });

  const sharedMemoryPath = realpathSync(sharedMemory);
  const needsCover = (folder: string): boolean =>
    folder === sharedMemoryPath || (isOtherUser && isClosedToOthers(folder));
  const coverOf = (path: string): string | undefined => foldersAbove(path).find(needsCover);
  // A path needs no step of its own if a folder above it is mounted back anyway.
  const isShownWithParent = (path: string): boolean =>
    foldersAbove(path).some((folder) => shown.includes(folder) && coverOf(folder) !== undefined);
  const belowCovers = [...new Set([...shown, ...links])].filter(
    (path) => coverOf(path) !== undefined && !isShownWithParent(path),
  );
  const covers = new Set([sharedMemoryPath, ...belowCovers.map(coverOf).filter((cover) => cover !== undefined)]);

  const steps: MountStep[] = [];
  for (const cover of covers) {
    steps.push(["cover", cover === sharedMemoryPath ? "1777" : "755", cover]);
    for (const path of belowCovers.filter((candidate) => coverOf(candidate) === cover)) {
      if (links.has(path)) steps.push(["link", readlinkSync(path), path]);
      else steps.push([isFile(path) ? "file" : "folder", `./${relative(cover, path)}`, path]);
    }
  }
  return steps;
}
