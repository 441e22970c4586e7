// Freezes a cluster at a violation: pauses all nodes, copies their data, and waits for inspection.
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { messageOf } from "../../../common/index.js";
import { delayWithTimer as elapse } from "../../../nemesis/index.js";
import { ClusterError, isFaultTarget, type Cluster, type NodeName, type StatusSample } from "../../../cluster/index.js";
import { writeJson } from "../../stored-runs/results-folder.js";

/** Prefix of stderr lines about frozen nodes. A campaign forwards these lines at once. */
export const frozenNote = "frozen: ";

export interface FreezeOptions {
  readonly cluster: Cluster;
  /** The run's directory. */
  readonly directory: string;
  /** How long the nodes stay frozen after all was copied; 0: not at all. */
  readonly waitMs: number;
  /** Ends the wait: Ctrl-C. */
  readonly signal: AbortSignal;
  readonly statusOf: (node: NodeName) => StatusSample | null;
  note(text: string): void;
}

export interface FrozenNode {
  readonly node: NodeName;
  /** `down`: it did not run. */
  readonly state: "paused" | "down" | "not paused";
  /** Time from the detection until the signal was sent or the container engine answered. */
  readonly asked_after_ms: number | null;
  /** Time from the detection until the kernel or the engine confirmed the pause. */
  readonly confirmed_after_ms: number | null;
  /** How to inspect the node. */
  readonly attach: string | null;
  /** Relative to the run's directory; null where it could not be copied. */
  readonly data: string | null;
  readonly problem: string | null;
}

/** `frozen/frozen.json`. */
export interface FrozenReport {
  readonly version: 1;
  /** From the detection until the last node was seen paused; null when one never was. */
  readonly all_paused_after_ms: number | null;
  readonly nodes: readonly FrozenNode[];
  readonly copied_ms: number;
  readonly held_ms: number;
  /** Null while the nodes are frozen. The values belong to format version 1. */
  readonly released: "nobody waits" | "the time was over" | "asked to" | null;
}

const confirmWithinMs = 5_000;
const confirmPollMs = 2;
const thawPollMs = 50;
const remindEveryMs = 60_000;

/** The methods of a cluster's parts that change nothing. */
const readOnlyMethods = /^(observe|attempt|probe|listen)/;

export class Freeze {
  #frozen = false;
  #frozenAtMs = 0;
  #heldMs = 0;
  #done: Promise<FrozenReport> | null = null;
  report: FrozenReport | null = null;

