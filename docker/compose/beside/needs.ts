// Says what a compose test needs of the user's machine, and which mounts give the image just that.
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join, relative, resolve } from "node:path";
import { filterPrograms } from "../packet-filter/filter-program.js";
import { isProgramFile, linkOf, pathsInCommand } from "../../../cluster/index.js";
import { interpolate, isWithin, upwards, UsageError } from "../../../common/index.js";
import { composeReferences } from "../index.js";

export interface ComposeTest {
  readonly files: readonly string[];
  readonly client?: string | undefined;
  /** The variables of `--set`, to which a path in the files may refer. */
  readonly settings?: Readonly<Record<string, string>>;
  /** The files that Minos itself loads for the test: modules, and lists of known bugs. */
  readonly loadedFiles?: readonly string[];
}

/** A file or a folder that has the same path in the container as on the user's machine. */
export interface SharedPath {
  readonly path: string;
  readonly isWritable: boolean;
}

export interface Needs {
  /** The programs that the test cannot start without, as far as the image has them. */
  readonly programs: readonly string[];
  readonly paths: readonly SharedPath[];
}

/** Reads only the text of the files, because this machine may lack Docker Compose. */
export async function needsOf(tests: readonly ComposeTest[]): Promise<Needs> {
  const programs = new Set<string>(filterPrograms);
  const paths: SharedPath[] = [];

  for (const { files, client = "", settings = {}, loadedFiles = [] } of tests) {
    const references = await composeReferences(files, settings);
    paths.push(...references.paths.map(readable), ...loadedFiles.flatMap(pathsToLoad));
    if (references.hasClientService || client === "") continue;

    if (/^(?:\w+=\S*\s+)*python3\s/.test(client)) programs.add("python3");
    paths.push(...pathsOfClient(client).map(readable));
  }
  return { programs: [...programs], paths };
}

const readable = (path: string): SharedPath => ({ path, isWritable: false });

function pathsToLoad(file: string): readonly SharedPath[] {
  const paths = withImports(resolve(file)).map(readable);
  // plan/load-module.ts writes the bundle of a TypeScript module beside it.
  return /\.[cm]?ts$/.test(file) ? [...paths, { path: dirname(file), isWritable: true }] : paths;
}

/** Captures the folders in an assignment such as `PYTHONPATH=/a:/b`. PATH is left out, because its programs are the machine's. */
const searchPath = /\b\w+PATH=("[^"]*"|'[^']*'|\S*)/g;

function pathsOfClient(client: string): readonly string[] {
  const command = interpolate(client, process.env).replaceAll(/(?<=^|[\s=:])~(?=\/)/g, () => homedir());
  const assigned = [...command.matchAll(searchPath)].map(([, list = ""]) => list.replaceAll(/["']/g, ""));
  const searched = [...assigned, process.env["PYTHONPATH"] ?? ""].flatMap((list) => list.split(":"));
  const packages = /\b(?:npm|npx)\s/.test(command) ? packagesAbove(process.cwd()) : [];

  return [...pathsInCommand(command).flatMap(withImports), ...searched.filter((folder) => folder !== ""), ...packages];
}

/** Adds to a program's file the places from which it may import. A file of data, such as a token, brings nothing along. */
function withImports(path: string): readonly string[] {
  if (!isProgramFile(path)) return [path];

  const folder = dirname(path);
  const packages = /\.[cm]?[jt]s$/.test(path) ? packagesAbove(folder) : [];
  return [path, ...(holdsHome(folder) ? [] : [folder]), ...packages];
}

/** The places in which Node.js looks for the packages of a folder, and for the type of its modules. */
const packagesAbove = (folder: string): readonly string[] =>
  [...upwards(folder)].flatMap((above) => [join(above, "node_modules"), join(above, "package.json")]);

const holdsHome = (folder: string): boolean => isWithin(homedir(), folder);

/** Matches the paths at which the user's files would hide the image's own programs, or the kernel. */
const pathOfImage =
  /^\/(?:|etc|node_modules|opt|var|run|usr|usr\/local|run\/docker\.sock)$|^\/(?:(?:usr\/(?:local\/)?)?(?:s?bin|lib\w*)|proc|sys|dev|var\/run|opt\/minos)(?:\/|$)/;

/** Returns the fewest mounts that give each existing path its access. Throws UsageError. */
export function mountsFor(wanted: readonly SharedPath[]): readonly SharedPath[] {
  const existing = wanted
    .map(({ path, isWritable }) => ({ path: resolve(path), isWritable }))
    .filter(({ path }) => existsSync(path));
  const mounts = mountsCovering(existing);

  // A link in a mounted folder stays a link in the container, so the path to which it leads needs the access.
  const followed = existing.map(({ path, isWritable }) => ({ path: behindFirstLink(path, mounts), isWritable }));
  const hasLinks = followed.some(({ path }, index) => path !== existing[index]?.path);
  return hasLinks ? mountsFor(followed) : mounts;
}

/** Follows the first link of a path that lies inside one of the mounts. Without such a link, the path stays as it is. */
function behindFirstLink(path: string, mounts: readonly SharedPath[]): string {
  const link = [...upwards(path)].findLast((part) => isMounted(dirname(part), mounts) && linkOf(part) !== "");
  return link === undefined ? path : resolve(dirname(link), linkOf(link), relative(link, path));
}

const isMounted = (path: string, mounts: readonly SharedPath[]): boolean =>
  mounts.some((mount) => isWithin(path, mount.path));

function mountsCovering(existing: readonly SharedPath[]): readonly SharedPath[] {
  const outermostFirst = existing.toSorted(
    (a, b) => a.path.length - b.path.length || Number(b.isWritable) - Number(a.isWritable),
  );

  const mounts: SharedPath[] = [];
  for (const { path, isWritable } of outermostFirst) {
    const exposesHome = holdsHome(path) && !isWithin(path, process.cwd());
    if (isWritable && exposesHome)
      throw new UsageError(
        `Minos would write to ${path}, but does not give its image your whole home folder`,
        "use a path in your project, or in a folder of its own",
      );
    if (isWritable && pathOfImage.test(path))
      throw new UsageError(`Minos cannot write to ${path} from its image`, "use a folder of your project");

    const isCovered = mounts.some((mount) => isWithin(path, mount.path) && (mount.isWritable || !isWritable));
    if (!isCovered && !pathOfImage.test(path)) mounts.push({ path, isWritable });
  }
  return mounts;
}

/**
 * Returns the path at which the container needs an empty home, for programs such as npm, or null if that path is taken.
 * The home keeps the user's path, because a compose file or a client's command may name a mounted file with `~`.
 */
export function emptyHomeBeside(mounts: readonly SharedPath[]): string | null {
  const home = resolve(homedir());
  return pathOfImage.test(home) || isMounted(home, mounts) ? null : home;
}
