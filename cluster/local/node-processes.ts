// Tracks the spawned process of a node and all its descendants. One running process shows that the
// node runs. To show that it is paused or gone takes a scan of all processes.
import { oneAtATime, sendSignal, type OperatingSystem, type ProcessFacts, type ProcessTable } from "../index.js";
import { takeCensus, withDescendants, type Mark, type MarkedProcess } from "./marks.js";

/** How often to scan for new processes, to count their CPU time and memory. */
const refreshMs = 15_000;
const firstRefreshMs = 5_000;
/** The limit of scans. On a busy machine, no scan may be complete. */
const maxScans = 10;

export interface NodeObservation {
  /** `paused`: all are stopped. `exited`: all are gone. */
  readonly state: ProcessFacts["state"];
  /** The oldest first. */
  readonly living: readonly ProcessFacts[];
  /** The total since the node's start, including processes that have ended. */
  readonly cpuTimeMs: number;
  readonly residentBytes: number;
}

export interface NodeProcessesOptions {
  readonly os: OperatingSystem;
  readonly mark: Mark;
  /** The node's own ports. A newer process that listens on one belongs to the node. */
  readonly ports: readonly number[];
  /** Reports a process without a mark, which a clean-up would not find. */
  readonly onUnmarked: (process: ProcessFacts) => void;
}

const nameOf = ({ pid, startTime, state }: ProcessFacts): string => `${pid}.${startTime} ${state}`;

export class NodeProcesses {
  /** The processes that were alive at the last check. */
  readonly #known = new Map<number, ProcessFacts>();
  /** An older table must not overwrite what a newer one has shown. */
  readonly #inTurn = oneAtATime();
  /** Infinity if unknown, so that no stranger is taken for the node. */
  #firstStartTime = Infinity;
  #endedCpuMs = 0;
  /** No process has run since the last full scan, so there can be no new ones. */
  #isWhole = false;
  /** A process that we may not inspect listens on the node's ports. */
  #hasStranger = false;
  #refreshedAtMs = 0;

  constructor(private readonly options: NodeProcessesOptions) {}

  /** Starts tracking a newly spawned process. Returns null if it is gone already. */
  begin(pid: number): Promise<ProcessFacts | null> {
    return this.#inTurn(async () => {
      const first = (await this.options.os.processes([pid])).factsOf(pid);
      this.#known.clear();
      if (first !== null) this.#known.set(pid, first);
      this.#firstStartTime = Number(first?.startTime ?? Infinity);
      this.#endedCpuMs = 0;
      this.#isWhole = false;
      this.#hasStranger = false;
      // Most nodes start their other processes soon.
      this.#refreshedAtMs = performance.now() - refreshMs + firstRefreshMs;
      return first;
    });
  }

  /** The processes that were alive at the last check. */
  knownPids(): readonly number[] {
    return [...this.#known.keys()];
  }

  observe(): Promise<NodeObservation> {
    return this.#inTurn(async () => {
      this.#hasStranger = false;
      if (this.#known.size > 0) this.#update(await this.options.os.processes(this.knownPids()));
      const seen = this.#observation();
      if (seen.state !== "running") return this.#isWhole ? seen : this.#search();
      this.#isWhole = false;
      if (performance.now() - this.#refreshedAtMs < refreshMs) return seen;
      this.#refreshedAtMs = performance.now();
      return this.#search();
    });
  }

  /**
   * Scans until nothing changes, because a process may fork and exit during a scan.
   * One scan is enough if it finds a running process.
   */
  search(): Promise<NodeObservation> {
    return this.#inTurn(() => this.#search());
  }

  async #search(): Promise<NodeObservation> {
    let before: string | null = null;
    for (let scans = 1; ; scans += 1) {
      const table = await this.options.os.processes();
      const { processes, hasMissed } = takeCensus(table);
      const now = this.#add(processes).map(nameOf).join();
      this.#update(table);
      const seen = this.#observation();
      if (seen.state === "running") return seen;
      const isLast = scans === maxScans || (!hasMissed && now === before);
      if (isLast && !(await this.#addListeners())) {
        this.#isWhole = !this.#hasStranger;
        return this.#observation();
      }
      before = now;
    }
  }

  /** Signals in the given order. Put the oldest first, so that a supervisor sees no child die. */
  signal(signal: NodeJS.Signals, to: readonly ProcessFacts[]): void {
    this.#isWhole = false;
    for (const process of to) sendSignal(process, signal);
  }

  #update(table: ProcessTable): void {
    for (const last of this.#known.values()) {
      const now = table.factsOf(last.pid);
      if (now?.startTime === last.startTime && now.state !== "exited") this.#known.set(last.pid, now);
      else {
        this.#known.delete(last.pid);
        this.#endedCpuMs += now?.startTime === last.startTime ? now.cpuTimeMs : last.cpuTimeMs;
      }
    }
  }

  /** Tracks and returns the node's processes in the list. The result includes dead ones. */
  #add(processes: readonly MarkedProcess[]): readonly ProcessFacts[] {
    const { mark, onUnmarked } = this.options;
    const isKnown = (one: ProcessFacts): boolean => this.#known.get(one.pid)?.startTime === one.startTime;
    const ours = withDescendants(
      processes.filter(({ pid }) => pid !== process.pid),
      (one) => isKnown(one) || (one.mark?.run === mark.run && one.mark.node === mark.node),
    );
    for (const one of ours) {
      if (isKnown(one) || one.state === "exited") continue;
      this.#known.set(one.pid, one);
      if (one.mark === null) onUnmarked(one);
    }
    return ours;
  }

  /** Tracks processes that a service manager or the like started. Returns whether it found any. */
  async #addListeners(): Promise<boolean> {
    const { os, ports, onUnmarked } = this.options;
    const strange = (await os.listeners(ports)).filter(
      (socket) => !this.knownPids().some((pid) => socket.isHeldBy(pid)),
    );
    this.#hasStranger = strange.length > 0;
    if (!this.#hasStranger) return false;
    const table = await os.processes();
    const found = table.pids().flatMap((pid) => {
      const facts = table.factsOf(pid);
      if (facts === null || pid === process.pid || Number(facts.startTime) < this.#firstStartTime) return [];
      return strange.some((socket) => socket.isHeldBy(pid)) ? [facts] : [];
    });
    for (const one of found) {
      this.#known.set(one.pid, one);
      onUnmarked(one);
    }
    this.#hasStranger = found.length === 0;
    return found.length > 0;
  }

  #observation(): NodeObservation {
    const living = [...this.#known.values()].toSorted(
      (one, other) => Number(one.startTime) - Number(other.startTime) || one.pid - other.pid,
    );
    const runs = this.#hasStranger || living.some(({ state }) => state === "running");
    const sum = (of: (one: ProcessFacts) => number): number => living.reduce((total, one) => total + of(one), 0);
    return {
      state: runs ? "running" : living.length === 0 ? "exited" : "paused",
      living,
      cpuTimeMs: this.#endedCpuMs + sum(({ cpuTimeMs }) => cpuTimeMs),
      residentBytes: sum(({ residentBytes }) => residentBytes),
    };
  }
}
