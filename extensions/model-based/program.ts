// The random program of one writer. It works on one object at a time, and takes a new one when that is over.
//
//   the run       ── trial ─────────────────────────────│── checks ─────────────────│── trial ──
//   the program   a few operations at each change, and  │ audit, then a long series │
//                 only probes after a missing answer    │ that must all be answered │
//
// The long series brings the object into a new state, which the next trial's faults then meet.
import type { NodeName } from "../../cluster/index.js";
import { messageOf } from "../../common/index.js";
import { audit, type Gap } from "./audit.js";
import type { CalmPeriod } from "./calm-period.js";
import { drawProbe, drawRequest, drawWeights, type Weights } from "./draws.js";
import type { Pace } from "./pace.js";
import { TooManyStates } from "./possibilities.js";
import { isAnswered, TrackedObject, type ObjectSite } from "./tracked-object.js";
import { untilAnswered } from "./until-answered.js";

export interface ProgramSite extends ObjectSite {
  /** Returns a key that no object of the run has had. */
  readonly newKey: () => string;
  /** The servers that may get an operation during the faults. The list is empty while the load must rest. */
  readonly reachableNodes: () => readonly NodeName[];
  /** Whether the other nodes refuse all operations, so that a burst is best sent where the last answer came from. */
  readonly onlyLeaderServes: boolean;
  /** All writers of a model share one pace. */
  readonly pace: Pace;
}

/** The most operations of a burst, and of a series between two trials. */
export const maxOperations = { ofBurst: 8, ofSeries: 80 };
/** A series ends after this time, so that a slow system still gets its trials. */
const maxSeriesMs = 2_000;
/** An object remembers its past, so it is replaced at its first complete audit after this many operations. */
const maxOperationsOfObject = 5_000;
/**
 * An object with more unseen writes than this is replaced, so that a search can still try all ways in which they may land late
 * (possible-states.ts). After an incomplete audit it stays longer, because one of its replicas may be stuck.
 */
const maxUnseenWrites = { afterCompleteAudit: 2, otherwise: 4 };
/**
 * A busy writer (pace.ts) slows down when its object has had `limit` operations, so that a wrong answer is stored with all
 * that led to it. Beyond `forRenewal`, the next complete audit replaces the object.
 */
const operationsOfBusyObject = { limit: 1_500, forRenewal: 500 };
const chanceOfNewWeights = 0.25;
/** A burst goes through a node at which something has just changed with this chance, and otherwise through any. */
const chanceOfConcernedNode = 0.6;
/** An operation that has waited this long in vain is followed by a probe at once. A quicker error waits for the next burst. */
const longWaitMs = 500;

export interface AuditResult {
  /** Null if the audit was complete. */
  readonly gap: Gap | null;
  /** Whether the object has contradicted its model, or was given up. */
  readonly isOver: boolean;
}

function isTooOld({ journal, unseenWriteCount }: TrackedObject, wasAuditComplete: boolean): boolean {
  if (!wasAuditComplete) return unseenWriteCount > maxUnseenWrites.otherwise;
  return unseenWriteCount > maxUnseenWrites.afterCompleteAudit || journal.length > maxOperationsOfObject;
}

export class Program {
  #object: TrackedObject | null = null;
  #weights: Weights;
  /** How many operations the burst under way may still send. */
  #operationsLeft = 0;
  #isInDoubt = false;
  /** The node for the next operation of a burst. If there is none, or it is down, any node is drawn. */
  #node: NodeName | undefined;
  /** The burst that is under way. */
  #burst: Promise<unknown> | null = null;
  #takesBursts = true;
  /** The latest object that `keepUp` has sent operations to. */
  #busyObject: TrackedObject | null = null;

  constructor(readonly site: ProgramSite) {
    this.#weights = drawWeights(site.model, site.random);
  }

  disturb(): void {
    this.#object?.disturb();
  }

