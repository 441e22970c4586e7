// Recognises the transitions of a system while it runs: elections, catch-ups, transfers of snapshots, starts and
// shutdowns. Steps of an exact sequence wait for them (`../executors/exact-sequence.ts`), and the history records them.
//
//   sign                              shows                      needs of the system
//   starts and exits of processes     starts, shutdowns          nothing
//   bytes on the links                catch-ups                  nothing
//   statuses                          elections, catch-ups       `leader`; `decidedIndex` is optional
//   statuses, lines of the logs       transfers of snapshots     `receivesSnapshot` or `snapshotLines`
//
// This file gathers the signs, and passes each to the part that understands it. The links and the logs are read often
// only while a node that is back may still be catching up.
import type { Links, NodeName, StatusSample, System } from "../../cluster/index.js";
import type { FaultEvent, HistoryEvent, TimeNs, Transition } from "../../history/index.js";
import { builtInKinds, faultOf } from "../faults/index.js";
import { CatchUps } from "./catch-ups.js";
import { Elections } from "./elections.js";
import { Sightings, type Layout, type Sighting } from "./sightings.js";
import { SnapshotTransfers } from "./snapshot-transfers.js";
import { StartsAndShutdowns } from "./starts-and-shutdowns.js";

export interface TransitionWatchOptions extends Layout {
  readonly system: Pick<System, "timing" | "electsLeaders" | "snapshotLines">;
  readonly nodes: readonly NodeName[];
  readonly links: Pick<Links, "observe"> | undefined;
  /** Returns the lines that the node has logged since the last call. */
  readonly newLinesOf?: ((node: NodeName) => readonly string[]) | undefined;
  /** Whether a function of the workload may change the data. */
  readonly mayWrite: (name: string) => boolean;
  /** Whether the trial with this number needs to know of a transition at once. Default: each does. */
  readonly isAwaitedIn?: (trial: number) => boolean;
  /** The clock of the history. */
  readonly nowNs: () => TimeNs;
  readonly delay: (ms: number, signal: AbortSignal) => Promise<void>;
  readonly record: (transition: Transition) => void;
}

/** The time between two looks at the links and the logs. */
const lookEveryMs = { urgent: 20, normal: 100, unawaited: 250 };
/** A catch-up may rest for about an election timeout, for example until the next heartbeat. These are the bounds. */
const quietMs = { min: 500, max: 2_000 };

/** A confirmed outage, with the number of the writes that were acknowledged before it. */
interface Outage {
  readonly writesBefore: number;
}

export class TransitionWatch {
  readonly #sightings = new Sightings();
  readonly #elections: Elections;
  readonly #processes = new StartsAndShutdowns(this.#sightings);
  readonly #catchUps: CatchUps;
  readonly #transfers: SnapshotTransfers;
  #writeCount = 0;
  /** False during a trial that only counts its transitions. A few looks a second are enough for that. */
  isAwaited = true;
  /** The pauses and partitions that are on, by the index of the fault. */
  readonly #outages = new Map<number, Outage>();
  readonly #exited = new Map<NodeName, Outage>();

