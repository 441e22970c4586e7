// Attaches strace to all processes of a running node. It ends with them, so it cannot stay behind.
import { spawn } from "node:child_process";
import { constants, createReadStream, readFileSync, readlinkSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as elapse } from "node:timers/promises";
import { ClusterError, findProgram, namesIn } from "../../cluster/index.js";
import { DiskTrace, traceOptions, type Descriptor } from "./disk-trace.js";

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
  // strace misses a child that is born just before it attaches to the parent.
  for (let attempt = 0; attempt < maxAttempts; attempt++) {
    const strace = await attach(file, await pids());
    const now = await pids();
    if (strace.runs() && now.every(strace.holds)) {
      const disk = new DiskTrace(realpathSync(join(folder, "data")), now.flatMap(syncingDescriptorsOf));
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

async function readTrace(strace: Awaited<ReturnType<typeof attach>>, file: string, disk: DiskTrace) {
  if (!(await strace.stop())) throw new Error(`the trace of a node is incomplete: ${strace.complaint()}`);
  for await (const line of createInterface({ input: createReadStream(file, "latin1") })) disk.read(line);
  return disk;
}

async function attach(file: string, pids: readonly number[]) {
  // The trace also shows what the node writes to sockets, such as passwords.
  writeFileSync(file, "", { mode: 0o600 });
  const args = ["-q", "-o", file, ...traceOptions, "-p", pids.join(",")];
  // In a group of its own it outlives Ctrl-C, as the nodes do.
  const child = spawn(requireStrace(), args, { stdio: ["ignore", "ignore", "pipe"], detached: true });
  let said = "";
  child.stderr.on("data", (text) => (said = `${said}${text}`.slice(-2_000)));
  child.on("error", ({ message }) => (said = message));
  const closed = new Promise((resolve) => child.on("close", resolve));
  const runs = (): boolean => child.exitCode === null && child.signalCode === null;
  const isTracedOrDead = new RegExp(`^TracerPid:\\s${child.pid}$|^State:\\s[ZX]`, "m");
  const holds = (pid: number): boolean =>
    namesIn(`/proc/${pid}/task`)
      .flatMap((thread) => unlessGone(() => [readFileSync(`/proc/${pid}/task/${thread}/status`, "utf8")]))
      .every((status) => isTracedOrDead.test(status));
  const giveUpMs = performance.now() + patienceMs;
  while (runs() && !pids.every(holds) && performance.now() < giveUpMs) await elapse(pollMs);
  return {
    runs,
    holds,
    complaint: () => said.trim().split("\n").at(-1) || "strace gave no reason",
    /** Returns whether the file has all calls until now. */
    async stop(): Promise<boolean> {
      const ran = runs();
      child.kill("SIGTERM");
      const timer = setTimeout(() => child.kill("SIGKILL"), patienceMs);
      await closed;
      clearTimeout(timer);
      // strace names its file when it cannot write to it, and goes on.
      return ran && !said.includes(file);
    },
  };
}

/** O_SYNC includes the bit of O_DSYNC. */
const syncingDescriptorsOf = (pid: number): readonly Descriptor[] =>
  namesIn(`/proc/${pid}/fd`).flatMap((name) =>
    unlessGone(() => {
      const [, flags = "0"] = /^flags:\s(\d+)/m.exec(readFileSync(`/proc/${pid}/fdinfo/${name}`, "utf8")) ?? [];
      if ((Number.parseInt(flags, 8) & constants.O_DSYNC) === 0) return [];
      return [{ number: Number(name), path: readlinkSync(`/proc/${pid}/fd/${name}`) }];
    }),
  );

/** A thread may end, and a file may close, while Minos reads /proc. */
function unlessGone<T>(read: () => readonly T[]): readonly T[] {
  try {
    return read();
  } catch (error) {
    if (["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) return [];
    throw error;
  }
}
