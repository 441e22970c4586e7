// `Recording` is the object to which all parts of a run report. It writes their events into the history, and keeps the
// reason why the run ends early. A failure of the machine, such as a full disk, ends the run in an orderly way, and
// does not count as a crash of Minos.
//
// A run can end early in three ways:
//   cutLoad  ends the load, and leaves the faults on
//   cut      ends the faults, and also the load unless the cause is a violation
//   decide   ends both, and skips the heal and the final reads, because a node's mistake has settled the verdict
import { setMaxListeners } from "node:events";
import { messageOf } from "../../common/index.js";
import { SinkError, type Recorder, type TimeNs } from "../../history/index.js";
import { ClientFailed, ExpectedExits, spoilsRun, steadyUnixMs } from "../../cluster/index.js";
import type { Cluster, ClusterEvent } from "../../cluster/index.js";
import type { FaultRecord } from "../../nemesis/index.js";
import { isDiskFull } from "../disk-full.js";
import type { CutShort } from "../run-record.js";
import { BootEnds } from "./boot-ends.js";
import { recordOfClusterEvent } from "./cluster-records.js";

/** For this long after its end, a fault may still be the cause of an exit. */
const afterFaultMs = 5_000;

export class Recording {
  /** Aborts to end the faults. After a violation, the clients go on until the system has settled. */
  readonly stop = new AbortController();
  /** Aborts to end the load at once. */
  readonly stopLoad = new AbortController();
  /** Aborts when a node's mistake has decided the verdict, so that the run needs neither a heal nor final reads. */
  readonly decided = new AbortController();
  #recorder: Recorder | null = null;
  #exits: ExpectedExits | null = null;
  #cutShort: CutShort | null = null;
  /** What showed that the disk of the run's folder is full, or null. */
  diskFull: string | null = null;
  /**
   * The assertions and the refused connections of the boot. Each of them is reported only once, so these reports
   * must not be dropped. They wait here until the history begins.
   */
  readonly #reportsOfBoot: ClusterEvent[] = [];
  readonly bootEnds = new BootEnds();
  #hasBegun = false;

  constructor(readonly note: (text: string) => void) {
    // All faults may wait on this signal at once, so Node's warning about many listeners is turned off.
    setMaxListeners(0, this.stop.signal);
  }

  /** Why the run is incomplete. Null if it has finished, or if a violation has ended it. */
  get brokenOff(): CutShort | null {
    return this.endedByViolation ? null : this.#cutShort;
  }

  get endedByViolation(): boolean {
    return this.#cutShort?.cause === "violation";
  }

  /** Whether what happens now is recorded. */
  get isOn(): boolean {
    return this.#recorder !== null;
  }

  /** The time on the history's clock. It is 0 while nothing is recorded. */
  nowNs(): TimeNs {
    return this.#recorder?.receiveTime().timeNs ?? 0;
  }

