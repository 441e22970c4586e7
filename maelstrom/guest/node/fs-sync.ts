// The synchronous functions of `fs`: they read the many forms of arguments, and make system calls.
import { constants, Dirent, Stats, type PathLike } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { inspect } from "node:util";
import { orElse } from "../../../common/index.js";
import type { Entry } from "../files/disk.js";
import { fail, type OpenFiles } from "../files/open-files.js";
import { refuse } from "../incarnation/not-simulated.js";
import { running } from "../incarnation/turn.js";
import { unixMsOf } from "./clocks.js";

const { O_RDONLY, O_WRONLY, O_RDWR, O_CREAT, O_EXCL, O_TRUNC, O_APPEND, O_SYNC } = constants;

type Switch = "flush" | "recursive" | "force" | "withFileTypes" | "throwIfNoEntry" | "bigint";
interface Options extends Partial<Record<Switch, boolean>> {
  readonly encoding?: BufferEncoding | null;
  readonly flag?: string | number;
  readonly signal?: AbortSignal;
}
export type GivenOptions = Options | BufferEncoding | null | undefined;
export type File = PathLike | number;

export const optionsOf = (given: GivenOptions): Options =>
  typeof given === "string" ? { encoding: given } : (given ?? {});

function files(): OpenFiles {
  const incarnation = running();
  // A `finally` runs after `process.exit` only here, so it must change no file.
  if (incarnation.loop.isOver) throw new Error("the process has ended");
  return incarnation.files;
}

function invalid(name: string, value: unknown, code = "ERR_INVALID_ARG_TYPE"): never {
  throw Object.assign(new TypeError(`The "${name}" argument is invalid. Received ${inspect(value)}`), { code });
}

function pathOf(path: unknown): string {
  if (typeof path === "string" || Buffer.isBuffer(path)) return path.toString();
  return path instanceof URL ? fileURLToPath(path) : invalid("path", path);
}

export function bytesOf(data: unknown, encoding?: BufferEncoding | null): Buffer {
  if (typeof data === "string") return Buffer.from(data, encoding ?? "utf8");
  return ArrayBuffer.isView(data) ? Buffer.from(data.buffer, data.byteOffset, data.byteLength) : invalid("data", data);
}

const flagsByName = new Map(
  Object.entries({
    r: O_RDONLY,
    "rs sr": O_SYNC,
    w: O_WRONLY | O_CREAT | O_TRUNC,
    "wx xw": O_WRONLY | O_CREAT | O_TRUNC | O_EXCL,
    a: O_WRONLY | O_CREAT | O_APPEND,
    "ax xa": O_WRONLY | O_CREAT | O_APPEND | O_EXCL,
    "as sa": O_WRONLY | O_CREAT | O_APPEND | O_SYNC,
  }).flatMap(([names, flags]) =>
    names.split(" ").flatMap((name) => [[name, flags] as const, [`${name}+`, (flags & ~O_WRONLY) | O_RDWR] as const]),
  ),
);

function openSync(path: PathLike, given?: string | number | null): number {
  const flags = typeof given === "number" ? given : flagsByName.get(given ?? "r");
  return files().open(pathOf(path), flags ?? invalid("flags", given, "ERR_INVALID_ARG_VALUE"));
}

function withFile<Result>(file: File, flag: string | number, use: (fd: number) => Result): Result {
  if (typeof file === "number") return use(file);
  const fd = openSync(file, flag);
  try {
    return use(fd);
  } finally {
    files().close(fd);
  }
}

const positionOf = (given: unknown): number | null =>
  (typeof given === "number" || typeof given === "bigint") && given >= 0 ? Number(given) : null;

/** Reads `offset, length, position`, which may also come as one object. */
function rangeOf(view: unknown, rest: readonly unknown[]): readonly [bytes: Buffer, position: number | null] {
  const isNamed = typeof rest[0] === "object" && rest[0] !== null;
  const named = isNamed ? rest[0] : { offset: rest[0], length: rest[1], position: rest[2] };
  const { offset, length, position } = named as Record<string, unknown>;
  const bytes = bytesOf(view).subarray(Number(offset ?? 0));
  if (Number(length) > bytes.length) invalid("length", length, "ERR_OUT_OF_RANGE");
  return [typeof length === "number" ? bytes.subarray(0, length) : bytes, positionOf(position)];
}

function readFileSync(file: File, given?: GivenOptions): Buffer | string {
  const { flag = "r", encoding } = optionsOf(given);
  const bytes = withFile(file, flag, (fd) => files().read(fd, Infinity, null));
  return encoding ? bytes.toString(encoding) : Buffer.from(bytes);
}

const writing =
  (defaultFlag: string) =>
  (file: File, data: unknown, given?: GivenOptions): void => {
    const { flag = defaultFlag, encoding, flush } = optionsOf(given);
    const bytes = bytesOf(data, encoding);
    withFile(file, flag, (fd) => {
      files().write(fd, bytes, null);
      if (flush === true) files().sync(fd);
    });
  };

