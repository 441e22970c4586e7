// The synchronous functions of the simulated `fs`. Each accepts the many forms of arguments that Node.js allows, and
// turns them into system calls on the open files of the simulated process that is running (files/open-files.ts).
import { constants, Dirent, Stats, type PathLike } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { inspect } from "node:util";
import { orElse } from "../../../../common/index.js";
import type { Entry } from "../files/disk.js";
import { fail, type OpenFiles } from "../files/open-files.js";
import { refuse } from "../incarnation/not-simulated.js";
import { running } from "../incarnation/turn.js";
import { unixMsOf } from "./clocks.js";

const { O_RDONLY, O_WRONLY, O_RDWR, O_CREAT, O_EXCL, O_TRUNC, O_APPEND, O_SYNC } = constants;

/** The options of all functions together, as the documentation of Node.js names them. */
interface Options {
  readonly encoding?: BufferEncoding | null;
  readonly flag?: string | number;
  readonly signal?: AbortSignal;
  readonly flush?: boolean;
  readonly recursive?: boolean;
  readonly force?: boolean;
  readonly withFileTypes?: boolean;
  readonly throwIfNoEntry?: boolean;
  readonly bigint?: boolean;
}

/** What a program may pass as options. A string stands for the encoding. */
export type OptionsArgument = Options | BufferEncoding | null | undefined;
/** A path, or a file descriptor. */
export type File = PathLike | number;

export const optionsOf = (optionsArgument: OptionsArgument): Options =>
  typeof optionsArgument === "string" ? { encoding: optionsArgument } : (optionsArgument ?? {});

function files(): OpenFiles {
  const incarnation = running();
  // A simulated `process.exit` throws, so unlike a real one it lets `finally` blocks run. Those must not change a file,
  // so each use of the files throws again once the process has ended.
  if (incarnation.loop.isOver) throw new Error("the process has ended");
  return incarnation.files;
}

function throwInvalidArgument(name: string, value: unknown, code = "ERR_INVALID_ARG_TYPE"): never {
  throw Object.assign(new TypeError(`The "${name}" argument is invalid. Received ${inspect(value)}`), { code });
}

function pathOf(path: unknown): string {
  if (typeof path === "string" || Buffer.isBuffer(path)) return path.toString();
  return path instanceof URL ? fileURLToPath(path) : throwInvalidArgument("path", path);
}

export function bytesOf(data: unknown, encoding?: BufferEncoding | null): Buffer {
  if (typeof data === "string") return Buffer.from(data, encoding ?? "utf8");
  return ArrayBuffer.isView(data)
    ? Buffer.from(data.buffer, data.byteOffset, data.byteLength)
    : throwInvalidArgument("data", data);
}

/** The flags of `open` for each of their names. Names with the same meaning share a row. */
const flagRows = {
  r: O_RDONLY,
  "rs sr": O_SYNC,
  w: O_WRONLY | O_CREAT | O_TRUNC,
  "wx xw": O_WRONLY | O_CREAT | O_TRUNC | O_EXCL,
  a: O_WRONLY | O_CREAT | O_APPEND,
  "ax xa": O_WRONLY | O_CREAT | O_APPEND | O_EXCL,
  "as sa": O_WRONLY | O_CREAT | O_APPEND | O_SYNC,
};

const flagsByName = new Map<string, number>();
for (const [names, flags] of Object.entries(flagRows)) {
  for (const name of names.split(" ")) {
    flagsByName.set(name, flags);
    // A plus sign opens the file for both reading and writing.
    flagsByName.set(`${name}+`, (flags & ~O_WRONLY) | O_RDWR);
  }
}

function openSync(path: PathLike, flag?: string | number | null): number {
  const flags = typeof flag === "number" ? flag : flagsByName.get(flag ?? "r");
  return files().open(pathOf(path), flags ?? throwInvalidArgument("flags", flag, "ERR_INVALID_ARG_VALUE"));
}

