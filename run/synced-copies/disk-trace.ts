// Reads what strace has printed for one node, and finds when each tag was written and synced. A tag is a short, unique
// text that a client sends in place of a value, so that the value can be recognized in the trace (tags.ts).
//
//   4711 1700000000.000100 write(7</data/log>, "…mQz000001X…", 64) = 64 <0.000020>     the tag is written, but dirty
//   4711 1700000000.000200 fdatasync(7</data/log>) = 0 <0.001500>                       it is durable 1.5 ms later
//
// In the real trace, all paths and strings are in hex. The calls mean what fsync(2), open(2) and pwritev2(2) say.
import { normalize } from "node:path";
import { getOrCreate } from "../../checker/index.js";
import { tagLength, tagsIn } from "./tags.js";

/** The system calls that are traced, by what they do. */
const calls = {
  write: ["write", "pwrite64", "writev", "pwritev", "pwritev2"],
  // sync_file_range is absent, because it flushes neither metadata nor the disk's cache.
  syncFile: ["fsync", "fdatasync"],
  syncAll: ["sync", "syncfs"],
  open: ["open", "openat", "openat2", "creat"],
  duplicate: ["dup", "dup2", "dup3", "fcntl"],
  rename: ["rename", "renameat", "renameat2"],
  // These calls may write or sync bytes that the trace does not show.
  hidden: ["msync", "io_submit", "io_uring_enter"],
};

/**
 * The options of strace whose output `DiskTrace` reads: all threads (-f), start times (-ttt), durations (-T), the paths
 * of descriptors (-y), and long strings in hex (-xx, -s). A `?` allows for a call that a processor lacks.
 */
export const traceOptions = [
  ..."-f -ttt -T -y -xx -s 4194304 -e signal=none -e".split(" "),
  `trace=?${Object.values(calls).flat().join(",?")}`,
];

/** An open file of a process. */
export interface Descriptor {
  readonly number: number;
  readonly path: string;
}

interface File {
  /** The tags that were written and not yet synced. */
  readonly dirty: Set<string>;
  /** The numbers of the file's descriptors with O_DSYNC or O_SYNC. */
  readonly syncing: Set<number>;
  /** The last bytes of the previous write. A tag may begin there, and end in the next write. */
  tail: string;
}

