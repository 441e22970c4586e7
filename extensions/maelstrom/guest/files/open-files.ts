// The file system calls of one "incarnation", which is one life of a simulated program: its file descriptors and its
// working folder, on top of the node's disk (disk.ts). Calls fail with the errors of Linux. The module `fs` of a
// simulated program is built on these calls (node/fs-sync.ts).
//
// Each call that changes the disk, or closes a written file, is a "step". A kill can be aimed just before a step, so it
// can fall between the truncation and the write of one `writeFileSync`.
import { constants } from "node:fs";
import { dirname, resolve, sep } from "node:path";
import { getSystemErrorMap } from "node:util";
import { refuse } from "../incarnation/not-simulated.js";
import { running } from "../incarnation/turn.js";
import { Content } from "./content.js";
import type { Entry, GuestDisk } from "./disk.js";

const { O_WRONLY, O_RDWR, O_CREAT, O_EXCL, O_TRUNC, O_APPEND, O_SYNC, O_DSYNC, O_DIRECTORY } = constants;

type Device = "stdin" | "stdout" | "stderr" | "null";
const devices: readonly Device[] = ["stdin", "stdout", "stderr", "null"];
const deviceAt = new Map(devices.map((device) => [`/dev/${device}`, device]));

interface OpenFile {
  readonly target: Entry | Device;
  readonly flags: number;
  /** The absolute path by which the file was opened. The standard streams have none. */
  readonly path?: string;
  position: number;
}

/** Names a system call in an error, with its paths as the program gave them. */
type Call = readonly [syscall: string, path?: string, dest?: string];

const maxFileBytes = 256 * 2 ** 20;
const systemErrors = new Map([...getSystemErrorMap()].map(([errno, [code, text]]) => [code, { errno, text }]));

/** Throws the error that Node.js throws for a failed system call, such as "ENOENT". */
export function fail(code: string, [syscall, path, dest]: Call): never {
  const { errno, text } = systemErrors.get(code) ?? {};
  const paths = (path === undefined ? "" : ` '${path}'`) + (dest === undefined ? "" : ` -> '${dest}'`);
  const error = new (running().realm.global.Error)(`${code}: ${text}, ${syscall}${paths}`);
  throw Object.assign(error, { errno, code, syscall }, path !== undefined && { path }, dest !== undefined && { dest });
}

const canWrite = (flags: number): boolean => (flags & (O_WRONLY | O_RDWR)) !== 0;

export class OpenFiles {
  workingFolder: string;
  /** The open files, by file descriptor. Null marks a descriptor that was closed, and can be used again. */
  readonly #open: (OpenFile | null)[] = devices.map((target) => ({ target, flags: O_RDWR, position: 0 }));
  /** Is called before each step. It may end the incarnation. */
  onStep: (() => void) | null = null;
  /** A cache for `absolute`, which is valid for the current working folder. */
  readonly #absolutePaths = new Map<string, string>();

  constructor(readonly disk: GuestDisk) {
    this.workingFolder = disk.home;
  }

  absolute(path: string): string {
    let absolute = this.#absolutePaths.get(path);
    if (absolute === undefined) {
      absolute = resolve(this.workingFolder, path);
      this.#absolutePaths.set(path, absolute);
    }
    return absolute;
  }

  changeFolder(path: string): void {
    if (this.existing(path, "chdir") !== "folder") fail("ENOTDIR", ["chdir", path]);
    this.workingFolder = this.absolute(path);
    this.#absolutePaths.clear();
  }

  find(path: string): Entry | undefined {
    return path === "" ? undefined : this.disk.read(this.absolute(path));
  }

  /** Notes that the program asks for a file, as it would to recover its state from that file. Returns the path. */
  noteSought(path: string): string {
    this.disk.sought.add(this.absolute(path));
    return path;
  }

