// Freezes a real cluster at a violation, so that a person can look at the nodes in the state that caused it.
//
// All nodes are paused, their data and their last statuses are copied to `frozen/` in the run's folder, and Minos
// waits. Meanwhile the nemesis must not heal a fault or run into a time-out. So it gets a clock that stands still
// during the freeze, and a cluster that refuses all changes. Afterwards the nodes resume, and the run ends as after any
// violation.
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { messageOf, plural } from "../../../common/index.js";
import { delayWithTimer as elapse } from "../../../nemesis/index.js";
import { ClusterError, isFaultTarget, type Cluster, type NodeName, type StatusSample } from "../../../cluster/index.js";
import type { FrozenNode, FrozenReport } from "../../frozen-report.js";
import { writeJson } from "../../stored-runs/results-folder.js";

/**
 * The prefix of the notes about frozen nodes. A campaign, which hides other notes of its runs, prints these at once.
 */
export const frozenNote = "frozen: ";

export interface FreezeOptions {
  readonly cluster: Cluster;
  /** The run's directory. */
  readonly directory: string;
  /** How long the nodes stay frozen after their data is copied. With 0, they are released at once. */
  readonly waitMs: number;
  /** Ends the wait early, as Ctrl-C does. */
  readonly signal: AbortSignal;
  /** The last status that the node has reported. */
  readonly statusOf: (node: NodeName) => StatusSample | null;
  note(text: string): void;
}

/** The longest wait for a node to be seen paused. */
const confirmWithinMs = 5_000;
/** The time between two looks at a node during that wait. */
const confirmPollMs = 2;
/** How often a delay of the nemesis checks whether the freeze is over. */
const thawPollMs = 50;
/** How often the user is reminded that the nodes are still frozen. */
const remindEveryMs = 60_000;

/** The methods of a cluster's parts that change nothing. */
const readOnlyMethods = /^(observe|attempt|probe|listen)/;

export class Freeze {
  #frozen = false;
  /** When the current freeze began, by `performance.now()`. */
  #frozenAtMs = 0;
  /** The time that has passed in finished freezes, which `nowMs` leaves out. */
  #heldMs = 0;
  #done: Promise<FrozenReport> | null = null;
  /** Null until the nodes have been frozen and released. */
  report: FrozenReport | null = null;