/** The start of a line: the thread, the time, and the call's name. A line that resumes a call has no name. */
const lineStart = /^(\d+) +([\d.]+) (?:(\w+)\(|<\.\.\. )/;
/** The end of the line of a call that has succeeded: its result, and its duration in seconds. */
const successfulEnd = /^ = (\d.*) <([\d.]+)>$/;

/** Decodes a string such as `\x6d\x51`. */
const bytesOf = (escaped = ""): Buffer => Buffer.from(escaped.replaceAll("\\x", ""), "hex");

/** The quoted strings among the arguments of a call. */
function stringsIn(args: string): Buffer[] {
  const quoted = args.split('"').filter((_, index) => index % 2 === 1);
  return quoted.map((escaped) => bytesOf(escaped));
}

/** Parses the descriptor with which the text begins, as in `7</data/log>`. */
function descriptorAt(text: string): Descriptor {
  const [, number, path] = /^(\d+)<([^>]*)>/.exec(text) ?? [];
  return { number: Number(number), path: bytesOf(path).toString() };
}

/** What a call does to the state of the trace. It is applied if the call succeeds, with the call's result and end. */
type Effect = (result: string, endMs: number) => void;

/** What one node did with its files. All times are Unix times of the wall clock. */
export class DiskTrace {
  /** When each tag first reached a file. */
  readonly writtenMs = new Map<string, number>();
  /** When each tag was first durable. */
  readonly syncedMs = new Map<string, number>();
  /** The starts of calls that may sync bytes which no trace shows. */
  readonly hiddenMs: number[] = [];
  readonly #files = new Map<string, File>();
  /** The effect of the call that each thread has begun and not finished. */
  readonly #unfinished = new Map<string, Effect | null>();

  /**
   * Only files below `dataDirectory` count. `syncing` lists the descriptors that were opened with O_DSYNC or O_SYNC
   * before the trace began.
   */
  constructor(
    private readonly dataDirectory: string,
    syncing: readonly Descriptor[] = [],
  ) {
    for (const { path, number } of syncing) this.#file(path)?.syncing.add(number);
  }

  /** Takes the next line. strace prints a call in two lines if a call of another thread comes before it returns. */
  read(line: string): void {
    const [head, thread = "", seconds, name] = lineStart.exec(line) ?? [];
    if (head === undefined) return;

    const atMs = Number(seconds) * 1000;
    const effect = name === undefined ? this.#unfinished.get(thread) : this.#begin(name, line.slice(head.length), atMs);
    this.#unfinished.set(thread, line.endsWith("<unfinished ...>") ? (effect ?? null) : null);

    const [, result, tookS] = successfulEnd.exec(line.slice(line.lastIndexOf(" = "))) ?? [];
    if (result !== undefined) effect?.(result, name === undefined ? atMs : atMs + Number(tookS) * 1000);
  }

  /** Takes the start of a call. Returns what the call does if it succeeds, or null if that does not matter. */
  #begin(name: string, args: string, atMs: number): Effect | null {
    if (calls.hidden.includes(name)) this.hiddenMs.push(atMs);
    if (calls.syncAll.includes(name)) return this.#sync([...this.#files.values()]);
    if (calls.open.includes(name)) return this.#open(/\bO_D?SYNC\b/.test(args));
    if (calls.rename.includes(name))
      return () => this.#rename(stringsIn(args).map((bytes) => normalize(String(bytes))));

    const { number, path } = descriptorAt(args);
    const file = this.#file(path);
    if (file === null) return null;
    if (calls.syncFile.includes(name)) return this.#sync([file]);
    if (calls.duplicate.includes(name)) return this.#open(file.syncing.has(number));
    if (!calls.write.includes(name)) return null;
    return this.#write(file, Buffer.concat(stringsIn(args)), file.syncing.has(number) || /RWF_D?SYNC/.test(args));
  }

  #write(file: File, offered: Buffer, syncs: boolean): Effect {
    return (count, endMs) => {
      const bytes = file.tail + offered.toString("latin1", 0, Number(count));
      file.tail = bytes.slice(1 - tagLength);
      for (const tag of tagsIn(bytes)) {
        if (!this.writtenMs.has(tag)) this.writtenMs.set(tag, endMs);
        if (syncs) this.#markSynced(file, tag, endMs);
        else file.dirty.add(tag);
      }
    };
  }

  /**
   * The effect of a sync. The dirty tags are noted when the sync starts, because a sync covers only the writes that had
   * ended by then.
   */
  #sync(files: readonly File[]): Effect {
    const covered = files.flatMap((file) => [...file.dirty].map((tag) => ({ file, tag })));
    return (_, endMs) => covered.forEach(({ file, tag }) => this.#markSynced(file, tag, endMs));
  }

  #markSynced(file: File, tag: string, atMs: number): void {
    file.dirty.delete(tag);
    if (!this.syncedMs.has(tag)) this.syncedMs.set(tag, atMs);
  }

  /** The effect of a call that returns a new descriptor. `syncs` says whether each write through it is synced. */
  #open(syncs: boolean): Effect {
    return (result) => {
      const { number, path } = descriptorAt(result);
      const file = this.#file(path);
      if (syncs) file?.syncing.add(number);
      else file?.syncing.delete(number);
    };
  }

  /** Follows a renamed file. The trace does not show the working directory, so a relative name matches a path's end. */
  #rename([from = "", to = ""]: readonly string[]): void {
    const [path, file] =
      [...this.#files].find(([knownPath]) => knownPath === from || knownPath.endsWith(`/${from}`)) ?? [];
    if (path === undefined || file === undefined) return;
    this.#files.delete(path);
    this.#files.set(to.startsWith("/") ? to : path.slice(0, -from.length) + to, file);
  }

  #file(path: string): File | null {
    if (!path.startsWith(`${this.dataDirectory}/`)) return null;
    return getOrCreate(this.#files, path, () => ({ dirty: new Set(), syncing: new Set(), tail: "" }));
  }
}
