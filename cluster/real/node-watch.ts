// Gathers evidence about a real node while it runs, so that cluster/crashes.ts can judge its exit. By the time of the
// exit the evidence may be gone: a full disk may have room again, and a supervisor may have replaced a process.
//
// A `NodeWatch` follows the node's log and assertions, checks its disks and the machine's memory, and tracks its processes
// (node-processes.ts). Their exit statuses (exits/) reveal the crashes that the node's supervisor would hide.
// If a node is designed to exit and be restarted from outside, the watch restarts it.
import { basename, join } from "node:path";
import type { ClusterEvent } from "../cluster.js";
import type { Evidence } from "../crashes.js";
import type { FaultTimes } from "../fault-times.js";
import type { NodeName } from "../names.js";
import { MaskedLog, originalLogOf } from "./masked-logs.js";
import type { System } from "../system.js";
import { LoggedAssertions } from "./logged-assertions.js";
import { assertionsFileIn, followAssertions, type AssertionFollower } from "./assertion-file.js";
import { lacksRoom } from "./disk-room.js";
import type { ExitFeed } from "./exits/exit-feed.js";
import { UnseenWaits } from "./exits/unseen-waits.js";
import { LogFollower, poll } from "./log-follower.js";
import { logFile, LogTimes, logTimesFile, steadyUnixMs } from "./log-times.js";
import { lacksMemory } from "./memory-room.js";
import { NetworkLeftovers } from "./network-leftovers.js";
import { NodeProcesses } from "./node-processes.js";
import type { RealNode } from "./real-node.js";

/** The delay before Minos restarts a node that is designed to be restarted from outside. */
const restartAfterMs = 500;
/** The interval between two checks of the disks, the memory and the known servers. */
const disksEveryMs = 250;
/** A lack of memory explains an end that is reported within this time. The end itself frees memory again. */
const shortageCountsForMs = 5_000;
/**
 * The first interval between two searches for servers. A search is costly, and most servers start early, so the
 * interval doubles after each search.
 */
const firstSearchMs = 200;
/** While no server is known, the interval does not grow beyond this. */
const maxSearchMs = 2_000;
/** Leftovers of the network that still count this long after a start may be what keeps the node from serving. */
const leftoversReportedAfterMs = 1_000;
/** The kernel's times of forks are rounded, and differ from the clock of Minos by less than this. */
const clockErrorMs = 1_000;

export interface NodeWatchOptions {
  readonly node: NodeName;
  /** `<run>/nodes/<n>`. */
  readonly directory: string;
  readonly crashPatterns: readonly RegExp[];
  readonly assertionPatterns?: System["assertionPatterns"];
  readonly exitFeed: ExitFeed;
  readonly faultTimes: FaultTimes;
  /** Returns the node itself, which does not exist yet when the watch is created. */
  readonly member: () => RealNode;
  /** Starts the node again after it has exited by design. */
  readonly restart: () => Promise<void>;
  /** Returns the memory that all nodes of the cluster use together. */
  readonly bytesOfNodes: () => number;
  readonly emit: (event: ClusterEvent) => void;
}

export class NodeWatch {
  readonly log: LogFollower;
  readonly #maskedLog: MaskedLog;
  readonly #stopCopying: () => void;
  readonly assertions: AssertionFollower;
  readonly #loggedAssertions: LoggedAssertions;
  readonly networkLeftovers = new NetworkLeftovers();
  /** The ports on which the node's processes have been seen to listen since its last start. */
  readonly ports = new Set<number>();
  #processes: NodeProcesses = this.#newProcesses();
  /** Whether the node has ever listened on a port. Undefined until a search could look at its processes. */
  #hasListened: boolean | undefined;
  /** The message about the first disk that was seen full. */
  #fullDisk: string | undefined;
  /** When the machine was last seen to be short of memory. */
  #lackedMemoryAtMs = -Infinity;
  /** Null for root, to whom the kernel tells the wait of each process. */
  readonly #unseenWaits = process.getuid?.() === 0 ? null : new UnseenWaits();
  #stopPolling = (): void => undefined;
  #stopFollowingExits = (): void => undefined;
  /** A time before the start of the node's current or next life. */
  #lastExitMs = -Infinity;
  /** Whether the kernel of another machine runs the node. */
  #isRemote = false;
  /** The times of the next check of the disks and of the next search for servers, and the interval of searches. */
  #due = { disksMs: 0, searchMs: 0, searchEveryMs: firstSearchMs };
  /** When to report the leftovers of the network. Infinity once that is done for the present life. */
  #reportLeftoversAtMs = Infinity;
  /** The timer of a pending restart, and the restart that is in progress. */
  #timer: NodeJS.Timeout | undefined;
  #restarting = Promise.resolve();

