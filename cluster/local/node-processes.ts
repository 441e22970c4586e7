// Tracks all processes of one local node: the one that Minos has spawned, its descendants, any other with the node's
// mark (an inherited label, see marks.ts), and any that listens on the node's ports.
//
// Showing that the node runs is cheap, because one running process is enough. Showing that it is paused or gone takes a
// scan of all processes of the machine, because a child that Minos has not seen yet may still run.
import { oneAtATime, sendSignal, type OperatingSystem, type ProcessFacts, type ProcessTable } from "../index.js";
import { takeCensus, withDescendants, type Mark, type MarkedProcess } from "./marks.js";

/** How often to scan for new processes of a running node, to count their CPU time and memory. */
const refreshMs = 15_000;
/** The first such scan comes this soon after the start, because most nodes start their other processes early. */
const firstRefreshMs = 5_000;
/**
 * A search scans the machine's processes until two scans agree. On a busy machine that may never happen, so it gives up
 * after this many scans.
 */
const maxScans = 10;

export interface NodeObservation {
  /** `paused` means that all processes are stopped, and `exited` that all are gone. */
  readonly state: ProcessFacts["state"];
  /** The processes that are alive, oldest first. */
  readonly living: readonly ProcessFacts[];
  /** The CPU time since the node's start, including that of processes that have ended. */
  readonly cpuTimeMs: number;
  readonly residentBytes: number;
}

export interface NodeProcessesOptions {
  readonly os: OperatingSystem;
  readonly mark: Mark;
  /** The node's own ports. A process that listens on one belongs to the node, unless it is older than the node. */
  readonly ports: readonly number[];
  /** Reports a process without a mark, which a clean-up would not find. */
  readonly onUnmarked: (process: ProcessFacts) => void;
}

const summaryOf = ({ pid, startTime, state }: ProcessFacts): string => `${pid}.${startTime} ${state}`;

export class NodeProcesses {
  /** The processes that were alive at the last check. */
  readonly #known = new Map<number, ProcessFacts>();
  /** Lets one check run at a time, so that an older table of processes cannot overwrite what a newer one has shown. */
  readonly #exclusively = oneAtATime();
  /**
   * The start time of the spawned process. No older process can belong to the node. If that time is unknown, this is
   * Infinity, so that no process is taken for the node's only because it listens on its port.
   */
  #firstStartTime = Infinity;
  /** The processes that have ended, and that were still listed then, because nobody had reaped them. */
  #zombies: ProcessFacts[] = [];
  /** The CPU time of the node's processes that have ended. */
  #endedCpuMs = 0;
  /**
   * Whether `#known` certainly has all processes of the node. That holds if none of them has run since the last full
   * scan, because only a running process can start another.
   */
  #isListComplete = false;
  /** Whether a process that Minos cannot identify listens on the node's ports. The node then counts as running. */
  #hasUnknownListener = false;
  #refreshedAtMs = 0;

  constructor(private readonly options: NodeProcessesOptions) {}

