// The disk of a local node in a run with power cuts: an ext4 file system on a loop device, which a "disk holder"
// (cluster/scripts/disk-holder.pl) creates, and whose power it cuts. The disk is mounted on `<node>/disk`, in a mount
// namespace that only the holder and the node share. During the run, `<node>/data` is a link into it.
// The holder's namespaces also have the node's shared memory (cluster/scripts/shared-memory.pl).
import { execFile, spawn, type ChildProcessWithoutNullStreams } from "node:child_process";
import { existsSync, realpathSync } from "node:fs";
import { rmdir, symlink, unlink } from "node:fs/promises";
import { join, relative } from "node:path";
import { PassThrough } from "node:stream";
import { promisify } from "node:util";
import { messageOf } from "../../common/index.js";
import {
  findProgram,
  hasCapability,
  diskHolderCommand,
  LoopDisk,
  whyNoDiskHolder,
  type CutResult,
  type LoopDiskOptions,
  type OldMemory,
} from "../index.js";

/** The time limit for copying the node's files off the disk at the end of the run. */
const copyWithinMs = 60_000;

/** Returns why this process cannot cut the power of local nodes, or null if it can. */
export function whyNoPowerCuts(): string | null {
  const reason = whyNoDiskHolder(["unshare", "nsenter"]);
  if (reason !== null) return reason;
  if (process.getuid?.() !== 0) return "only root can mount a disk for each node; use sudo, or --on docker";
  if (!hasCapability("SYS_ADMIN"))
    return "this root may not mount disks: it lacks CAP_SYS_ADMIN, as in most containers";
  return existsSync("/dev/loop-control") ? null : "this machine has no loop devices (/dev/loop-control)";
}

export class PrivateDisk extends LoopDisk {
  /** The path by which processes outside the mount namespace reach the node's data directory. */
  readonly dataDirectory: string;
  /** Put these arguments before a command to run it with the node's disk and shared memory. */
  readonly enter: readonly string[];
  readonly #directory: string;
  readonly #reportLostFiles: (detail: string) => void;
  /** Whether `<node>/data` is still a link into the disk. */
  #isLinked = false;

  /** Starts the disk holder. `nodeDirectory` is `<run>/nodes/<n>`. */
  constructor(nodeDirectory: string, { node, emit }: Pick<LoopDiskOptions, "node" | "emit">) {
    // Minos reaches the folder through /proc/PID/root of the holder (`inside`, below). An absolute symbolic link in its
    // path would lead back out of the holder's namespace, so all links are resolved first.
    const directory = realpathSync(nodeDirectory);
    const holder = spawnDiskHolder(join(directory, "disk"));
    const answers = new PassThrough();
    for (const output of [holder.stdout, holder.stderr]) output.pipe(answers, { end: false });
    holder.on("error", (error) => answers.write(`${error.message}\n`)).once("close", () => answers.end());
    super({ node, emit, holders: [{ requests: holder.stdin, answers }] });

    const inside = `/proc/${holder.pid}/root${directory}`;
    this.dataDirectory = join(inside, "disk", "data");
    const namespaces = [`--mount=/proc/${holder.pid}/ns/mnt`, `--ipc=/proc/${holder.pid}/ns/ipc`];
    this.enter = [findProgram("nsenter") ?? "nsenter", ...namespaces, `--wd=${inside}`, "--"];
    this.#directory = directory;
    this.#reportLostFiles = (detail) => emit({ type: "error", detail: `files of ${node} were not kept: ${detail}` });
  }

  override async create(): Promise<void> {
    await this.ask(`own-memory ${process.arch}`);
    await super.create();
    await symlink(join("disk", "data"), join(this.#directory, "data"));
    this.#isLinked = true;
  }

  /** Cuts the power, and makes the paths of the changed files relative to the data directory. */
  override async cutPower(...args: Parameters<LoopDisk["cutPower"]>): Promise<CutResult> {
    const { marker, files } = await super.cutPower(...args);
    return { marker, files: files.map((change) => ({ ...change, file: relative("data", change.file) })) };
  }

  /** Empties the node's shared memory. The node must be dead. */
  async resetMemory(): Promise<void> {
    await this.ask("reset-memory");
  }

  /** Lists the files in memory that have outlasted a cut, and that the node may have read since. */
  async oldMemory(): Promise<readonly OldMemory[]> {
    const [answer = ""] = await this.ask("opened-memory");
    return [...answer.matchAll(/(\w+):(\d+):(\w+)/g)].map(([, access, cut, hexPath = ""]) => ({
      cut: Number(cut),
      path: Buffer.from(hexPath, "hex").toString(),
      access: access === "read" ? "read" : "unobservable",
      why: "that file belongs to the whole machine",
    }));
  }

  /** Copies the node's files to `<node>/data`, where a run without power cuts has them, and removes the disk. */
  override async close(): Promise<void> {
    if (this.#isLinked) await this.#copyOut().catch((error: unknown) => this.#reportLostFiles(messageOf(error)));
    await super.close();
    await rmdir(join(this.#directory, "disk")).catch(() => undefined);
  }

  async #copyOut(): Promise<void> {
    this.#isLinked = false;
    const target = join(this.#directory, "data");
    await unlink(target);
    if (!existsSync(this.dataDirectory)) return;

    const copy = (...flags: string[]) =>
      promisify(execFile)("cp", ["-aT", ...flags, this.dataDirectory, target], { timeout: copyWithinMs });
    // Many systems reserve large logs, whose zeros need not be written. The `cp` of BusyBox lacks that option.
    await copy("--sparse=always").catch(() => copy());
  }
}

/**
 * Starts the disk holder. A node may hang on its disk until the holder releases it, so no clean-up may kill the holder.
 * That is why it is detached, and lacks the mark by which Minos finds a run's processes (marks.ts). The holder ends by
 * itself when Minos does, because its input closes.
 */
const spawnDiskHolder = (folder: string): ChildProcessWithoutNullStreams =>
  spawn(findProgram("unshare") ?? "unshare", ["--mount", "--propagation", "slave", ...diskHolderCommand(folder)], {
    detached: true,
    env: { PATH: process.env["PATH"] },
  });