  /** Like `find`, but fails with ENOENT if there is no such entry. */
  existing(path: string, syscall: string): Entry {
    return this.find(path) ?? this.#failAsMissing(path, [syscall, path]);
  }

  open(path: string, flags: number): number {
    if (!(flags & O_WRONLY)) this.noteSought(path);
    const target =
      deviceAt.get(path) ?? (canWrite(flags) ? this.#openForWriting(path, flags) : this.existing(path, "open"));
    if (flags & O_DIRECTORY && target !== "folder") fail("ENOTDIR", ["open", path]);

    const free = this.#open.indexOf(null);
    const fd = free < 0 ? this.#open.length : free;
    this.#open[fd] = { target, flags, path: this.absolute(path), position: 0 };
    return fd;
  }

  close(fd: number): void {
    const { target, flags } = this.#fileOf(fd, "close");
    if (target instanceof Content && canWrite(flags)) this.#beginStep();
    this.#open[fd] = null;
  }

  entryOf(fd: number): Entry {
    const { target } = this.#fileOf(fd, "fstat");
    return target instanceof Content || target === "folder" ? target : refuse(`it uses fs.fstat on ${target}`);
  }

  /**
   * Reads bytes without copying them, so the next change to the file may alter them. If `position` is null, the read
   * begins at the file's current position, and moves it.
   */
  read(fd: number, length: number, position: number | null): Buffer {
    const file = this.#fileOf(fd, "read");
    const { target } = file;
    if (target === "stdin") refuse("it reads standard input with node:fs");
    if (target === "folder") fail("EISDIR", ["read"]);
    if (file.flags & O_WRONLY) fail("EBADF", ["read"]);

    const from = position ?? file.position;
    const bytes = target instanceof Content ? target.bytes.subarray(from, from + length) : Buffer.alloc(0);
    if (position === null) file.position += bytes.length;
    if (bytes.length > 0 && file.path !== undefined) this.disk.filesRead.add(file.path);
    return bytes;
  }

  write(fd: number, bytes: Buffer, position: number | null): number {
    const file = this.#fileOf(fd, "write");
    const { target, flags } = file;
    if (!canWrite(flags)) fail("EBADF", ["write"]);
    if (target === "stdout" || target === "stderr") running().process[target].writeBytes(bytes);
    if (!(target instanceof Content)) return bytes.length;

    this.#beginStep();
    const from = flags & O_APPEND ? target.size : (position ?? file.position);
    prepareChange(target, from + bytes.length).write(bytes, from);
    this.disk.writes += 1;
    if (position === null) file.position = from + bytes.length;
    if (flags & (O_SYNC | O_DSYNC)) this.sync(fd);
    return bytes.length;
  }

  truncate(fd: number, size: number): void {
    const { target, flags } = this.#fileOf(fd, "ftruncate");
    if (!(target instanceof Content) || !canWrite(flags)) fail("EINVAL", ["ftruncate"]);
    this.#beginStep();
    prepareChange(target, size).resize(Math.max(size, 0));
  }

  sync(fd: number): void {
    const { target } = this.#fileOf(fd, "fsync");
    this.#beginStep();
    if (target instanceof Content) target.sync();
    else if (target !== "folder") fail("EINVAL", ["fsync"]);
    this.disk.syncNames();
  }

  list(path: string, syscall: string): string[] {
    if (this.existing(path, syscall) !== "folder") fail("ENOTDIR", [syscall, path]);
    this.disk.sought.add(this.absolute(path) + sep);
    return this.disk.list(this.absolute(path));
  }

  makeFolder(path: string): void {
    this.#beginStep();
    this.#create(path, "folder", ["mkdir", path]);
  }

  link(from: string, to: string): void {
    const call = ["link", from, to] as const;
    const entry = this.#findForChange(from) ?? this.#failAsMissing(from, call);
    this.#beginStep();
    this.#create(to, entry === "folder" ? fail("EPERM", call) : entry, call);
  }

  /**
   * Removes a file, or a folder with all that it holds. Each removal is one step, and a folder goes after its content.
   */
  remove(path: string): void {
    if (this.#findForChange(path) === undefined) return;
    const paths = this.disk.tree(this.absolute(path)).map(([entryPath]) => entryPath);
    for (const entryPath of paths.toSorted((left, right) => right.length - left.length)) {
      this.#beginStep();
      this.disk.set(entryPath, undefined);
    }
    this.#assertGone(path);
  }

  rename(from: string, to: string): void {
    const call = ["rename", from, to] as const;
    for (const path of [from, to]) this.#checkParent(path, call);

    const source = this.absolute(from);
    const target = this.absolute(to);
    const entry = this.#findForChange(from) ?? this.#failAsMissing(from, call);
    const replaced = this.#findForChange(to);
    if (source === target) return;

    if (source.startsWith(target + sep)) fail("ENOTEMPTY", call);
    if (target.startsWith(source + sep)) fail("EINVAL", call);
    if (entry === "folder" && replaced instanceof Content) fail("ENOTDIR", call);
    if (entry !== "folder" && replaced === "folder") fail("EISDIR", call);
    if (replaced === "folder" && this.disk.list(target).length > 0) fail("ENOTEMPTY", call);

    this.#beginStep();
    for (const [path, moved] of this.disk.tree(source)) {
      this.disk.set(target + path.slice(source.length), moved);
      this.disk.set(path, undefined);
    }
    this.#assertGone(from);
  }

  /**
   * Ends the run as "not simulated" if a removed path still exists. That happens for a real folder of the machine,
   * which the simulation never removes.
   */
  #assertGone(path: string): void {
    if (this.#findForChange(path) !== undefined) refuse(`it removes ${path}, which exists outside of the run`);
  }

  #beginStep(): void {
    running().loop.enterKernel();
    this.onStep?.();
  }

  #openForWriting(path: string, flags: number): Content {
    const call = ["open", path] as const;
    this.#beginStep();
    // With these flags, the result depends on whether the file exists, and the machine may have a real file of that
    // name. `find` notes such a file as read, so that `#findForChange` then ends the run as "not simulated".
    if (flags & (O_RDWR | O_EXCL)) this.find(path);

    let entry = this.#findForChange(path);
    if (flags & O_CREAT && (entry === undefined || flags & O_EXCL)) {
      entry = new Content();
      this.#create(path, entry, call);
    }
    if (entry === undefined) this.#failAsMissing(path, call);
    if (entry === "folder") fail("EISDIR", call);
    if (flags & O_TRUNC) prepareChange(entry, 0).resize(0);
    return entry;
  }

  #findForChange(path: string): Entry | undefined {
    return this.disk.findForChange(this.absolute(path));
  }

  #create(path: string, entry: Entry, call: Call): void {
    if (this.#findForChange(path) !== undefined) fail("EEXIST", call);
    this.#checkParent(path, call);
    this.disk.set(this.absolute(path), entry);
  }

  #checkParent(path: string, call: Call): void {
    const parent = dirname(this.absolute(path));
    if (parent === this.absolute(path)) return;
    if ((this.find(parent) ?? this.#failAsMissing(parent, call)) !== "folder") fail("ENOTDIR", call);
  }

  #failAsMissing(path: string, call: Call): never {
    this.#checkParent(path, call);
    return fail("ENOENT", call);
  }

  #fileOf(fd: number, syscall: string): OpenFile {
    return this.#open[fd] ?? fail("EBADF", [syscall]);
  }
}

/** Checks that a file may get this size, and notes the time of its change. Returns the file. */
function prepareChange(content: Content, size: number): Content {
  if (size > maxFileBytes) refuse(`it writes a file of more than ${maxFileBytes / 2 ** 20} MiB`);
  content.changedNs = running().loop.nowNs;
  return content;
}
