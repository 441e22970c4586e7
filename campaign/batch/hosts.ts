// Gives runs to hosts: lasting processes that make many runs side by side (cli/host/).
//
// A process for each run would spend more on loading and compiling Minos than on the run. In a host, V8 compiles once,
// and the runs share their helpers. Whatever could stall or end them stays outside:
//
//   batch ──► host ──┬─► the nodes of each run
//                    ├─► one process with all proxies
//                    └─► judges, which also write the reports
//         ──► a process of its own for each run that the host declines, such as one with a user's module
import type { ChildProcess } from "node:child_process";
import { availableParallelism } from "node:os";
import { sendSignal } from "../../cluster/index.js";
import { openFilesAllowed } from "../../cluster/local/index.js";
import { shared, weighAsMany } from "../../common/index.js";
import { hostCommand, parsedJson } from "../../run/index.js";
import { lagEveryMs, type AboutRun, type FromHost, type ToHost } from "./host-messages.js";
import { removeLeftovers, spawnMinos, tailOf, type CommandResult, type ProcessOptions } from "./minos-process.js";

/** A host is replaced after this many runs, so that no library can make a long hunt grow by what it keeps of a run. */
const maxRunsInLife = 100;
/** A host has one thread. So on a large machine, a further one starts once each has this many runs. */
const runsBeforeNextHost = 4;
/** A host, and the process of its proxies, need about this many descriptors for each run. */
const openFilesPerRun = 512;
/** A host that has sent nothing for this long is taken to be blocked. */
const blockedAfterMs = 20_000;

interface HostedRun {
  take(message: AboutRun): void;
  /** The host has died during the run. */
  lose(result: CommandResult): void;
  isAccepted: boolean;
  /** Whether the run has had all its time. */
  isOverdue: boolean;
}

const hosts = new Set<Host>();

class Host {
  readonly runs = new Map<number, HostedRun>();
  /** Resolves when the process has ended, and what it has left behind is removed. */
  readonly ended: Promise<void>;
  readonly #child: ChildProcess;
  #runCount = 0;
  #isRetired = false;
  #lagMs = 0;
  /** Null while the process starts. */
  #heardAtMs: number | null = null;
  #stderrTail = "";

