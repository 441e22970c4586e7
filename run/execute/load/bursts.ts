// Decides when the clients of a trial with `load: "bursts"` send their operations.
//
// Most of a trial is waiting: for a time-out, an election or a start. A steady load spends its processor time there, and
// may still have no operation in flight in the few milliseconds that matter. So such a load rests, and sends a few
// operations to every node at each moment at which something changes:
//
//   fault         |------------ the leader is cut off ------------|
//   the system                            new leader                    serves again
//   bursts       ^^  ^          ^         ^                      ^^  ^  ^
//                before, at and after     at a change            before, at and after the heal
//
// A burst also comes after a long silence, so that whatever waits for an operation gets one. A fault that shows only
// under load, such as a crash at a write, gets several a second until it is confirmed. `burst-load.ts` chooses the
// operations of a burst, and each background reader adds a read. A node that a fault has stopped could only refuse
// them. It still gets some of the bursts, which would show it if the node answered after all.
//
// On an overloaded machine, a steady load would keep itself going: its operations time out, so the system
// never seems to serve, and the trial never ends. Such a trial therefore *sheds* its load, and sends only bursts until
// the machine has recovered. A bug may need the full load, so the history says which trials have shed much of it.
import type { Driver, NodeName } from "../../../cluster/index.js";
import type { FaultEvent, HistoryEvent } from "../../../history/index.js";
import { needsLoad, type BurstOf, type TrialLoad } from "../../../nemesis/index.js";

/** Steps that begin or end within this time share one burst. */
const minGapMs = 50;
/** The load is silent for this long after a change. A link without traffic for two seconds would count as unused. */
const firstSilenceMs = 1_500;
/** While nothing changes, the load is silent for this long. */
const maxSilenceMs = 3_000;
/** The moments before a step and after its confirmation need no burst if there was one within this time. */
const recentMs = 140;
/** A wait for operations gets its second burst after this time. */
const firstRetryMs = 150;
/** A fault may need many operations, such as the twentieth write. So it gets a burst at least this often. */
const maxUnconfirmedGapMs = 400;
/** A stopped node gets one in this many bursts, beginning with the first after its end. */
const burstsPerProbe = 4;
/** A heavy load has a burst this often, for `heavyForMs` from the start and the heal of each fault. */
const heavyEveryMs = 20;
const heavyForMs = 400;
/** One burst has only one or two writes, and they may go to the old leader. This time allows for about five bursts. */
const heavyAfterElectionMs = 80;
/** After the request of each fault, this many holds of threads get a burst. A burst for each would be a steady load. */
const burstsForHolds = 5;
/** A step waits at most this long for the first answer to the burst before it. */
const firstAnswerWithinMs = 15;
/** A trial that has shed its load for at most this share of its time still counts as having had it. */
const negligibleShedShare = 0.1;

/**
 * The pause before the next burst for something that has waited this long for an operation to succeed. Pauses grow, but
 * stay short beside `boundMs`, so that a system which recovers within its bound is also asked within it.
 */
export const pauseOfRetryMs = (waitedMs: number, boundMs = Infinity): number =>
  Math.max(firstRetryMs, Math.min(firstRetryMs + waitedMs / 3, boundMs / 10, firstSilenceMs));

export class Bursts {
  /** How many bursts have been due. A generator sends its part of one whenever this number has grown. */
  count = 0;
  /** How many bursts were for the background readers too. */
  countWithReads = 0;
  #areReadsDue = false;
  /** The load that the current trial asks for. Null before the first trial and after the final heal. */
  #loadOfTrial: TrialLoad | null = null;
  #load: TrialLoad = "steady";
  /** For how long the current trial has had its load, and for how long less than that, up to `untilNs`. */
  #times = { fullNs: 0, shedNs: 0, untilNs: 0 };
  #lastBurstNs = -Infinity;
  /** When a fault or a node last changed, or somebody asked for a burst. */
  #changedNs = -Infinity;
  /** Until this time, one burst follows the other. */
  #heavyUntilNs = -Infinity;
  #burstsLeftForHolds = 0;
  /** The faults that need operations until they are confirmed, with the times at which they were requested. */
  readonly #unconfirmed = new Map<number, number>();
  /** The nodes that a fault has stopped, each with the `count` at its end. */
  readonly #stopped = new Map<string, number>();
  /** The faults that are on, without those of the background. */
  readonly #openFaults = new Set<number>();
  readonly #listeners = new Set<() => void>();
  readonly #awaitingAnswer = new Set<() => void>();
  #timer: { readonly dueNs: number; readonly cancel: () => void } | null = null;