/** Calls `use` with a descriptor of the file. A path is opened for that, and closed afterwards. */
function withFile<Result>(file: File, flag: string | number, use: (fd: number) => Result): Result {
  if (typeof file === "number") return use(file);
  const fd = openSync(file, flag);
  try {
    return use(fd);
  } finally {
    files().close(fd);
  }
}

/** The position of a read or a write. Null stands for the current position of the file. */
const positionOf = (position: unknown): number | null =>
  (typeof position === "number" || typeof position === "bigint") && position >= 0 ? Number(position) : null;

/**
 * Interprets the arguments `offset, length, position`, which may also come as one object. Returns that part of the
 * buffer.
 */
function rangeOf(view: unknown, rest: readonly unknown[]): readonly [bytes: Buffer, position: number | null] {
  const isNamed = typeof rest[0] === "object" && rest[0] !== null;
  const named = isNamed ? rest[0] : { offset: rest[0], length: rest[1], position: rest[2] };
  const { offset, length, position } = named as Record<string, unknown>;

  const bytes = bytesOf(view).subarray(Number(offset ?? 0));
  if (Number(length) > bytes.length) throwInvalidArgument("length", length, "ERR_OUT_OF_RANGE");
  return [typeof length === "number" ? bytes.subarray(0, length) : bytes, positionOf(position)];
}

function readFileSync(file: File, optionsArgument?: OptionsArgument): Buffer | string {
  const { flag = "r", encoding } = optionsOf(optionsArgument);
  const bytes = withFile(file, flag, (fd) => files().read(fd, Infinity, null));
  return encoding ? bytes.toString(encoding) : Buffer.from(bytes);
}

/** Creates `writeFileSync` or `appendFileSync`. */
const createWriteFile =
  (defaultFlag: string) =>
  (file: File, data: unknown, optionsArgument?: OptionsArgument): void => {
    const { flag = defaultFlag, encoding, flush } = optionsOf(optionsArgument);
    const bytes = bytesOf(data, encoding);
    withFile(file, flag, (fd) => {
      files().write(fd, bytes, null);
      if (flush === true) files().sync(fd);
    });
  };

function statsOf(entry: Entry, optionsArgument: OptionsArgument): Stats {
  if (optionsOf(optionsArgument).bigint === true) refuse("it uses fs.stat with bigint");

  const { size, changedNs } = entry === "folder" ? { size: 4096, changedNs: 0 } : entry;
  const mode = entry === "folder" ? constants.S_IFDIR | 0o755 : constants.S_IFREG | 0o644;
  const stats = { dev: 1, mode, nlink: 1, uid: 0, gid: 0, rdev: 0, blksize: 4096, ino: 0, size };

  const timeMs = Math.floor(unixMsOf(changedNs));
  for (const name of ["atime", "mtime", "ctime", "birthtime"])
    Object.assign(stats, { [`${name}Ms`]: timeMs, [name]: new (running().realm.global.Date)(timeMs) });
  return Object.setPrototypeOf({ ...stats, blocks: Math.ceil(size / 512) }, Stats.prototype);
}

const createStat = (syscall: string) => (file: PathLike, optionsArgument?: OptionsArgument) => {
  const path = files().noteSought(pathOf(file));
  if (optionsOf(optionsArgument).throwIfNoEntry === false && files().find(path) === undefined) return undefined;
  return statsOf(files().existing(path, syscall), optionsArgument);
};

/** Creates a folder and its missing parents. Returns the first folder that it created, if any. */
function makeFolders(path: string): string | undefined {
  if (files().find(path) === "folder") return undefined;
  const lacksParent = dirname(path) !== path && files().find(dirname(path)) === undefined;
  const first = lacksParent ? makeFolders(dirname(path)) : path;
  files().makeFolder(path);
  return first;
}

function readdirSync(path: PathLike, optionsArgument?: OptionsArgument): unknown[] {
  const { withFileTypes, recursive } = optionsOf(optionsArgument);
  if (recursive === true) refuse("it uses fs.readdir with recursive");

  const folder = pathOf(path);
  const entryOf = (name: string): unknown => {
    const type = files().find(join(folder, name)) === "folder" ? "UV_DIRENT_DIR" : "UV_DIRENT_FILE";
    return Reflect.construct(Dirent, [name, Reflect.get(constants, type), folder]);
  };
  const names = files().list(folder, "scandir");
  return running().realm.adopt(withFileTypes === true ? names.map(entryOf) : names);
}