  constructor(private readonly options: FreezeOptions) {
    // This listener must run first on an interrupt, because healing needs an unfrozen cluster.
    options.signal.addEventListener("abort", () => this.#open(), { once: true });
  }

  /** A clock that stops while the cluster is frozen, so that no time-out expires. */
  nowMs = (): number => (this.#frozen ? this.#frozenAtMs : performance.now()) - this.#heldMs;

  /** A delay that does not end while the cluster is frozen. */
  delay = async (ms: number, signal: AbortSignal): Promise<void> => {
    await elapse(ms, signal);
    while (this.#frozen && !signal.aborted) await elapse(thawPollMs, signal);
  };

  /** The cluster as the nemesis sees it: nothing can be changed while it is frozen. */
  guarded(cluster: Cluster): Cluster {
    const guard = <T extends object>(whole: T, changes: (name: string) => boolean): T =>
      new Proxy(whole, {
        get: (target, name) => {
          const value: unknown = Reflect.get(target, name, target);
          if (typeof value === "object" && value !== null && isFaultTarget(name))
            return guard(value, (method) => !readOnlyMethods.test(method));
          if (typeof value !== "function") return value;
          return (...args: readonly unknown[]): unknown =>
            this.#frozen && changes(String(name))
              ? Promise.reject(new ClusterError("everything is frozen, as a violation was seen"))
              : Reflect.apply(value, target, args);
        },
      });
    return guard(cluster, (method) => method === "healEverything");
  }

  /** Freezes all nodes, at most once. Resolves when they run again. */
  begin(): Promise<FrozenReport> {
    return (this.#done ??= this.#freeze(performance.now()));
  }

  /** Resolves at once where nothing was frozen. */
  async done(): Promise<void> {
    await this.#done;
  }

  #open(): void {
    if (this.#frozen) this.#heldMs += performance.now() - this.#frozenAtMs;
    this.#frozen = false;
  }

  async #freeze(detectedMs: number): Promise<FrozenReport> {
    const { cluster, note, directory, signal, waitMs } = this.options;
    this.#frozenAtMs = detectedMs;
    this.#frozen = !signal.aborted;
    // Halt all nodes first, so that none keeps running during another's slow pause.
    const halted = await Promise.all(cluster.nodes.map((node) => this.#halt(node, detectedMs)));
    const paused = await Promise.all(
      cluster.nodes.map((node, at) => this.#pause(node, detectedMs, halted[at] ?? null)),
    );
    const after = paused.map(({ confirmed_after_ms: ms }) => ms).filter((ms) => ms !== null);
    const complete = paused.every(({ state }) => state !== "not paused") && after.length > 0;
    const allMs = complete ? Math.max(...after) : null;
    note(
      allMs === null
        ? `${frozenNote}not every node could be paused`
        : `${frozenNote}${after.length} nodes seen paused, the last ${allMs.toFixed(1)} ms after the violation was seen (${describePauses(paused)})`,
    );
    const copyMs = performance.now();
    const nodes = await Promise.all(paused.map((node) => this.#keep(node)));
    const copied_ms = Math.round(performance.now() - copyMs);
    for (const { node, attach, problem } of nodes)
      note(`${frozenNote}${node}  ${[attach, problem].filter(Boolean).join("; ")}`);
    note(`${frozenNote}data directories and statuses are in ${join(directory, "frozen")}`);
    const heldMs = (): number => Math.round(performance.now() - detectedMs);
    const sofar: FrozenReport = {
      version: 1,
      all_paused_after_ms: allMs,
      nodes,
      copied_ms,
      held_ms: heldMs(),
      released: null,
    };
    this.#write(sofar);
    const released = await this.#wait(waitMs);
    const held_ms = heldMs();
    this.#open();
    await this.#resume(nodes);
    const report = { ...sofar, held_ms, released };
    this.#write(report);
    this.report = report;
    note(`${frozenNote}released after ${(held_ms / 1000).toFixed(1)} s (${released})`);
    return report;
  }

  #write(report: FrozenReport): void {
    writeJson(join(this.options.directory, "frozen", "frozen.json"), report);
  }

  /** Halts a node's processes and returns the delay; null if this failed or is not needed. */
  async #halt(name: NodeName, detectedMs: number): Promise<number | null> {
    const halted = await this.options.cluster.processes.suspendNow?.(name).catch(() => false);
    return halted === true ? sinceMs(detectedMs) : null;
  }

  async #pause(name: NodeName, detectedMs: number, haltedAfterMs: number | null): Promise<FrozenNode> {
    const { cluster } = this.options;
    const node: FrozenNode = {
      node: name,
      state: "not paused",
      asked_after_ms: null,
      confirmed_after_ms: null,
      attach: null,
      data: null,
      problem: null,
    };
    // Pausing fails if a fault has already stopped the node, so the observed state decides.
    const problem = await cluster.processes.pause(name).then(() => null, messageOf);
    const asked_after_ms = problem === null ? (haltedAfterMs ?? sinceMs(detectedMs)) : null;
    const giveUpMs = performance.now() + confirmWithinMs;
    for (;;) {
      const state = (await cluster.processes.observe(name).catch(() => null))?.state;
      if (state === "paused")
        return { ...node, state, asked_after_ms, confirmed_after_ms: haltedAfterMs ?? sinceMs(detectedMs) };
      if (state === "exited" || state === "never-started") return { ...node, state: "down" };
      if (performance.now() > giveUpMs) return { ...node, problem: problem ?? "it was not seen to pause" };
      await elapse(confirmPollMs, this.options.signal);
    }
  }

  /** Copies a node's data directory and last status to `frozen/<node>`. */
  async #keep(frozen: FrozenNode): Promise<FrozenNode> {
    const { cluster, directory, statusOf } = this.options;
    const { node } = frozen;
    const folder = join(directory, "frozen", node);
    const data = join(folder, "data");
    let problem = frozen.problem;
    try {
      await mkdir(folder, { recursive: true });
      writeJson(join(folder, "status.json"), statusOf(node));
      await cluster.inspection?.copyData(node, data);
    } catch (error) {
      problem = [problem, `its data could not be copied: ${messageOf(error)}`].filter(Boolean).join("; ");
    }
    const attach = (await cluster.inspection?.attachLine(node).catch(messageOf)) ?? null;
    return { ...frozen, attach, data: problem === null ? join("frozen", node, "data") : null, problem };
  }

  async #wait(ms: number): Promise<FrozenReport["released"]> {
    const { note, signal } = this.options;
    if (ms === 0) return "nobody waits";
    const endMs = performance.now() + ms;
    for (let left = ms; left > 0 && !signal.aborted; left = endMs - performance.now()) {
      note(`${frozenNote}for ${Math.ceil(left / 1000)} s more; Ctrl-C releases the nodes and cleans up`);
      await elapse(Math.min(left, remindEveryMs), signal);
    }
    return signal.aborted ? "asked to" : "the time was over";
  }

  /** Resumes all paused nodes, including those that a fault paused: all faults are over. */
  async #resume(nodes: readonly FrozenNode[]): Promise<void> {
    const { cluster, note } = this.options;
    const resume = ({ node }: FrozenNode) =>
      cluster.processes.resume(node).catch((error: unknown) => note(`${node} was not resumed: ${messageOf(error)}`));
    await Promise.all(nodes.filter(({ state }) => state === "paused").map(resume));
  }
}

const sinceMs = (ms: number): number => Math.round((performance.now() - ms) * 10) / 10;

function describePauses(nodes: readonly FrozenNode[]): string {
  const asked = nodes.flatMap(({ asked_after_ms: ms }) => (ms === null ? [] : [ms]));
  return asked.length === 0 ? "by faults before" : `carried out after ${Math.max(...asked).toFixed(1)} ms`;
}