  constructor(
    private readonly clock: Pick<Driver, "now" | "at">,
    private readonly mustShedLoad: () => boolean = () => false,
  ) {}

  /** Whether the clients send nothing but bursts now. */
  get loadRests(): boolean {
    return this.#load !== "steady";
  }

  /**
   * Whether the current burst leaves out the node of a thread or an index. If all `servers` are down, none is left out,
   * so that each step of a fault meets some operation.
   */
  leavesOut(thread: number, servers: readonly NodeName[]): boolean {
    const countAtEnd = this.#stopped.get(servers[thread % servers.length] ?? "");
    if (countAtEnd === undefined || this.#openFaults.size === 0) return false;

    return (this.count - countAtEnd) % burstsPerProbe !== 1 && !servers.every((server) => this.#stopped.has(server));
  }

  /** A resting generator sets no timer. So its loop must ask it again whenever the listener is called. */
  onChange(listener: () => void): void {
    this.#listeners.add(listener);
  }

  /**
   * Sets the load from now on. It stays through the checks of its trial, until the next trial or the final heal. Null
   * stands for the steady load outside of trials, which is never shed.
   */
  changeTo(loadOfTrial: TrialLoad | null): void {
    this.#loadOfTrial = loadOfTrial;
    this.#times = { fullNs: 0, shedNs: 0, untilNs: this.clock.now() };
    this.#fitLoadToMachine();
  }

  /** Changes to bursts. The returned function restores the trial's load, unless the final heal has come meanwhile. */
  reduceLoad(): () => void {
    const loadOfTrial = this.#loadOfTrial;
    if (loadOfTrial !== "steady") return () => undefined;

    this.changeTo("bursts");
    return () => {
      if (this.#loadOfTrial !== null) this.changeTo(loadOfTrial);
    };
  }

  /** Whether the current trial has done without its load for more than a moment. */
  get hasShedMuch(): boolean {
    const { fullNs, shedNs } = this.#times;
    return shedNs > negligibleShedShare * (fullNs + shedNs);
  }

  #fitLoadToMachine(): void {
    const wanted = this.#loadOfTrial ?? "steady";
    const nowNs = this.clock.now();
    this.#times[this.#load === wanted ? "fullNs" : "shedNs"] += nowNs - this.#times.untilNs;
    this.#times.untilNs = nowNs;

    const load = this.#loadOfTrial === "steady" && this.mustShedLoad() ? "bursts" : wanted;
    if (load === this.#load) return;

    this.#load = load;
    this.#changedNs = nowNs;
    this.#fireAt(this.clock.now());
  }

  /** Asks for a burst, which comes at once unless there has just been one. A steady load has no bursts. */
  request(of: BurstOf = "all"): void {
    this.#areReadsDue ||= of === "all";
    this.#changedNs = this.clock.now();
    if (this.#load !== "steady") this.#fireAt(this.#lastBurstNs + minGapMs * 1e6);
  }

  /** Asks for one burst after the other for this long. */
  requestHeavy(forMs: number): void {
    this.#heavyUntilNs = Math.max(this.#heavyUntilNs, this.clock.now() + forMs * 1e6);
    this.request();
  }

  /** Asks for a burst at once, because a thread is being held, and other threads need work to overtake it. */
  requestDuringHold(): void {
    if (this.#load === "steady" || this.#burstsLeftForHolds === 0) return;
    this.#burstsLeftForHolds -= 1;
    this.#fireAt(this.clock.now());
  }

  /** Sends a burst and resolves at its first answer, so that the caller's next step meets operations that are half done. */
  async untilFirstAnswer(): Promise<void> {
    const isOfSameMoment = this.#openFaults.size > 0 && this.clock.now() < this.#lastBurstNs + recentMs * 1e6;
    if (this.#load === "steady" || isOfSameMoment) return;

    this.#areReadsDue = true;
    this.#fire();
    await new Promise<void>((resolve) => {
      this.#awaitingAnswer.add(resolve);
      this.clock.at(this.clock.now() + firstAnswerWithinMs * 1e6, resolve);
    });
  }

  /** Takes each event of the history. */
  see(event: HistoryEvent): void {
    // Even a resting load makes calls, so they are the moments at which shedding begins and ends.
    if (event.type === "invoke" && this.#loadOfTrial !== null) this.#fitLoadToMachine();
    else if (event.type === "ok") this.#seeAnswer();
    else if (event.type === "fault") this.#seeFault(event);
    else if (event.type === "node" && event.what === "leader-change") this.#seeNewLeader();
    else if (event.type === "node" && event.what === "exited" && event.expected)
      this.#stopped.set(event.node, this.count);
    else if (event.type === "node" && event.what === "started") this.#stopped.delete(event.node);
    else if (event.type === "phase" && event.phase === "heal") this.changeTo(null);
  }

  /** While a fault is on, the old leader may not know of the new one. Only keys that change now can show that later. */
  #seeNewLeader(): void {
    if (this.#openFaults.size > 0) this.requestHeavy(heavyAfterElectionMs);
    else this.request();
  }

  #seeAnswer(): void {
    if (this.#awaitingAnswer.size === 0) return;
    for (const resolve of this.#awaitingAnswer) resolve();
    this.#awaitingAnswer.clear();
  }

  #seeFault({ fault, stage, kind, spec }: FaultEvent): void {
    this.#changedNs = this.clock.now();
    if (stage === "requested" && spec.background !== true) this.#openFaults.add(fault);
    if (stage === "requested") this.#burstsLeftForHolds = burstsForHolds;
    if (stage === "heal-requested") this.#openFaults.delete(fault);
    if (this.#load === "heavy" && (stage === "requested" || stage === "heal-requested")) this.requestHeavy(heavyForMs);

    const beginsToWait = stage === "requested" && needsLoad(kind);
    if (beginsToWait) this.#unconfirmed.set(fault, this.clock.now());
    else this.#unconfirmed.delete(fault);

    const hasRested = this.clock.now() > this.#lastBurstNs + recentMs * 1e6;
    if (beginsToWait || (stage === "confirmed-on" && hasRested)) this.request();
  }

  /** Moves the next burst forward to this time. Even a burst that is due needs a timer, as the recorder may be writing. */
  #fireAt(dueNs: number): void {
    if (this.#timer !== null && this.#timer.dueNs <= dueNs) return;
    this.#timer?.cancel();
    this.#timer = { dueNs, cancel: this.clock.at(Math.max(dueNs, this.clock.now()), () => this.#fire()) };
  }

  get #silenceMs(): number {
    const nowNs = this.clock.now();
    if (nowNs < this.#heavyUntilNs) return heavyEveryMs;
    if (this.#unconfirmed.size > 0) {
      const waitedMs = (nowNs - Math.max(...this.#unconfirmed.values())) / 1e6;
      return Math.min(pauseOfRetryMs(waitedMs), maxUnconfirmedGapMs);
    }
    return nowNs < this.#changedNs + firstSilenceMs * 1e6 ? firstSilenceMs : maxSilenceMs;
  }

  #fire(): void {
    this.#timer?.cancel();
    this.#timer = null;

    if (this.#load !== "steady") {
      this.count += 1;
      if (this.#areReadsDue || this.clock.now() >= this.#lastBurstNs + firstSilenceMs * 1e6) this.countWithReads += 1;
      this.#areReadsDue = false;
      this.#lastBurstNs = this.clock.now();
      this.#fireAt(this.#lastBurstNs + 1e6 * this.#silenceMs);
    }
    for (const listener of this.#listeners) listener();
  }
}