  constructor(readonly executable: string | undefined) {
    this.#child = spawnMinos([hostCommand, String(process.pid)], executable);
    this.#child.on("message", (message: FromHost) => this.#take(message));
    for (const output of [this.#child.stdout, this.#child.stderr])
      output?.setEncoding("utf8").on("data", (text: string) => {
        this.#stderrTail = tailOf(this.#stderrTail + text);
      });

    hosts.add(this);
    this.ended = new Promise((resolve) => {
      this.#child.once("error", (error) => resolve(this.#onEnd(null, String(error))));
      this.#child.once("exit", (_code, signal) => resolve(this.#onEnd(signal)));
    });
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  get takesRuns(): boolean {
    const maxRuns = Math.max(1, (openFilesAllowed() ?? Infinity) / openFilesPerRun);
    return !this.#isRetired && this.#silentMs < blockedAfterMs && this.runs.size + 1 <= maxRuns;
  }

  get lagMs(): number {
    return this.runs.size === 0 ? 0 : Math.max(this.#lagMs, this.#silentMs - 2 * lagEveryMs);
  }

  get #silentMs(): number {
    return this.#heardAtMs === null ? 0 : performance.now() - this.#heardAtMs;
  }

  /** Returns the id of the run. */
  start(args: readonly string[], run: HostedRun): number {
    this.#runCount += 1;
    const id = this.#runCount;
    this.runs.set(id, run);
    this.send({ type: "start", id, args });
    if (this.runs.size === 2 && this.pid !== undefined) weighAsMany(this.pid);

    if (id === maxRunsInLife) this.retire();
    return id;
  }

  send(message: ToHost): void {
    // Without a callback, sending to a process that is gone would raise an unhandled error.
    if (this.#child.connected) this.#child.send(message, () => undefined);
  }

  /** Only the death of the host certainly ends a stuck run, so the other runs may first come to their ends. */
  kill(id: number): void {
    const run = this.runs.get(id);
    if (run === undefined) return;

    run.isOverdue = true;
    this.send({ type: "kill", id });
    if (this.#silentMs >= blockedAfterMs) this.#child.kill("SIGKILL");
    this.retire();
  }

  /** Lets the host end with its last run. */
  retire(): void {
    this.#isRetired = true;
    if (this.runs.size === 0) {
      if (this.#child.connected) this.#child.disconnect();
      setTimeout(() => this.#child.kill("SIGKILL"), blockedAfterMs).unref();
    } else if (this.runs.values().every(({ isOverdue }) => isOverdue)) this.#child.kill("SIGKILL");
  }

  #take(message: FromHost): void {
    this.#heardAtMs = performance.now();
    if (message.type === "lag") this.#lagMs = message.lagMs;
    else if (message.type === "retiring") this.retire();
    else {
      const run = this.runs.get(message.id);
      if (run !== undefined && message.type === "accepted") run.isAccepted = true;
      const isLast = ["declined", "ended", "judge-died"].includes(message.type);
      if (isLast) this.runs.delete(message.id);
      run?.take(message);
      if (isLast && this.#isRetired) this.retire();
    }
  }

  async #onEnd(signal: NodeJS.Signals | null, error = ""): Promise<void> {
    this.#isRetired = true;
    // A run that has not begun can still be made in a process of its own.
    const { lost = [], waiting = [] } = Object.groupBy(this.runs.values(), (run) =>
      run.isAccepted ? "lost" : "waiting",
    );
    for (const run of waiting) run.take({ type: "declined" });
    this.runs.clear();
    // A negative pid stands for the process group, in which a judge may still compute. Other programs may keep the pipes open.
    if (this.pid !== undefined) sendSignal({ pid: -this.pid }, "SIGKILL");
    for (const pipe of [this.#child.stdout, this.#child.stderr]) pipe?.destroy();

    if (lost.length > 0) await removeLeftovers(this.executable);
    hosts.delete(this);
    const stderrTail = this.#stderrTail + error;
    for (const [index, run] of lost.entries())
      run.lose({ code: null, signal, document: null, stderrTail, isCleanedUp: true, repeatsFailure: index > 0 });
  }
}

/** The largest average lag that a host with runs has had in about the last second, or 0 if there is no such host. */
export const hostLagMs = (): number => Math.max(0, ...hosts.values().map(({ lagMs }) => lagMs));

/** Keeps the hosts alive between runs. They end when the last lease is released. */
export const keepHosts = shared({
  open: () => hosts,
  async close() {
    const ending = [...hosts];
    for (const host of ending) host.retire();
    await Promise.all(ending.map(({ ended }) => ended));
  },
});

function hostFor(executable: string | undefined): Host {
  const open = [...hosts].filter((host) => host.executable === executable && host.takesRuns);
  const [emptiest] = open.toSorted((left, right) => left.runs.size - right.runs.size);
  if (emptiest === undefined) return new Host(executable);

  const needsAnother = emptiest.runs.size >= runsBeforeNextHost && open.length < availableParallelism() / 2;
  return needsAnother ? new Host(executable) : emptiest;
}

export interface RunInHost {
  /** Does to the run what the signal would do to a process of its own. */
  send(signal: "SIGINT" | "SIGKILL"): void;
  /** Null if the host has declined the run. Never rejects. */
  readonly result: Promise<CommandResult | null>;
}

/** Starts a command of `minos` with `--json` in a host. The caller must hold a lease of `keepHosts`. */
export function startInHost(args: readonly string[], options: Omit<ProcessOptions, "signal">): RunInHost {
  const host = hostFor(options.executable);
  const { promise: result, resolve } = Promise.withResolvers<CommandResult | null>();
  let stderrTail = "";
  let hasStarted = false;

  const start = (): void => {
    if (!hasStarted && host.pid !== undefined) options.onStart?.(host.pid);
    hasStarted = true;
  };
  const end = (ending: Omit<CommandResult, "stderrTail">, ofHost = ""): void => {
    start();
    resolve({ ...ending, stderrTail: tailOf(stderrTail + ofHost) });
  };

  const take = (message: AboutRun): void => {
    switch (message.type) {
      case "accepted":
        return start();
      case "declined":
        return resolve(null);
      case "heartbeat":
        return options.onHeartbeat?.(message.heartbeat);
      case "stderr":
        stderrTail = tailOf(stderrTail + message.text);
        for (const line of message.text.replace(/\n$/, "").split("\n")) options.onLine?.(line);
        return;
      case "ended":
        return end({ code: message.code, document: parsedJson(message.stdout) ?? null });
      case "judge-died":
        return end({ code: null, signal: message.signal, document: null, isCleanedUp: true });
    }
  };

  const lose = (lost: CommandResult): void => end(lost, lost.stderrTail);
  const id = host.start([...args, "--json"], { take, lose, isAccepted: false, isOverdue: false });
  return { result, send: (signal) => (signal === "SIGKILL" ? host.kill(id) : host.send({ type: "interrupt", id })) };
}