  begin(recorder: Recorder): void {
    this.#recorder = recorder;
    this.#hasBegun = true;
    for (const crash of this.bootEnds.crashes) this.record(recordOfClusterEvent(crash));
    // `splice(0)` empties the list, and returns what it held.
    for (const event of this.#reportsOfBoot.splice(0)) this.see(event);
  }

  /** Calls `listener` with each later event of the history. Call this after `begin`. */
  subscribe(listener: Parameters<Recorder["subscribe"]>[0]): void {
    this.#recorder?.subscribe(listener);
  }

  end(): void {
    this.#recorder = null;
  }

  /** Closes the history file. Later events stay in memory only. */
  closeFile(recorder: Recorder): void {
    try {
      recorder.close();
    } catch (error) {
      this.cutByError(error);
    }
  }

  /** Adds an event to the history. Does nothing before `begin` and after `end`. An error ends the run. */
  record(record: Parameters<Recorder["record"]>[0]): void {
    try {
      this.#recorder?.record(record);
    } catch (error) {
      this.cutByError(error);
    }
  }

  /** Records a stage of a fault, and tells the user at once of each node that has not come back from it. */
  recordFault(event: FaultRecord): void {
    this.record(event);
    const isOver = event.stage === "void" || event.stage === "confirmed-off" || event.stage === "unconfirmed";
    this.#exits?.faultTimes.see(event.fault, !isOver, steadyUnixMs());
    if (event.stage !== "unconfirmed") return;

    for (const [node, { not_ready: reason }] of Object.entries(event.evidence.nodes ?? {}))
      if (reason !== undefined)
        this.note(`${node} is still not ready after fault ${event.fault} (${event.kind}): ${reason}`);
  }

  /**
   * Records the cluster's events. When a node exits, the cluster must judge why, so it is also told what only the run
   * knows: whether a fault was on, and whether the run's disk is full (`isFullNow`).
   */
  follow(cluster: Pick<Cluster, "exits" | "onEvent">, isFullNow: () => boolean): void {
    const exits = cluster.exits ?? new ExpectedExits();
    this.#exits = exits;
    exits.addEvidence(() => {
      if (this.isOn && isFullNow()) this.diskFull ??= "a node ended while the run's disk had no room";
      const fullDisk = this.diskFull !== null && { fullDisk: "the run's disk had no room" };
      // A node may react only after a fault, as when it wakes from a pause.
      const msSinceFault = this.#msSinceFault();
      return { isDuringFault: msSinceFault < afterFaultMs, msSinceFault, ...fullDisk };
    });

    cluster.onEvent((event) => {
      // A cluster with its own `exits` has already judged whether an exit was expected.
      const judgedEvents = exits === cluster.exits ? [event] : exits.judge(event);
      for (const judged of judgedEvents) this.see(judged);
    });
  }

  /** Records an event of the cluster, tells the user of trouble, and ends the run if the event is fatal. */
  see(event: ClusterEvent): void {
    if (event.type === "output") return this.note(event.line);
    const isReportedOnce = event.type === "assertion" || event.type === "declared";
    if (isReportedOnce && !this.isOn) this.#reportsOfBoot.push(event);
    if (!this.#hasBegun) this.bootEnds.see(event);
    this.record(recordOfClusterEvent(event));

    if (event.type === "proxy-died") this.cut({ reason: `the proxy died: ${event.detail}`, cause: "infrastructure" });
    if (event.type === "error" && event.endsRun === true)
      this.cut({ reason: event.detail, cause: event.cause ?? "infrastructure" });
    if (!this.isOn) return;

    if (event.type === "error" && event.endsRun !== true) this.note(`cluster: ${event.detail}`);
    if (event.type === "exited" && !event.expected)
      this.note(`${event.node} exited by itself (${event.signal ?? `code ${event.code}`})`);

    if ("unknown" in event && event.unknown !== undefined && spoilsRun(event.unknown)) {
      // The machine may have ended this node. After a violation the run would go on to its final reads, and blame the node
      // for its absence. So the violation is dropped as the reason for the end, and this failure takes its place.
      if (this.endedByViolation) this.#cutShort = null;
      this.cut({ reason: `${event.node} has ended, and ${event.unknown.why}`, cause: "infrastructure" });
    }

    if (event.type === "exited" && event.endsRun === true) this.decide(`${event.node} has ended`);
    if (event.type === "protocol-error" && event.endsRun === true) this.decide(`${event.node} broke the protocol`);
  }

  /** The time since the end of the last fault: 0 during one, and Infinity before the first. */
  #msSinceFault(): number {
    const { others = [], endNs = 0 } = this.#recorder?.history ?? {};
    const faultEvents = others.filter((event) => event.type === "fault");
    const lastEventByFault = new Map(faultEvents.map((event) => [event.fault, event]));

    const agesMs = [...lastEventByFault.values()].map(({ stage, time }) => {
      if (stage === "void") return Infinity;
      return stage === "confirmed-off" || stage === "unconfirmed" ? (endNs - time) / 1e6 : 0;
    });
    return Math.min(...agesMs);
  }

  /** Ends the run at once, because a node's mistake has decided its verdict. */
  decide(reason: string): void {
    this.decided.abort();
    this.cut({ reason, cause: "violation" });
    this.stopLoad.abort();
  }

  /** Ends a run that a violation has stopped, without its remaining waits. The checkers then require no recovery. */
  abandon(reason: string): void {
    this.#cutShort = { reason, cause: "interrupted" };
    this.decide(reason);
  }

  /** Ends the run because of an error of the machine, of a client, or of Minos' own files. */
  cutByError(error: unknown): void {
    const reason = messageOf(error);
    // After a failed write, the history file may end in the middle of a line, so nothing more is recorded.
    if (error instanceof SinkError) this.end();
    if (isDiskFull(error)) this.diskFull ??= reason;
    this.cut({ reason, cause: error instanceof ClientFailed ? "client" : "infrastructure" });
  }

  /** Ends the run early. Keeps the first reason. */
  cut(cut: CutShort): void {
    if (this.#cutShort === null) {
      this.#cutShort = cut;
      this.note(`the run ends early: ${cut.reason}`);
    }
    this.stop.abort();
    if (cut.cause !== "violation") this.stopLoad.abort();
  }

  /** Ends only the load. Faults continue until `cut`. */
  cutLoad(cut: CutShort): void {
    this.#cutShort ??= cut;
    this.stopLoad.abort();
  }
}