function statsOf(entry: Entry, given: GivenOptions): Stats {
  if (optionsOf(given).bigint === true) refuse("it uses fs.stat with bigint");
  const { size, changedNs } = entry === "folder" ? { size: 4096, changedNs: 0 } : entry;
  const mode = entry === "folder" ? constants.S_IFDIR | 0o755 : constants.S_IFREG | 0o644;
  const stats = { dev: 1, mode, nlink: 1, uid: 0, gid: 0, rdev: 0, blksize: 4096, ino: 0, size };
  const timeMs = Math.floor(unixMsOf(changedNs));
  for (const name of ["atime", "mtime", "ctime", "birthtime"])
    Object.assign(stats, { [`${name}Ms`]: timeMs, [name]: new (running().realm.global.Date)(timeMs) });
  return Object.setPrototypeOf({ ...stats, blocks: Math.ceil(size / 512) }, Stats.prototype);
}

const statting = (syscall: string) => (file: PathLike, given?: GivenOptions) => {
  const path = files().seek(pathOf(file));
  if (optionsOf(given).throwIfNoEntry === false && files().find(path) === undefined) return undefined;
  return statsOf(files().existing(path, syscall), given);
};

/** Returns the first folder that it made. */
function makeFolders(path: string): string | undefined {
  if (files().find(path) === "folder") return undefined;
  const isOrphan = dirname(path) !== path && files().find(dirname(path)) === undefined;
  const first = isOrphan ? makeFolders(dirname(path)) : path;
  files().makeFolder(path);
  return first;
}

function readdirSync(path: PathLike, given?: GivenOptions): unknown[] {
  const { withFileTypes, recursive } = optionsOf(given);
  if (recursive === true) refuse("it uses fs.readdir with recursive");
  const folder = pathOf(path);
  const entryOf = (name: string): unknown => {
    const type = files().find(join(folder, name)) === "folder" ? "UV_DIRENT_DIR" : "UV_DIRENT_FILE";
    return Reflect.construct(Dirent, [name, Reflect.get(constants, type), folder]);
  };
  const names = files().list(folder, "scandir");
  return running().realm.adopt(withFileTypes === true ? names.map(entryOf) : names);
}

function rmSync(given: PathLike, { force, recursive }: Options = {}): void {
  const path = pathOf(given);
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
  writeFileSync: writing("w"),
  appendFileSync: writing("a"),
  statSync: statting("stat"),
  lstatSync: statting("lstat"),
  fstatSync: (fd: number, given?: GivenOptions) => statsOf(files().entryOf(fd), given),
  closeSync: (fd: number) => files().close(fd),
  fsyncSync: (fd: number) => files().sync(fd),
  fdatasyncSync: (fd: number) => files().sync(fd),
  ftruncateSync: (fd: number, size = 0) => files().truncate(fd, size),
  truncateSync: (file: File, size = 0) => withFile(file, "r+", (fd) => files().truncate(fd, size)),
  renameSync: (from: PathLike, to: PathLike) => files().rename(pathOf(from), pathOf(to)),
  linkSync: (from: PathLike, to: PathLike) => files().link(pathOf(from), pathOf(to)),
  accessSync: (path: PathLike) => void files().existing(files().seek(pathOf(path)), "access"),
  // Files have no rights here.
  chmodSync: (path: PathLike) => void files().existing(pathOf(path), "chmod"),
  chownSync: (path: PathLike) => void files().existing(pathOf(path), "chown"),
  mkdirSync: (path: PathLike, given?: GivenOptions) =>
    optionsOf(given).recursive === true ? makeFolders(pathOf(path)) : files().makeFolder(pathOf(path)),
  writevSync: (fd: number, views: readonly unknown[], position?: unknown) =>
    files().write(fd, Buffer.concat(views.map((view) => bytesOf(view))), positionOf(position)),
  writeSync: (fd: number, data: unknown, ...rest: unknown[]) =>
    typeof data === "string"
      ? files().write(fd, bytesOf(data, rest[1] as BufferEncoding), positionOf(rest[0]))
      : files().write(fd, ...rangeOf(data, rest)),
  readSync(fd: number, view: unknown, ...rest: unknown[]): number {
    const [room, position] = rangeOf(view, rest);
    return files().read(fd, room.length, position).copy(room);
  },
  existsSync: (path: PathLike): boolean => orElse(false, () => files().find(files().seek(pathOf(path))) !== undefined),
  copyFileSync(from: PathLike, to: PathLike, mode = 0): void {
    writing(mode & constants.COPYFILE_EXCL ? "wx" : "w")(to, readFileSync(from));
  },
  unlinkSync(given: PathLike): void {
    const path = pathOf(given);
    if (files().existing(path, "unlink") === "folder") fail("EISDIR", ["unlink", path]);
    files().remove(path);
  },
  rmdirSync(given: PathLike, { recursive }: Options = {}): void {
    const path = pathOf(given);
    if (files().list(path, "rmdir").length > 0 && recursive !== true) fail("ENOTEMPTY", ["rmdir", path]);
    files().remove(path);
  },
  mkdtempSync(prefix: string): string {
    const path = prefix + running().random.uint32().toString(36).padStart(6, "0").slice(-6);
    files().makeFolder(path);
    return path;
  },
};