  /** Starts tracking a newly spawned process. Returns null if it is gone already. */
  begin(pid: number): Promise<ProcessFacts | null> {
    return this.#exclusively(async () => {
      const first = (await this.options.os.processes([pid])).factsOf(pid);
      this.#known.clear();
      if (first !== null) this.#known.set(pid, first);
      this.#firstStartTime = Number(first?.startTime ?? Infinity);
      this.#zombies = [];
      this.#endedCpuMs = 0;
      this.#isListComplete = false;
      this.#hasUnknownListener = false;
      // This makes the first refresh due after `firstRefreshMs`.
      this.#refreshedAtMs = performance.now() - refreshMs + firstRefreshMs;
      return first;
    });
  }

  /** The processes that were alive at the last check. */
  knownPids(): readonly number[] {
    return [...this.#known.keys()];
  }

  /** The pids of the node's processes that have ended, and that nobody has reaped yet. */
  async zombies(): Promise<readonly number[]> {
    if (this.#zombies.length === 0) return [];

    const table = await this.options.os.processes(this.#zombies.map(({ pid }) => pid));
    this.#zombies = this.#zombies.filter(({ pid, startTime }) => table.factsOf(pid)?.startTime === startTime);
    return this.#zombies.map(({ pid }) => pid);
  }

  /** Returns the state of the node. Scans all processes only if the known ones cannot show it, or a refresh is due. */
  observe(): Promise<NodeObservation> {
    return this.#exclusively(async () => {
      this.#hasUnknownListener = false;
      if (this.#known.size > 0) this.#update(await this.options.os.processes(this.knownPids()));
      const observation = this.#observation();
      if (observation.state !== "running") return this.#isListComplete ? observation : this.#search();

      this.#isListComplete = false;
      if (performance.now() - this.#refreshedAtMs < refreshMs) return observation;
      this.#refreshedAtMs = performance.now();
      return this.#search();
    });
  }

  /**
   * Scans until nothing changes, because a process may fork and exit during a scan.
   * One scan is enough if it finds a running process.
   */
  search(): Promise<NodeObservation> {
    return this.#exclusively(() => this.#search());
  }

  async #search(): Promise<NodeObservation> {
    let previousSummary: string | null = null;
    for (let scans = 1; ; scans += 1) {
      const table = await this.options.os.processes();
      const { processes, hasMissed } = takeCensus(table, this.options.mark.run);
      const summary = this.#add(processes).map(summaryOf).join();
      this.#update(table);

      const observation = this.#observation();
      if (observation.state === "running") return observation;
      const isLast = scans === maxScans || (!hasMissed && summary === previousSummary);
      if (isLast && !(await this.#addListeners())) {
        this.#isListComplete = !this.#hasUnknownListener;
        return this.#observation();
      }
      previousSummary = summary;
    }
  }

  /**
   * Sends a signal to processes, in their order. To kill, put the oldest first, so that no supervisor sees a child die.
   */
  signal(signal: NodeJS.Signals, processes: readonly ProcessFacts[]): void {
    this.#isListComplete = false;
    for (const process of processes) sendSignal(process, signal);
  }

  /** Refreshes the known processes from a table, and forgets those that have ended. */
  #update(table: ProcessTable): void {
    for (const last of this.#known.values()) {
      const current = table.factsOf(last.pid);
      if (current?.startTime === last.startTime && current.state !== "exited") this.#known.set(last.pid, current);
      else {
        this.#known.delete(last.pid);
        const isZombie = current?.startTime === last.startTime;
        if (isZombie) this.#zombies.push(current);
        this.#endedCpuMs += isZombie ? current.cpuTimeMs : last.cpuTimeMs;
      }
    }
  }

  /**
   * Finds the node's processes in a list of all, and begins to track the new ones. Returns all that it has found, also
   * those that have exited and are still listed.
   */
  #add(processes: readonly MarkedProcess[]): readonly ProcessFacts[] {
    const { mark, onUnmarked } = this.options;
    const isKnown = (facts: ProcessFacts): boolean => this.#known.get(facts.pid)?.startTime === facts.startTime;
    const ours = withDescendants(
      processes.filter(({ pid }) => pid !== process.pid),
      (candidate) => isKnown(candidate) || (candidate.mark?.run === mark.run && candidate.mark.node === mark.node),
    );

    for (const facts of ours) {
      if (isKnown(facts) || facts.state === "exited") continue;
      this.#known.set(facts.pid, facts);
      if (facts.mark === null) onUnmarked(facts);
    }
    return ours;
  }

  /**
   * Begins to track unknown processes that listen on the node's ports. Such a process is no descendant of the node if,
   * for example, the node has asked a service manager to start it. Returns whether it found any.
   */
  async #addListeners(): Promise<boolean> {
    const { os, ports, onUnmarked } = this.options;
    const unknownSockets = (await os.listeners(ports)).filter(
      (socket) => !this.knownPids().some((pid) => socket.isHeldBy(pid)),
    );
    this.#hasUnknownListener = unknownSockets.length > 0;
    if (!this.#hasUnknownListener) return false;

    const table = await os.processes();
    const found: ProcessFacts[] = [];
    for (const pid of table.pids()) {
      const facts = table.factsOf(pid);
      if (facts === null || pid === process.pid || Number(facts.startTime) < this.#firstStartTime) continue;
      if (unknownSockets.some((socket) => socket.isHeldBy(pid))) found.push(facts);
    }

    for (const facts of found) {
      this.#known.set(facts.pid, facts);
      onUnmarked(facts);
    }
    this.#hasUnknownListener = found.length === 0;
    return found.length > 0;
  }

  #observation(): NodeObservation {
    const living = [...this.#known.values()].toSorted(
      (a, b) => Number(a.startTime) - Number(b.startTime) || a.pid - b.pid,
    );
    const isRunning = this.#hasUnknownListener || living.some(({ state }) => state === "running");
    const stateIfNotRunning = living.length === 0 ? "exited" : "paused";
    const sum = (valueOf: (facts: ProcessFacts) => number): number =>
      living.reduce((total, facts) => total + valueOf(facts), 0);
    return {
      state: isRunning ? "running" : stateIfNotRunning,
      living,
      cpuTimeMs: this.#endedCpuMs + sum(({ cpuTimeMs }) => cpuTimeMs),
      residentBytes: sum(({ residentBytes }) => residentBytes),
    };
  }
}
