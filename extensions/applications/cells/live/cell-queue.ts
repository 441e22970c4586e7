// Decides in which order the cells of a round get their ids, and which of them share a control (round.ts).
//
//   kills ─► holds ─► broken connections ─► long refusals ─► errors ─► refusals for good
//
// Each sort of hit may harm or repair the recoveries of the later sorts, but hardly those of the earlier ones. And the
// leases of the killed workers run out while the other cells go on. The cells with two hits are many, and may not all get their turn. So
// they follow with their kills last, which cost the most. Repeats end a round, because nothing must disturb them.
// The hits of a webhook begin it, because they are few, cost little, and are what each provider does.
import { isKill, isOfWebhook, outsideServer, type Cell, type Hit } from "../cell.js";
import type { PlacedCell } from "../matrix/attempts.js";

export interface Pace {
  /** Only repeats begin after this time. */
  readonly untilMs: number;
  /** The cells hurry if they would not be sent by this time. */
  readonly targetMs: number;
}

const sorts = ["kill", "hold", "connection", "long refusal", "error", "refusal for good"] as const;

/** So many cells share a control at most. */
const maxWidths = { ofKills: 3, ofOthers: 5 };
/** Harmless hits share their controls if a cell would otherwise take longer than this. */
const quickCellMs = 300;
/** The kills get at most this share of a round's time, if other cells wait. */
const shareOfKills = 0.6;
/** A recovery that comes this late may take up several ids at once, and one hit may end it for them all. So their cells lie apart. */
const lateRecovery = { afterMs: 500, apartMs: 1_500 };

function sortOf({ step, how }: Hit): (typeof sorts)[number] {
  if (isKill(how)) return "kill";
  if (how === "held") return "hold";
  if (how === "refused-long" || how === "webhook-late") return "long refusal";
  if (how === "refused-for-good") return "refusal for good";
  return step.server !== outsideServer && (how === "request-lost" || how === "answer-lost") ? "connection" : "error";
}

const rankOf = ({ hits }: Cell): number => Math.min(...hits.map((hit) => sorts.indexOf(sortOf(hit))));
const hasKill = ({ cell }: PlacedCell): boolean => rankOf(cell) === 0;

/** The cells of one part of a round come before those of the next. */
function partOf(placed: PlacedCell): number {
  // A blockage would void the cells before it.
  if (placed.mayBlock === true) return -2;
  if (placed.isRepeat === true) return 3;
  if (placed.cell.hits.length === 1) return placed.cell.hits.some(({ how }) => isOfWebhook(how)) ? -1 : 0;
  return hasKill(placed) ? 2 : 1;
}

/** Among the second hits, the harmless ones come first, because several can go at once. */
function placeOf(placed: PlacedCell): number {
  const rank = rankOf(placed.cell);
  return partOf(placed) * sorts.length + (partOf(placed) === 1 ? sorts.length - 1 - rank : rank);
}

export const beginsWithKill = ({ cell: { hits } }: PlacedCell): boolean =>
  hits.slice(0, 1).some(({ how }) => isKill(how));

export class CellQueue {
  readonly #waiting: PlacedCell[];
  readonly #postponed: PlacedCell[] = [];
  /** The cells whose first ids have shown nothing. Each goes alone, because a backlog may change the way. */
  readonly #retried = new Set<PlacedCell>();
  readonly #killsEndMs: number;
  /** For each caller, when the latest cell began that is to break a late recovery there. */
  readonly #lateHitsMs = new Map<string, number>();

  constructor(
    cells: readonly PlacedCell[],
    private readonly pace: Pace,
    nowMs: number,
  ) {
    this.#waiting = cells
      .map((placed) => ({ ...placed }))
      .toSorted((first, second) => placeOf(first) - placeOf(second));
    this.#killsEndMs = nowMs + (cells.every(beginsWithKill) ? 1 : shareOfKills) * (pace.untilMs - nowMs);
  }

  /** The cells that have not got an id. */
  get left(): readonly PlacedCell[] {
    return [...this.#postponed, ...this.#waiting];
  }

  putBack(placed: PlacedCell): void {
    this.#retried.add(placed);
    this.#waiting.unshift(placed);
  }

  /** Gives a cell another turn, after the kills that could overrun its id again (followed-ids.ts). */
  putBehindKills(placed: PlacedCell): void {
    this.#retried.add(placed);
    this.#waiting.splice(this.#waiting.findLastIndex(hasKill) + 1, 0, placed);
  }

  /**
   * The next cells that share a control. The list is empty if none may begin yet, and null if the round is over. `cellMs` is how long a cell with
   * a control of its own takes.
   */
  take(nowMs: number, cellMs: number): readonly PlacedCell[] | null {
    const isTooLate = (placed: PlacedCell): boolean =>
      placed.isRepeat !== true && nowMs >= (placeOf(placed) === 0 ? this.#killsEndMs : this.pace.untilMs);
    this.#postponed.push(...this.#waiting.filter(isTooLate));
    for (const placed of this.#postponed) this.#remove(placed);
    if (this.#waiting.length === 0) return null;

    const batch: PlacedCell[] = [];
    for (const placed of this.#waiting) {
      const [first = placed] = batch;
      const isAlike = placeOf(first) === placeOf(placed);
      const width = Math.min(this.#widthFor(first, nowMs, cellMs), this.#widthFor(placed, nowMs, cellMs));
      if (batch.length > 0 && (!isAlike || batch.length >= width)) break;
      if (this.#claimsRecovery(placed, nowMs)) batch.push(placed);
    }

    for (const placed of batch) this.#remove(placed);
    return batch;
  }

  #remove(placed: PlacedCell): void {
    const position = this.#waiting.indexOf(placed);
    if (position >= 0) this.#waiting.splice(position, 1);
  }

  #widthFor(placed: PlacedCell, nowMs: number, cellMs: number): number {
    const killsLater = hasKill(placed) && placed.cell.hits.length > 1;
    // Two copies of a webhook race only if two clients are free for them, and a further one may take seconds to start.
    const isRace = placed.cell.hits.some(({ how }) => how === "webhook-at-once");
    if (this.#retried.has(placed) || placed.mayBlock === true || killsLater || isRace) return 1;

    const isHarmless = rankOf(placed.cell) > sorts.indexOf("connection");
    const forSlowWay = isHarmless ? cellMs / quickCellMs : 1;
    const forTarget =
      placed.isRepeat === true ? 1 : (this.#waiting.length * cellMs) / Math.max(1, this.pace.targetMs - nowMs);
    return Math.min(
      Math.ceil(Math.max(forSlowWay, forTarget)),
      beginsWithKill(placed) ? maxWidths.ofKills : maxWidths.ofOthers,
    );
  }

  /** Whether the cell may begin now. If so, no other hit of a late recovery at that caller may for a while. */
  #claimsRecovery({ cell: { hits }, secondAfterMs = 0 }: PlacedCell, nowMs: number): boolean {
    const [first, second] = hits;
    if (first === undefined || second === undefined || secondAfterMs < lateRecovery.afterMs) return true;
    // A retry of the step that was hit belongs to one id.
    if (first.step.kind === second.step.kind && first.step.caller === second.step.caller) return true;

    const { caller } = second.step;
    if (nowMs - (this.#lateHitsMs.get(caller) ?? -Infinity) < lateRecovery.apartMs) return false;

    this.#lateHitsMs.set(caller, nowMs);
    return true;
  }
}
