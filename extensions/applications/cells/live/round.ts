// Gives each of some cells a fresh id, and then makes one wait for all of them.
//
//   id ─► hit ─► control ─► id ─► hit ─► control ─► … ─► the wait ─► the checker judges each id
//
// A control is an id without a hit. When it has got through, the application works again, and the next
// cell may begin. cell-queue.ts orders the cells, and lets several share a control if the way is slow.
import { isOfVariant, isSameStep, isWebhook, keyOfCell } from "../cell.js";
import type { Attempt, PlacedCell } from "../matrix/attempts.js";
import { durationMsOf, goalsOf, type UsualWay } from "../matrix/ways.js";
import type { IdVerdicts } from "../../effects/checker.js";
import type { Bench } from "./bench.js";
import { beginsWithKill, CellQueue, type Pace } from "./cell-queue.js";
import type { FollowedId } from "./followed-ids.js";
import type { Hits } from "./hits.js";

/** A cell whose id has been sent. */
export interface SentCell extends PlacedCell {
  readonly followed: FollowedId;
  /** The ids without a hit that this one's may have harmed: its controls, and the load beside it. */
  readonly bystanders: FollowedId[];
  hasBlocked: boolean;
  /** Whether its id was overrun (followed-ids.ts) in its own round. The hits of later rounds come after it has been judged. */
  isOverrun: boolean;
}

export interface RoundOptions {
  readonly bench: Bench;
  readonly hits: Hits;
  readonly ways: readonly UsualWay[];
  readonly pace: Pace;
}

export interface RoundResult {
  readonly sent: readonly SentCell[];
  /** The cells whose turn has not come. */
  readonly left: readonly PlacedCell[];
  /** Whether the application has stopped working for all ids. */
  readonly isBlocked: boolean;
}

/** A cell whose hit has not landed gets further ids: these many, or more if only some ids take its step. */
const tries = { usual: 2, max: 16 };
/** A cell gets at most so many ids in a round in the place of overrun ones. */
const maxReplacements = 2;
/** So many controls must fail before the application counts as blocked, since a hit may have lost a single one. */
const maxControls = 3;
const minPatienceMs = 1_500;
const idleKeyPauseMs = 200;
/** An id whose steps have paused for this long has left its node, or has ended its way. */
const quietMs = { beforeControl: 20, atEnd: 150, afterWebhook: 600 };
const loadBeside = { maxUnderWay: 8, forgetAfterMs: 3_000 };

/** An id that has got through may still be tidied up for this long. */
export const tidyUpMs = 1_000;

/** Whether an id has got through the application since its latest hit. */
export const hasArrived = (followed: FollowedId, ways: readonly UsualWay[]): boolean =>
  ways.some(
    (way) =>
      isOfVariant(way.variant, followed.id, followed.key) && goalsOf(way).some(({ step }) => followed.hasTaken(step)),
  );

export class Round {
  readonly #sent: SentCell[] = [];
  readonly #triesByCell = new Map<PlacedCell, number>();
  readonly #replacementsByCell = new Map<string, number>();
  /** The ids of the load beside the cells. */
  readonly #beside: FollowedId[] = [];
  readonly #wayMs: number;
  /** How long a cell with a control of its own has lately taken. */
  #cellMs: number;

  constructor(private readonly options: RoundOptions) {
    this.#wayMs = Math.max(...options.ways.map(durationMsOf));
    this.#cellMs = this.#wayMs + 200;
  }