  constructor(private readonly options: FreezeOptions) {
    // This listener must run first on an interrupt, because healing needs an unfrozen cluster.
    options.signal.addEventListener("abort", () => this.#thaw(), { once: true });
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
    const guard = <T extends object>(part: T, changesCluster: (name: string) => boolean): T =>
      new Proxy(part, {
        get: (target, name) => {
          const value: unknown = Reflect.get(target, name, target);
          if (typeof value === "object" && value !== null && isFaultTarget(name))
            return guard(value, (method) => !readOnlyMethods.test(method));
          if (typeof value !== "function") return value;
          return (...args: readonly unknown[]): unknown =>
            this.#frozen && changesCluster(String(name))
              ? Promise.reject(new ClusterError("Minos has frozen the cluster, because it saw a violation"))
              : Reflect.apply(value, target, args);
        },
      });
    return guard(cluster, (method) => method === "healEverything");
  }

  /** Freezes all nodes, at most once. Resolves when they run again. */
  begin(): Promise<FrozenReport> {
    this.#done ??= this.#freeze(performance.now());
    return this.#done;
  }

  /** Resolves when the freeze is over, or at once if none has begun. */
  async done(): Promise<void> {
    await this.#done;
  }

  #thaw(): void {
    if (this.#frozen) this.#heldMs += performance.now() - this.#frozenAtMs;
    this.#frozen = false;
  }

  async #freeze(detectedMs: number): Promise<FrozenReport> {
    const { cluster, note, directory, signal, waitMs } = this.options;
    this.#frozenAtMs = detectedMs;
    this.#frozen = !signal.aborted;

    // A pause through a container engine is slow. So all nodes are first halted directly, where that is possible.
    const halted = await Promise.all(cluster.nodes.map((node) => this.#halt(node, detectedMs)));
    const paused = await Promise.all(
      cluster.nodes.map((node, index) => this.#pause(node, detectedMs, halted[index] ?? null)),
    );

    const confirmedAfterMs = paused.map(({ confirmed_after_ms: ms }) => ms).filter((ms) => ms !== null);
    const areAllPaused = paused.every(({ state }) => state !== "not paused") && confirmedAfterMs.length > 0;
    const allPausedAfterMs = areAllPaused ? Math.max(...confirmedAfterMs) : null;
    note(
      allPausedAfterMs === null
        ? `${frozenNote}not every node could be paused`
        : `${frozenNote}${plural(confirmedAfterMs.length, "node")} seen paused, the last ${allPausedAfterMs.toFixed(1)} ms after the violation was seen (${describePauses(paused)})`,
    );

    const copyBeganMs = performance.now();
    const nodes = await Promise.all(paused.map((node) => this.#saveData(node)));
    const copied_ms = Math.round(performance.now() - copyBeganMs);
    for (const { node, attach, problem } of nodes)
      note(`${frozenNote}${node}  ${[attach, problem].filter(Boolean).join("; ")}`);
    note(`${frozenNote}data directories and statuses are in ${join(directory, "frozen")}`);

    const heldMs = (): number => Math.round(performance.now() - detectedMs);
    const interim: FrozenReport = {
      version: 1,
      all_paused_after_ms: allPausedAfterMs,
      nodes,
      copied_ms,
      held_ms: heldMs(),
      released: null,
    };
    this.#write(interim);

    const released = await this.#wait(waitMs);
    const held_ms = heldMs();
    this.#thaw();
    await this.#resume(nodes);
    const report = { ...interim, held_ms, released };
    this.#write(report);
    this.report = report;
    note(`${frozenNote}released after ${(held_ms / 1000).toFixed(1)} s (${released})`);
    return report;
  }

  #write(report: FrozenReport): void {
    writeJson(join(this.options.directory, "frozen", "frozen.json"), report);
  }

  /**
   * Stops a node's processes at once, if the cluster can do that. Returns how long after the detection of the violation
   * that happened, or null if it did not.
   */
  async #halt(name: NodeName, detectedMs: number): Promise<number | null> {
    const halted = await this.options.cluster.processes.suspendNow?.(name).catch(() => false);
    return halted === true ? sinceMs(detectedMs) : null;
  }

  /** Pauses a node, and waits until it is seen to be paused or down. */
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
  async #saveData(frozen: FrozenNode): Promise<FrozenNode> {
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

  /** Keeps the nodes frozen for this long, or until Ctrl-C. Returns why the wait has ended. */
  async #wait(ms: number): Promise<FrozenReport["released"]> {
    const { note, signal } = this.options;
    if (ms === 0) return "nobody waits";
    const endMs = performance.now() + ms;
    for (let leftMs = ms; leftMs > 0 && !signal.aborted; leftMs = endMs - performance.now()) {
      note(`${frozenNote}for ${Math.ceil(leftMs / 1000)} s more; Ctrl-C releases the nodes and cleans up`);
      await elapse(Math.min(leftMs, remindEveryMs), signal);
    }
    return signal.aborted ? "asked to" : "the time was over";
  }

  /** Resumes all paused nodes. That includes nodes that a fault has paused, because the freeze has ended all faults. */
  async #resume(nodes: readonly FrozenNode[]): Promise<void> {
    const { cluster, note } = this.options;
    const resume = ({ node }: FrozenNode) =>
      cluster.processes.resume(node).catch((error: unknown) => note(`${node} was not resumed: ${messageOf(error)}`));
    await Promise.all(nodes.filter(({ state }) => state === "paused").map(resume));
  }
}

/** The time since a reading of `performance.now()`, rounded to a tenth of a millisecond. */
const sinceMs = (startMs: number): number => Math.round((performance.now() - startMs) * 10) / 10;

/** Says how soon the last pause was carried out, or that faults had paused the nodes before the freeze. */
function describePauses(nodes: readonly FrozenNode[]): string {
  const askedAfterMs = nodes.map((node) => node.asked_after_ms).filter((ms) => ms !== null);
  if (askedAfterMs.length === 0) return "by faults before";
  return `carried out after ${Math.max(...askedAfterMs).toFixed(1)} ms`;
}