  /** Sends up to `maxCount` operations in the background, mostly through one of the `concerned` nodes. */
  burst(maxCount: number, concerned: readonly NodeName[] = []): void {
    if (!this.#takesBursts) return;
    const { random, onlyLeaderServes } = this.site;

    if (concerned.length > 0 && random.chance(chanceOfConcernedNode)) this.#node = random.pick(concerned);
    else if (!onlyLeaderServes) this.#node = undefined;

    this.#operationsLeft = Math.max(this.#operationsLeft, random.integer(1, maxCount));
    this.#burst ??= this.#guarded(() => this.#sendBurst()).finally(() => {
      this.#burst = null;
    });
  }

  /** Sends a further burst if answers are cheap. Returns the time until the next is due, or null if they are costly. */
  keepUp(): number | null {
    const { msPerOperation } = this.site.pace;
    if (msPerOperation === null) return null;

    const object = this.#object;
    if (object !== null && !this.#isInDoubt && object.journal.length < operationsOfBusyObject.limit) {
      this.#busyObject = object;
      this.burst(maxOperations.ofBurst);
    }
    return maxOperations.ofBurst * msPerOperation;
  }

  /** After the last audit of a run, no other can make up for a gap. */
  async audit(period: CalmPeriod, { isLast = false } = {}): Promise<AuditResult> {
    const object = this.#object;
    const result = await this.#auditObject(period, isLast);

    // An object may have been given up just because some node does not answer, which its successor then shows.
    const needsSuccessor = isLast && object?.isGivenUp === true && period.boundMs !== null;
    return needsSuccessor ? this.#auditObject(period, isLast) : result;
  }

  async #auditObject(period: CalmPeriod, isLast: boolean): Promise<AuditResult> {
    const { model, random, tally } = this.site;
    const gap = await this.#alone(async () => {
      const object = this.#currentObject();
      const found = await audit(object, period);
      if (found === null || !isLast || object.isOver) return found;

      const isExcused = found.ofReplica !== undefined && object.isExcused(found.ofReplica);
      if (!isExcused) object.noteExcuse(found.because);
      return found;
    });

    const isOld = this.#object !== null && isTooOld(this.#object, gap === null);
    const isOver = this.#object?.isOver === true;
    const isFull = gap === null && this.#isFull();
    if (isOld || isFull || isOver) {
      this.#object = null;
      this.#currentObject().settle();
    }
    if (random.chance(chanceOfNewWeights)) this.#weights = drawWeights(model, random);

    if (gap !== undefined) return { gap, isOver };
    return { gap: { because: tally.mistake ?? "too many states of an object were possible" }, isOver };
  }

  /** Sends a series of operations, each of which must be answered. */
  async sendSeries(period: CalmPeriod): Promise<void> {
    const { random } = this.site;

    await this.#alone(async () => {
      const object = this.#currentObject();
      const endMs = period.clock.nowMs() + maxSeriesMs;
      let node = random.pick(period.nodes);
      for (let left = random.integer(1, maxOperations.ofSeries); left > 0 && period.clock.nowMs() < endMs; left -= 1) {
        const request = drawRequest(object, this.#weights);
        const answer = request === null ? null : await untilAnswered(object, request, node, period);
        if (answer === null) return;

        node = period.nodes.find((name) => name === answer.node) ?? node;
      }
      this.#isInDoubt = false;
    });
  }

  #isFull(): boolean {
    const object = this.#object;
    return object === this.#busyObject && (object?.journal.length ?? 0) > operationsOfBusyObject.forRenewal;
  }

  /** An object that is over stays until the next audit, which tells of it. */
  #currentObject(): TrackedObject {
    this.#object ??= new TrackedObject(this.site.newKey(), this.site);
    return this.#object;
  }

  async #sendBurst(): Promise<void> {
    const { random, reachableNodes, nowNs } = this.site;
    const object = this.#currentObject();

    while (this.#takesBursts && this.#operationsLeft > 0 && !object.isOver) {
      const nodes = reachableNodes();
      if (nodes.length === 0) return;
      const node = nodes.find((name) => name === this.#node) ?? random.pick(nodes);
      this.#node = node;

      const probe = this.#isInDoubt ? drawProbe(object) : null;
      const request = probe ?? drawRequest(object, this.#weights);
      if (request === null) return;

      this.#operationsLeft -= 1;
      const entry = await object.perform(request, node);
      this.#isInDoubt = !isAnswered(entry);

      if (this.#isInDoubt) {
        // With a probe always under way, the object's next leader is asked as soon as it serves.
        const hasWaitedLong = nowNs() - entry.time_ns >= longWaitMs * 1e6;
        this.#operationsLeft = hasWaitedLong ? 1 : 0;
        this.#node = undefined;
      } else if (probe !== null) {
        // An object that answers again may have a new leader, whose first moments are its weakest.
        this.#operationsLeft = random.integer(1, maxOperations.ofBurst);
      }
    }
  }

  /** Ends the burst under way, and lets no other begin during `work`. */
  async #alone<Result>(work: () => Promise<Result>): Promise<Result | undefined> {
    this.#takesBursts = false;
    await this.#burst;

    const result = await this.#guarded(work);
    this.#takesBursts = true;
    return result;
  }

  /** Resolves to undefined if the work has thrown. A model with a mistake gets no further operation. */
  async #guarded<Result>(work: () => Promise<Result>): Promise<Result | undefined> {
    const { tally } = this.site;
    if (tally.mistake !== null) return undefined;

    try {
      return await work();
    } catch (error) {
      if (error instanceof TooManyStates) this.#object?.giveUp(error.message);
      else tally.mistake ??= messageOf(error);
      return undefined;
    }
  }
}