function rmSync(pathLike: PathLike, { force, recursive }: Options = {}): void {
  const path = pathOf(pathLike);
  const entry = force === true ? files().find(path) : files().existing(path, "lstat");
  if (entry === "folder" && recursive !== true)
    throw Object.assign(new Error(`Path is a directory: ${path}`), { code: "ERR_FS_EISDIR", syscall: "rm", path });
  files().remove(path);
}

function realpathSync(path: PathLike): string {
  files().existing(pathOf(path), "lstat");
  return files().absolute(pathOf(path));
}
realpathSync.native = realpathSync;

export const syncCalls = {
  openSync,
  readFileSync,
  readdirSync,
  realpathSync,
  rmSync,
  writeFileSync: createWriteFile("w"),
  appendFileSync: createWriteFile("a"),
  statSync: createStat("stat"),
  lstatSync: createStat("lstat"),
  fstatSync: (fd: number, optionsArgument?: OptionsArgument) => statsOf(files().entryOf(fd), optionsArgument),
  closeSync: (fd: number) => files().close(fd),
  fsyncSync: (fd: number) => files().sync(fd),
  fdatasyncSync: (fd: number) => files().sync(fd),
  ftruncateSync: (fd: number, size = 0) => files().truncate(fd, size),
  truncateSync: (file: File, size = 0) => withFile(file, "r+", (fd) => files().truncate(fd, size)),
  renameSync: (from: PathLike, to: PathLike) => files().rename(pathOf(from), pathOf(to)),
  linkSync: (from: PathLike, to: PathLike) => files().link(pathOf(from), pathOf(to)),
  accessSync: (path: PathLike) => void files().existing(files().noteSought(pathOf(path)), "access"),
  // Simulated files have no permissions or owners, so these only check that the file exists.
  chmodSync: (path: PathLike) => void files().existing(pathOf(path), "chmod"),
  chownSync: (path: PathLike) => void files().existing(pathOf(path), "chown"),
  mkdirSync: (path: PathLike, optionsArgument?: OptionsArgument) =>
    optionsOf(optionsArgument).recursive === true ? makeFolders(pathOf(path)) : files().makeFolder(pathOf(path)),
  writevSync: (fd: number, views: readonly unknown[], position?: unknown) =>
    files().write(fd, Buffer.concat(views.map((view) => bytesOf(view))), positionOf(position)),
  writeSync: (fd: number, data: unknown, ...rest: unknown[]) =>
    typeof data === "string"
      ? files().write(fd, bytesOf(data, rest[1] as BufferEncoding), positionOf(rest[0]))
      : files().write(fd, ...rangeOf(data, rest)),
  readSync(fd: number, view: unknown, ...rest: unknown[]): number {
    const [target, position] = rangeOf(view, rest);
    return files().read(fd, target.length, position).copy(target);
  },
  existsSync: (path: PathLike): boolean =>
    orElse(false, () => files().find(files().noteSought(pathOf(path))) !== undefined),
  copyFileSync(from: PathLike, to: PathLike, mode = 0): void {
    createWriteFile(mode & constants.COPYFILE_EXCL ? "wx" : "w")(to, readFileSync(from));
  },
  unlinkSync(pathLike: PathLike): void {
    const path = pathOf(pathLike);
    if (files().existing(path, "unlink") === "folder") fail("EISDIR", ["unlink", path]);
    files().remove(path);
  },
  rmdirSync(pathLike: PathLike, { recursive }: Options = {}): void {
    const path = pathOf(pathLike);
    if (files().list(path, "rmdir").length > 0 && recursive !== true) fail("ENOTEMPTY", ["rmdir", path]);
    files().remove(path);
  },
  mkdtempSync(prefix: string): string {
    const path = prefix + running().random.uint32().toString(36).padStart(6, "0").slice(-6);
    files().makeFolder(path);
    return path;
  },
};