  constructor(private readonly options: TransitionWatchOptions) {
    const { timing, electsLeaders, snapshotLines } = options.system;
    const quietNs = 1e6 * Math.min(quietMs.max, Math.max(quietMs.min, timing.electionTimeoutMs));

    this.#elections = new Elections(this.#sightings, options, electsLeaders === true);
    this.#catchUps = new CatchUps(this.#sightings, options, quietNs);
    this.#transfers = new SnapshotTransfers(this.#sightings, options, {
      patterns: snapshotLines,
      returned: () => this.#catchUps.returned,
      onUnderWay: (node, timeNs) => this.#catchUps.seeSnapshot(node, timeNs),
      quietNs,
    });
  }

  /** All transitions that have begun, in their order. Those that are not proven may turn out to be none. */
  get sightings(): readonly Readonly<Sighting>[] {
    return this.#sightings.all;
  }

  /** Whether a node is starting or catching up. The statuses are then worth asking for more often. */
  get isUrgent(): boolean {
    return this.#processes.isAnyStarting || this.#catchUps.returned.length > 0 || this.#transfers.isAnyUnderWay;
  }

  /** Looks at the links and the logs until the signal aborts. Then records what is still under way. */
  async run(signal: AbortSignal): Promise<void> {
    const { nowNs, delay, record } = this.options;
    while (!signal.aborted) {
      this.#readLogs();
      if (this.#catchUps.returned.length > 0) await this.#readLinks();
      this.#transfers.tick(nowNs());
      this.#catchUps.tick(nowNs());
      for (const transition of this.#sightings.takeEnded()) record(transition);
      const awaitedMs = this.isUrgent ? lookEveryMs.urgent : lookEveryMs.normal;
      await delay(this.isAwaited ? awaitedMs : lookEveryMs.unawaited, signal);
    }

    for (const sighting of this.#sightings.all) this.#sightings.end(sighting, false);
    for (const transition of this.#sightings.takeEnded()) record(transition);
  }

  seeStatus({ node, status, time_ns: timeNs }: Pick<StatusSample, "node" | "status" | "time_ns">): void {
    // An answer may have been under way when its node exited.
    if (this.#exited.has(node)) return;

    this.#elections.seeStatus(node, status, timeNs);
    this.#processes.seeStatus(node, status, timeNs);
    if (status === null) return;
    this.#catchUps.seeStatus(node, status, timeNs);
    this.#transfers.seeStatus(node, status, timeNs);
  }

  /** Takes each event of the history. */
  see(event: HistoryEvent): void {
    if (event.type === "ok" && this.options.mayWrite(event.function)) this.#writeCount += 1;
    if (event.type === "fault") this.#seeFault(event);
    if (event.type === "runner" && event.what === "trial-begin")
      this.isAwaited = this.options.isAwaitedIn?.(event.detail.trial) ?? true;
    if (event.type !== "node") return;

    const node = event.node as NodeName;
    if (event.what === "exited") this.#seeExit(node, event.detail.signal, event.time);
    if (event.what === "started") this.#seeStart(node, event.time);
  }

  #seeExit(node: NodeName, signal: string | null, timeNs: TimeNs): void {
    this.#readLogs();
    this.#exited.set(node, { writesBefore: this.#writeCount });
    this.#elections.seeExit(node);
    this.#processes.seeExit(node, signal, timeNs);
    this.#seeHalt(node, timeNs, true);
  }

  #seeStart(node: NodeName, timeNs: TimeNs): void {
    const missedWrites = this.#writesSince(this.#exited.get(node));
    this.#exited.delete(node);
    this.#processes.seeStart(node, timeNs);
    this.#catchUps.seeReturn(node, { from: this.options.nodes, missedWrites, wasPaused: false }, timeNs);
  }

  /** A node that has exited or is paused can neither catch up nor be a source. */
  #seeHalt(node: NodeName, timeNs: TimeNs, hasExited: boolean): void {
    const { nodes } = this.options;
    this.#transfers.seeHalt(node, timeNs, hasExited);
    for (const other of nodes) this.#catchUps.seeLeave(other, other === node ? nodes : [node], timeNs);
  }

  #seeFault(event: FaultEvent): void {
    const { kind, stage, fault, time } = event;
    const { nodes } = this.options;
    const targetNodes = nodes.filter((node) => event.targets.includes(node));
    const definition = builtInKinds().get(kind);

    if (stage === "requested" && definition?.sendsStopSignal?.(faultOf(event)) === true)
      for (const node of targetNodes) this.#processes.seeStopSignal(node, time);

    const outage = definition?.outage;
    if (outage === undefined) return;
    const lostBy = (node: NodeName): readonly NodeName[] =>
      targetNodes.includes(node) ? nodes : nodes.filter((from) => event.targets.includes(`${from}>${node}`));
    const absentNodes = nodes.filter((node) => lostBy(node).length > 0);

    if (stage === "requested") {
      for (const node of targetNodes) this.#seeHalt(node, time, false);
      for (const node of absentNodes) this.#catchUps.seeLeave(node, lostBy(node), time);
    } else if (stage === "confirmed-on") {
      this.#outages.set(fault, { writesBefore: this.#writeCount });
    } else if (stage === "heal-requested") {
      const missedWrites = this.#writesSince(this.#outages.get(fault));
      this.#outages.delete(fault);
      for (const node of absentNodes.filter((absent) => !this.#exited.has(absent)))
        this.#catchUps.seeReturn(node, { from: lostBy(node), missedWrites, wasPaused: outage === "pause" }, time);
      // The heal comes next, and releases the bytes that were held back. So the links are read at once.
      void this.#readLinks();
    }
  }

  /** Without a confirmed outage, no write is known to have been missed. */
  #writesSince(outage: Outage | undefined): number {
    return outage === undefined ? 0 : this.#writeCount - outage.writesBefore;
  }

  #readLogs(): void {
    const { nodes, newLinesOf, nowNs } = this.options;
    if (newLinesOf === undefined) return;
    for (const node of nodes) this.#transfers.seeLines(node, newLinesOf(node), nowNs());
  }

  /** A reading that fails shows nothing, and the next one makes up for it. */
  async #readLinks(): Promise<void> {
    const beganNs = this.options.nowNs();
    const reading = await this.options.links?.observe().catch(() => undefined);
    if (reading !== undefined) this.#catchUps.seeLinks(reading, beganNs);
  }
}