  /** Sends the cells, and waits for their effects. Throws CellsStopped. */
  async perform(cells: readonly PlacedCell[]): Promise<RoundResult> {
    const { bench, pace } = this.options;
    const queue = new CellQueue(cells, pace, bench.nowMs());

    for (;;) {
      const batch = queue.take(bench.nowMs(), this.#cellMs);
      if (batch === null) {
        // A second hit may land long after its cell's turn.
        await this.#untilSecondHits();
        if (this.#replaceOverrun(queue)) continue;
        break;
      }
      if (batch.length === 0) {
        await bench.pause();
        continue;
      }

      const sent = await this.#sendBatch(batch);
      const missed = batch.filter((_, index) => sent[index]?.followed.hitTimesMs.length === 0);
      for (const placed of missed) if (this.#mayTryAgain(placed)) queue.putBack(placed);
      this.#replaceOverrun(queue);
      if (sent.some(({ hasBlocked }) => hasBlocked)) return { sent: this.#sent, left: queue.left, isBlocked: true };
    }

    // The load makes its resubmits only when it is asked for a fresh id.
    if (this.#sent.some(({ followed }) => followed.outcome !== "ok")) await bench.submitAndWait();
    await this.#untilNoKeyIsIdle();
    await bench.awaitEffects();
    return { sent: this.#sent, left: queue.left, isBlocked: false };
  }

  #usualStepOf({ cell, way }: PlacedCell) {
    const [hit] = cell.hits;
    return this.options.ways[way]?.steps.find(({ step }) => hit !== undefined && isSameStep(step, hit.step));
  }

  #mayTryAgain(placed: PlacedCell): boolean {
    const count = (this.#triesByCell.get(placed) ?? 0) + 1;
    this.#triesByCell.set(placed, count);

    const share = this.#usualStepOf(placed)?.share ?? 1;
    return count < Math.min(tries.max, tries.usual / share ** 2);
  }

  /** Gives another turn to each cell that has lost all its ids to the hits of others. Returns whether there was such a cell. */
  #replaceOverrun(queue: CellQueue): boolean {
    const overrun = this.#sent.filter(({ followed, isOverrun }) => followed.isOverrun && !isOverrun);
    for (const sent of overrun) sent.isOverrun = true;

    const leftCount = queue.left.length;
    for (const sent of overrun) {
      const key = keyOfCell(sent.cell);
      const count = this.#replacementsByCell.get(key) ?? 0;
      const intact = [...this.#sent.filter(({ isOverrun }) => !isOverrun), ...queue.left];
      if (count >= maxReplacements || intact.some(({ cell }) => keyOfCell(cell) === key)) continue;

      this.#replacementsByCell.set(key, count + 1);
      queue.putBehindKills({ ...sent });
    }
    return queue.left.length > leftCount;
  }

  async #sendBatch(batch: readonly PlacedCell[]): Promise<readonly SentCell[]> {
    const { bench } = this.options;
    const beganMs = bench.nowMs();
    const isUnderLoad = batch.some(({ cell }) => cell.under_load === true);
    const firstBeside = this.#beside.length;
    // A kill would strike the other ids of its batch, so those go one after the other.
    const isInTurn = batch.some(beginsWithKill);

    const sent: SentCell[] = [];
    for (const placed of batch) {
      if (isInTurn) await this.#untilAtRest([...this.#sent, ...sent]);
      if (isUnderLoad) await this.#addLoad();
      const followed = await bench.submit({ cell: placed.cell });
      const cell = { ...placed, followed, bystanders: [], hasBlocked: false, isOverrun: false };
      followed.isStruck = batch.length > 1 && !isInTurn;
      sent.push(cell);
      if (isUnderLoad) await this.#addLoad();
      if (isInTurn) await this.#untilFirstHit(cell);
    }

    if (!isInTurn) await Promise.all(sent.map((cell) => this.#untilFirstHit(cell)));
    const landed = sent.filter(({ followed }) => followed.hitTimesMs.length > 0);
    this.#sent.push(...landed);
    // An id that has gone its way without a hit is as good as a control.
    if (landed.length === 0 && sent.every(({ followed }) => hasArrived(followed, this.options.ways))) return sent;

    const followers = await this.#sendFollowers(landed);
    const { controls, isBlocked } = await this.#untilWorking();
    const blamed = landed.length > 0 ? landed : this.#sent.slice(-1);
    for (const cell of blamed) {
      cell.bystanders.push(...this.#beside.slice(firstBeside), ...followers, ...controls);
      cell.hasBlocked = isBlocked;
    }
    if (batch.length === 1 && !isInTurn)
      this.#cellMs += (Math.min(bench.nowMs() - beganMs, 3 * this.#cellMs) - this.#cellMs) / 4;
    return sent.map((cell) => ({ ...cell, hasBlocked: isBlocked }));
  }

  /** A kill would overrun the ids that are at work. A short wait for them is cheaper than the restarts that their replacements need. */
  async #untilAtRest(cells: readonly SentCell[]): Promise<void> {
    const { bench } = this.options;
    const isAtWork = ({ followed: { isOverrun, nodes, seenMs } }: SentCell): boolean =>
      !isOverrun && nodes.size > 0 && bench.nowMs() - seenMs < tidyUpMs;
    await bench.until(() => !cells.some(isAtWork), 2 * tidyUpMs + this.#wayMs);
  }

  /** Only a later id of the same key can overtake one that was hit. So under a promise of order, each key of these cells gets one. */
  async #sendFollowers(landed: readonly SentCell[]): Promise<readonly FollowedId[]> {
    const { bench } = this.options;
    const keys = new Set(bench.promise?.ordered === true ? landed.map(({ followed }) => followed.key) : []);
    return Promise.all([...keys].map((key) => bench.submitAndWait({ variant: { values: [key] } })));
  }

  /**
   * An application that promises at most once may drop each id that comes while it recovers, and only new ids can show that it
   * works again. So these go on for up to the bound. Returns them.
   */
  async #untilNoKeyIsIdle(): Promise<readonly FollowedId[]> {
    const { bench } = this.options;
    if (!bench.mayDropIds) return [];

    const sent: FollowedId[] = [];
    const works = async (): Promise<boolean> => !(await bench.backlog()).hasIdleKey;
    const giveUpMs = bench.nowMs() + bench.boundMs;
    while (!(await bench.until(works, idleKeyPauseMs, idleKeyPauseMs)) && bench.nowMs() < giveUpMs)
      sent.push(await bench.submitAndWait());
    return sent;
  }

  /** Sends a few ids in quick succession, unless too many are under way. */
  async #addLoad(): Promise<void> {
    const { bench, ways } = this.options;
    const underWay = this.#beside.filter(
      (followed) => bench.nowMs() - followed.submittedMs < loadBeside.forgetAfterMs && !hasArrived(followed, ways),
    );
    const count = Math.max(1, (loadBeside.maxUnderWay - underWay.length) / 2);
    this.#beside.push(...(await Promise.all(Array.from({ length: count }, () => bench.submit()))));
  }

  async #untilFirstHit(sent: SentCell): Promise<void> {
    const { bench, ways } = this.options;
    const { followed } = sent;
    const lastStep = ways[sent.way]?.steps.findLast(({ share }) => share === 1)?.step;

    const hasLanded = (): boolean => followed.hitTimesMs.length > 0;
    const isQuietFor = (ms: number): boolean => bench.nowMs() - followed.seenMs >= ms;
    const hasPassed = (): boolean => lastStep !== undefined && followed.hasTaken(lastStep) && isQuietFor(quietMs.atEnd);
    const isRefused = (): boolean => followed.outcome === "fail";
    await bench.until(() => hasLanded() || hasPassed() || isRefused(), 2 * minPatienceMs + 4 * this.#wayMs);

    if (hasLanded()) await bench.until(() => isQuietFor(quietMs.beforeControl) && followed.outcome !== undefined, 300);
    else followed.armed = undefined;

    // The hit of a webhook lands before its deliveries. A kill for the next cell would roll their handlers back, and so hide a race.
    const [hit] = sent.cell.hits;
    if (!hasLanded() || hit === undefined || !isWebhook(hit.step) || hit.how === "webhook-late") return;

    const isHandled = (): boolean =>
      followed.hasTaken(hit.step) && followed.openWebhooks === 0 && isQuietFor(quietMs.afterWebhook);
    await bench.until(isHandled, bench.boundMs);
  }

  /** Sends controls until one gets through. If none does, the wait for the effects decides whether the application is blocked. */
  async #untilWorking(): Promise<{ controls: readonly FollowedId[]; isBlocked: boolean }> {
    const { bench, hits, ways } = this.options;
    const controls: FollowedId[] = [];
    const works = (): boolean => controls.some((control) => hasArrived(control, ways));
    const giveUpMs = bench.nowMs() + bench.boundMs;

    for (let acceptedCount = 0; acceptedCount < maxControls && bench.nowMs() < giveUpMs;) {
      const control = await bench.submitAndWait();
      controls.push(control);
      if (control.outcome === "ok") acceptedCount += 1;

      const patienceMs = control.outcome === "ok" ? acceptedCount * (minPatienceMs + 2 * this.#wayMs) : 200;
      if (await bench.until(works, patienceMs)) return { controls, isBlocked: false };

      // A control may have taken a way that the sample has not shown.
      const hasEffect = control.outcome === "ok" && !(await bench.missingIds()).has(control.id);
      if (hasEffect) return { controls, isBlocked: false };
    }

    await bench.until(() => works() || hits.isCalm, Infinity);
    if (!works()) controls.push(...(await this.#untilNoKeyIsIdle()));

    const isOver = new AbortController();
    await Promise.all([
      bench.awaitEffects(isOver.signal).finally(() => isOver.abort()),
      bench.until(() => works() || isOver.signal.aborted, Infinity).then(() => isOver.abort()),
    ]);

    const missing = await bench.missingIds();
    return {
      controls,
      isBlocked: !works() && controls.every(({ id, outcome }) => outcome !== "ok" || missing.has(id)),
    };
  }

  /** Waits until each second hit has landed or is overdue, and until all that the hits have begun is over. */
  async #untilSecondHits(): Promise<void> {
    const { bench, hits } = this.options;
    const isOpen = ({ cell, followed: { hitTimesMs }, secondAfterMs = bench.boundMs / 2 }: SentCell): boolean => {
      const dueMs = (hitTimesMs[0] ?? 0) + Math.min(bench.boundMs, 1.5 * secondAfterMs + 2 * minPatienceMs);
      return hitTimesMs.length < cell.hits.length && bench.nowMs() < dueMs;
    };

    await bench.until(() => !this.#sent.some(isOpen), Infinity, 50);
    for (const { followed } of this.#sent) followed.armed = undefined;
    await bench.until(() => hits.isCalm, Infinity, 50);
  }
}

/** What the checker's verdicts make of a cell's id. Empty if a hit has not landed, or if nobody can tell what it has done. */
export function attemptOf(sent: SentCell, verdicts: IdVerdicts): readonly Attempt[] {
  const { cell, way, followed, bystanders, hasBlocked } = sent;
  const own = verdicts.get(String(followed.id));
  if (followed.hitTimesMs.length < cell.hits.length || own === "undecided") return [];

  // An id that was never accepted owes no effect. That is a fair outcome only if the hit has broken the submit itself.
  const [hit] = cell.hits;
  const hasHitIntake =
    hit !== undefined && !isWebhook(hit.step) && followed.stepsAfter(0)[0]?.step.caller === hit.step.caller;
  if (own === undefined && followed.outcome !== "ok" && !hasHitIntake) return [];

  const harmed = bystanders.flatMap(({ id }) => {
    const verdict = verdicts.get(String(id));
    return verdict === undefined || verdict === "undecided" ? [] : { id, symptom: verdict.symptom };
  });
  const [firstHarmed] = harmed;
  if (sent.isOverrun && own === undefined && firstHarmed === undefined) return [];

  const isOfOthers = firstHarmed !== undefined && (own === undefined || hasBlocked);
  const ownIds = own === undefined ? [] : [followed.id];

  return [
    {
      cell,
      way,
      secondAfterMs: sent.secondAfterMs,
      id: followed.id,
      symptom: isOfOthers ? { ...firstHarmed.symptom, of_later_ids: true } : own?.symptom,
      failedIds: isOfOthers ? harmed.map(({ id }) => id) : ownIds,
      isStruck: followed.isStruck || isOfOthers,
      hasBlocked,
      submitCount: followed.submitCount,
      before: followed.stepsAfter(0),
      after: followed.stepsAfter(1),
      afterSecond: followed.stepsAfter(2),
    },
  ];
}