  constructor(private readonly options: NodeWatchOptions) {
    const { node, directory, crashPatterns, emit } = options;
    this.assertions = followAssertions(node, assertionsFileIn(directory), emit);
    this.#maskedLog = new MaskedLog(join(directory, logFile), (detail) => emit({ type: "notice", detail }));
    this.#stopCopying = poll(() => void this.#maskedLog.copy());
    this.log = new LogFollower(
      join(directory, logFile),
      crashPatterns,
      (finding) => emit({ ...finding, node }),
      (detail) => emit({ type: "error", detail }),
      new LogTimes(join(directory, logTimesFile), (detail) => emit({ type: "notice", detail: `${node}: ${detail}` })),
      {
        seesExits: () => this.#whyExitsUnseen() === undefined,
        askIfAllEnded: () => (this.#isRemote ? options.member().hasNoProcess?.() : undefined),
        haveAllEnded: () => {
          this.#updateProcesses();
          return this.#processes.haveAllEnded;
        },
      },
    );
    this.#loggedAssertions = new LoggedAssertions(node, options.assertionPatterns, emit);
    this.log.lineListeners.add((line) => this.#loggedAssertions.see(line, steadyUnixMs()));
  }

  /** The memory that the node's processes use now. */
  residentBytes(): number {
    return this.#processes.residentBytes();
  }

  /** What the watch knows that may explain an exit of the node now. */
  evidence(): Evidence {
    this.#checkDisks();
    return {
      fullDisk: this.#fullDisk,
      lackedMemory: steadyUnixMs() - this.#lackedMemoryAtMs < shortageCountsForMs,
      hasListened: this.#hasListened,
      recentLog: this.log.recent,
      networkLeftovers: this.networkLeftovers.excuse,
    };
  }

  /** Call this with each event of the node, after it was judged. A start begins the polling, and an exit ends it. */
  see(event: ClusterEvent): void {
    if (event.type !== "started" && event.type !== "exited") return;

    // Read the assertions now, for two reasons. The next start may empty their file. And if a fault has given the node
    // a reason to fail, such as an injected disk error, that reason counts only until the next start.
    this.assertions.read(event.type === "exited");
    this.#maskedLog.copy();
    this.#stopPolling();
    this.#processes = this.#newProcesses();
    this.#stopFollowingExits();
    if (event.type === "exited") this.#lastExitMs = steadyUnixMs() - clockErrorMs;

    if (event.type === "started") {
      this.#due = { disksMs: 0, searchMs: 0, searchEveryMs: firstSearchMs };
      this.ports.clear();
      this.#loggedAssertions.beginLife();
      this.#reportLeftoversAtMs = steadyUnixMs() + leftoversReportedAfterMs;
      this.#stopPolling = poll(() => this.#poll());
      this.#followExits(event.pid);
    } else if (event.restarts === true) this.#timer = setTimeout(() => this.#restart(), restartAfterMs).unref();
  }

  /** Call this whenever the node is seen to be ready. The first call in each life marks the end of its start. */
  noteReady(): void {
    this.#processes.noteReady();
  }

  /** Call this at the end of a run. Reports the last crashes, and whether any may have gone unseen. */
  async reportCrashes(): Promise<void> {
    await this.log.catchUp();
    this.log.reportPanics();

    const why = this.#whyExitsUnseen();
    if (why !== undefined) this.options.emit({ type: "exits-unseen", node: this.options.node, why });
  }

  /** Call this before a fault starts the node, so that it is not started twice. A restart that has begun goes on. */
  cancelRestart(): void {
    clearTimeout(this.#timer);
  }

  async close(): Promise<void> {
    this.cancelRestart();
    await this.#restarting;
    this.#stopFollowingExits();
    this.#stopPolling();
  }

  #followExits(pid: number | null): void {
    const { exitFeed, faultTimes, member } = this.options;
    this.#isRemote = member().isRemote === true;
    if (this.#isRemote || pid === null) return;

    this.#stopFollowingExits = exitFeed.tree.follow(pid, this.#lastExitMs, ({ processorWaitMs, ...failure }) => {
      const heldUpMs = faultTimes.heldUpMs(failure.startedMs, failure.endedMs) + processorWaitMs;
      const maxUnseenWaitMs = this.#unseenWaits?.maxSince(failure.startedMs) ?? 0;
      this.log.takeEnd({ ...this.#processes.endOf(failure), heldUpMs, maxUnseenWaitMs });
    });
  }

  #whyExitsUnseen(): string | undefined {
    return this.#isRemote
      ? "the containers run outside of the machine that Minos sees"
      : this.options.exitFeed.whyUnseen;
  }

  /** Reads the rest of the log, and closes the files. Call this when the node has ended for good. */
  async closeFiles(): Promise<void> {
    this.#stopCopying();
    this.#maskedLog.close();
    await this.log.stop().finally(this.assertions.close);
  }

  #restart(): void {
    const { node, restart, emit } = this.options;
    const reportFailure = (error: unknown) =>
      emit({ type: "notice", detail: `${node} was not started again: ${String(error)}` });
    this.#restarting = restart().catch(reportFailure);
  }

  #poll(): void {
    this.#unseenWaits?.sample();
    const nowMs = steadyUnixMs();
    const due = this.#due;
    if (nowMs >= due.disksMs) {
      due.disksMs = nowMs + disksEveryMs;
      this.#checkDisks();
      if (!this.#isRemote && lacksMemory(this.options.bytesOfNodes)) this.#lackedMemoryAtMs = nowMs;
      this.#updateProcesses();
    }

    if (nowMs < due.searchMs || process.platform !== "linux") return;
    due.searchMs = nowMs + due.searchEveryMs;
    due.searchEveryMs = Math.min(2 * due.searchEveryMs, this.#processes.hasServer ? Infinity : maxSearchMs);
    // A search fails if a process ends in the middle of it. That is ignored, because the next search will succeed.
    this.#findServers().catch(() => undefined);
  }

  #checkDisks(): void {
    const { node, member, emit } = this.options;
    if (this.#fullDisk !== undefined) return;

    const fullPath = [...member().diskPaths(), originalLogOf(this.log.path)].find(lacksRoom);
    if (fullPath === undefined) return;

    this.#fullDisk = `the disk of ${node} had no room for more bytes or files (${fullPath})`;
    emit({ type: "notice", detail: this.#fullDisk, cause: "disk-full" });
  }

  async #findServers(): Promise<void> {
    // The node may start again during the search, whose result then belongs to the earlier life.
    const processes = this.#processes;
    const pids = await this.options.member().pids("search");
    this.#updateProcesses();
    processes.search(pids);
    if (processes.hasListened !== undefined) this.#hasListened ||= processes.hasListened;
    if (processes !== this.#processes) return;

    for (const port of processes.ownPorts) this.ports.add(port);
    this.networkLeftovers.seeListening([...processes.ownPorts, ...processes.possiblePorts]);
    this.#reportLeftovers();
  }

  /** A node may wait for its port instead of exiting. The notice keeps a checker from blaming it for being late. */
  #reportLeftovers(): void {
    if (steadyUnixMs() < this.#reportLeftoversAtMs) return;
    this.#reportLeftoversAtMs = Infinity;

    const { node, emit } = this.options;
    const { excuse } = this.networkLeftovers;
    if (excuse !== undefined) emit({ type: "notice", detail: `for ${node}, ${excuse}`, cause: "state-not-reset" });
  }

  #updateProcesses(): void {
    // If a server has ended, search again at once, to find its replacement.
    if (this.#processes.update()) this.#due = { ...this.#due, searchMs: 0, searchEveryMs: firstSearchMs };
  }

  #newProcesses(): NodeProcesses {
    return new NodeProcesses({
      onEnded: (end) => {
        if (this.#whyExitsUnseen() !== undefined) this.log.takeEnd(end);
      },
      onReplaced: (program) => {
        const { node, emit } = this.options;
        if (!this.log.isEndRequested) emit({ type: "server-replaced", node, server: basename(program) });
      },
    });
  }
}
