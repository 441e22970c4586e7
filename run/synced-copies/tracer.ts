// Attaches strace to all processes of a running node. strace exits when they do, so it cannot be left running.
import { spawn } from "node:child_process";
import { constants, createReadStream, readFileSync, readlinkSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as elapse } from "node:timers/promises";
import { ClusterError, findProgram, namesIn } from "../../cluster/index.js";
import { DiskTrace, traceOptions, type Descriptor } from "./disk-trace.js";

/** How long strace may take to attach, and to end. */
const patienceMs = 10_000;
const pollMs = 20;
const maxAttempts = 5;

/** The path of strace. Throws ClusterError if this machine has none. */
export function requireStrace(): string {
  const path = process.platform === "linux" ? findProgram("strace") : null;
  if (path !== null) return path;
  throw new ClusterError("--synced-copies needs Linux and strace", "on Debian: apt-get install strace");
}

/** Ends a trace, reads it, and removes its file. Rejects if the trace is incomplete. */
export type EndTrace = () => Promise<DiskTrace>;

/** Resolves once every thread of the node in `folder` is traced. Rejects with ClusterError. */
export async function trace(folder: string, pids: () => Promise<readonly number[]>): Promise<EndTrace> {
  const file = join(folder, "strace.txt");
  let complaint = "";
  // strace misses a child that is born just before it attaches to the parent, so it may take several attempts.
  for (let attempt = 0; attempt < maxAttempts; attempt++) {
    const strace = await attach(file, await pids());
    const currentPids = await pids();
    if (strace.isRunning() && currentPids.every(strace.isAttachedTo)) {
      const disk = new DiskTrace(realpathSync(join(folder, "data")), currentPids.flatMap(syncingDescriptorsOf));
      return () => readTrace(strace, file, disk).finally(() => rmSync(file, { force: true }));
    }

    await strace.stop();
    complaint = strace.complaint();
  }

  rmSync(file, { force: true });
  throw new ClusterError(
    `strace cannot attach to all processes of a node: ${complaint}`,
    "run as root, or with kernel.yama.ptrace_scope=0; a container needs the capability SYS_PTRACE",
  );
}

/** A strace process that writes to a file. */
interface Strace {
  readonly isRunning: () => boolean;
  /** Whether it traces every living thread of this process. */
  readonly isAttachedTo: (pid: number) => boolean;
  /** The last line of its error output. */
  readonly complaint: () => string;
  /** Ends it, and returns whether the file has all calls until now. */
  readonly stop: () => Promise<boolean>;
}

async function readTrace(strace: Strace, file: string, disk: DiskTrace): Promise<DiskTrace> {
  if (!(await strace.stop())) throw new Error(`the trace of a node is incomplete: ${strace.complaint()}`);
  for await (const line of createInterface({ input: createReadStream(file, "latin1") })) disk.read(line);
  return disk;
}

/** Only the end of strace's error output is kept. */
const maxErrorOutputLength = 2_000;

/** Starts strace, and waits until it has attached to these processes, has ended, or has had its time. */
async function attach(file: string, pids: readonly number[]): Promise<Strace> {
  // The trace also shows what the node writes to sockets, such as passwords, so only the owner may read the file.
  writeFileSync(file, "", { mode: 0o600 });

  const args = ["-q", "-o", file, ...traceOptions, "-p", pids.join(",")];
  // strace gets a process group of its own, as the nodes do, so that Ctrl-C does not end it before them.
  const child = spawn(requireStrace(), args, { stdio: ["ignore", "ignore", "pipe"], detached: true });
  let errorOutput = "";
  child.stderr.on("data", (text) => {
    errorOutput = `${errorOutput}${text}`.slice(-maxErrorOutputLength);
  });
  child.on("error", ({ message }) => {
    errorOutput = message;
  });
  const closed = new Promise((resolve) => child.on("close", resolve));

  const isRunning = (): boolean => child.exitCode === null && child.signalCode === null;
  // Matches the /proc status of a thread that this strace traces, or that has ended (state Z or X).
  const isTracedOrDead = new RegExp(`^TracerPid:\\s${child.pid}$|^State:\\s[ZX]`, "m");
  const isAttachedTo = (pid: number): boolean =>
    namesIn(`/proc/${pid}/task`)
      .flatMap((thread) => unlessGone(() => [readFileSync(`/proc/${pid}/task/${thread}/status`, "utf8")]))
      .every((status) => isTracedOrDead.test(status));

  const giveUpMs = performance.now() + patienceMs;
  while (isRunning() && !pids.every(isAttachedTo) && performance.now() < giveUpMs) await elapse(pollMs);

  return {
    isRunning,
    isAttachedTo,
    complaint: () => errorOutput.trim().split("\n").at(-1) || "strace gave no reason",
    async stop() {
      const wasRunning = isRunning();
      child.kill("SIGTERM");
      const timer = setTimeout(() => child.kill("SIGKILL"), patienceMs);
      await closed;
      clearTimeout(timer);
      // If strace cannot write to its file, it prints the file's name and goes on. The trace is then incomplete.
      return wasRunning && !errorOutput.includes(file);
    },
  };
}

/** The open files of a process whose writes are synced at once. The flag O_SYNC includes the bit of O_DSYNC. */
const syncingDescriptorsOf = (pid: number): readonly Descriptor[] =>
  namesIn(`/proc/${pid}/fd`).flatMap((name) =>
    unlessGone(() => {
      const [, flags = "0"] = /^flags:\s(\d+)/m.exec(readFileSync(`/proc/${pid}/fdinfo/${name}`, "utf8")) ?? [];
      if ((Number.parseInt(flags, 8) & constants.O_DSYNC) === 0) return [];
      return [{ number: Number(name), path: readlinkSync(`/proc/${pid}/fd/${name}`) }];
    }),
  );

/** Returns the result of `read`, or an empty list if the thread has ended or the file was closed in the meantime. */
function unlessGone<T>(read: () => readonly T[]): readonly T[] {
  try {
    return read();
  } catch (error) {
    if (["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) return [];
    throw error;
  }
}
