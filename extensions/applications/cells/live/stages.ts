// Decides which cells get their ids when, and records the matrix after each wait.
//
//   learn ─► the first depth ─► confirm ─► the recoveries ─► confirm ─► under load ─► confirm
//
// Each of these is a round (round.ts). A stage begins only if there is time to confirm what it may find, and it stops
// sending cells when only that time is left. If the waits are long, the first repeats share theirs with the recoveries.
import { interimNote, type Recording } from "../../../../run/index.js";
import { keyOfCell, type Cell } from "../cell.js";
import { matrixJudged, type CellResult, type Matrix } from "../events.js";
import { judgeCells, type JudgedCell, type PlacedCell } from "../matrix/attempts.js";
import { byUrgency, cellsUnderLoad, firstHitsOf, secondHitsOf } from "../matrix/cells-of-ways.js";
import { findsOf, repeatsOf } from "../matrix/finds.js";
import { ListedCells } from "../matrix/listed.js";
import type { UsualWay } from "../matrix/ways.js";
import { describeFind, describeMatrix } from "../story.js";
import { CellsStopped, type Bench } from "./bench.js";
import type { Pace } from "./cell-queue.js";
import type { Hits } from "./hits.js";
import { attemptOf, Round, type SentCell } from "./round.js";

export interface StagesOptions {
  readonly bench: Bench;
  readonly hits: Hits;
  readonly ways: readonly UsualWay[];
  readonly recording: Pick<Recording, "record" | "note">;
  /** When the cells should be over. */
  readonly endMs: number;
  /** How long a wait takes if an effect is missing. */
  readonly waitMs: number;
  /** Restarts the services of a blocked application. */
  readonly repair: () => Promise<void>;
}

/** The repeats of a few finds take about this long to send. */
const repeatsMs = 15_000;
/** The first depth hurries to be sent within the share `target` of the time, and gets `min` however long the waits are. */
const shareOfFirstDepth = { target: 0.3, min: 0.45 };
/** The second hits take about this long to send. */
const secondDepthMs = 40_000;
/** A later stage is not worth its wait if it has less time than this. */
const minStageMs = 8_000;
/** Repeats may show that a find had the wrong cell, which takes a further round. */
const maxRoundsOfRepeats = 3;

const paceUntil = (untilMs: number): Pace => ({ untilMs, targetMs: untilMs });

function resultOf({ cell, way, outcome, attempts, failures }: JudgedCell): CellResult {
  const symptom = outcome === "failed" ? failures[0]?.symptom : undefined;
  const failedIds = failures.flatMap((failure) => failure.failedIds);
  return { cell, way, outcome, ...(symptom && { symptom }), ids: attempts.map(({ id }) => id), failed_ids: failedIds };
}

export class Stages {
  /** All cells that are known, also those without an id. */
  readonly #cells: PlacedCell[] = [];
  readonly #sent: SentCell[] = [];
  #results: readonly JudgedCell[] = [];
  #listed: ListedCells | undefined;
  #waitMs: number;
  readonly #toldLines = new Set<string>();

  constructor(private readonly options: StagesOptions) {
    this.#waitMs = options.waitMs;
  }

  /** Tries the cells up to this depth, as far as the time allows, and with `around` only those near such steps. Throws CellsStopped. */
  async explore(depth: number, around?: readonly string[]): Promise<void> {
    const { bench, ways, endMs } = this.options;
    // Under a promise of order, the ids behind a refused one rightly wait for it.
    const suits = ({ cell }: PlacedCell): boolean =>
      bench.promise?.ordered !== true || cell.hits.every(({ how }) => how !== "refused-for-good");
    const singles = firstHitsOf(ways, around).filter(suits);
    const { urgent, later } = byUrgency(singles, ways);
    this.#cells.push(...(depth > 1 ? singles : urgent));

    const afterShare = (share: number): number => bench.nowMs() + share * (endMs - bench.nowMs());
    const untilMs = Math.max(afterShare(shareOfFirstDepth.min), this.#lastStartMs());
    const targetMs = depth > 1 ? afterShare(shareOfFirstDepth.target) : untilMs;
    const left = await this.#rounds(urgent, { untilMs, targetMs });
    // The cells around a step look for the cause of one failure, so they go no deeper once they have one.
    if (depth === 1 || (around !== undefined && this.#results.some(({ outcome }) => outcome === "failed"))) {
      await this.#confirm();
      return this.#stage(left);
    }

    const spareMs = this.#lastStartMs() - bench.nowMs() - repeatsMs;
    const mustShareWait = spareMs >= minStageMs && spareMs < this.#waitMs + secondDepthMs;
    if (!mustShareWait) await this.#confirm();
    await this.#stage([
      ...(mustShareWait ? repeatsOf(this.#results, ways) : []),
      ...left,
      ...secondHitsOf(this.#results, ways),
    ]);

    const missed = secondHitsOf(this.#results, ways).filter(({ cell }) => !this.#wasTested(cell));
    const holds = later.filter(({ cell }) => cell.hits.some(({ how }) => how === "held"));
    await this.#stage([
      ...missed,
      ...later.filter((placed) => !holds.includes(placed)),
      ...cellsUnderLoad(this.#results, ways),
    ]);
    await this.#stage(holds);
    this.#judge();
  }

  /** Tries these cells, and no others unless their steps are gone. Throws CellsStopped. */
  async repeat(cells: readonly Cell[]): Promise<void> {
    const listed = new ListedCells(cells, this.options.ways);
    this.#listed = listed;

    let next = listed.first();
    for (let count = 0; count === 0 || (count <= maxRoundsOfRepeats && next.length > 0); count += 1) {
      await this.#rounds(next, paceUntil(this.options.endMs));
      next = listed.next(this.#results);
    }
  }

  /** The latest time for a cell whose failure can still be confirmed. */
  #lastStartMs(): number {
    return this.options.endMs - 2 * this.#waitMs - repeatsMs;
  }

  #wasTested(cell: Cell): boolean {
    return this.#results.some(
      (result) => result.outcome !== "not-tested" && keyOfCell(result.cell) === keyOfCell(cell),
    );
  }

  /** Tries the cells and confirms their failures, if there is time for both. */
  async #stage(cells: readonly PlacedCell[]): Promise<void> {
    this.#cells.push(...cells);
    if (cells.length === 0 || this.#lastStartMs() - this.options.bench.nowMs() < minStageMs) return;

    const hasRepeats = cells.some(({ isRepeat }) => isRepeat);
    await this.#rounds(cells, paceUntil(this.#lastStartMs() - (hasRepeats ? repeatsMs : 0)));
    await this.#confirm();
  }

  /** A find without its repeats is worth little, so their first round takes place even after the end. */
  async #confirm(): Promise<void> {
    const { bench, ways, endMs } = this.options;
    for (let count = 0; count < maxRoundsOfRepeats; count += 1) {
      const repeats = repeatsOf(this.#results, ways);
      if (repeats.length === 0 || (count > 0 && bench.nowMs() + this.#waitMs > endMs)) return;
      await this.#rounds(repeats, paceUntil(endMs));
    }
  }

  /** Makes a round, and after each blockage another one. Returns the cells for which no time was left. */
  async #rounds(cells: readonly PlacedCell[], pace: Pace): Promise<readonly PlacedCell[]> {
    const { bench, hits, ways, repair } = this.options;
    this.#cells.push(...cells.map(({ cell, way }) => ({ cell, way })));
    const { sent, left, isBlocked } = await new Round({ bench, hits, ways, pace }).perform(cells);
    this.#waitMs = Math.max(this.options.waitMs, bench.lastWaitMs);

    // A blockage has also stopped the recoveries of the earlier cells, which therefore tell nothing.
    const verdicts = bench.verdicts();
    const isCutOff = (cell: SentCell): boolean =>
      isBlocked && !cell.hasBlocked && verdicts.has(String(cell.followed.id));
    this.#sent.push(...sent.filter((cell) => !isCutOff(cell)));
    this.#judge();
    hits.endRefusals();
    if (!isBlocked) return left;

    await repair();
    if (!sent.some(({ hasBlocked }) => hasBlocked)) throw new CellsStopped("the application has stopped working");

    // The other cells at that server are likely to block the application too, and each would cost a whole bound.
    const guilty = sent.flatMap(({ hasBlocked, cell }) => (hasBlocked ? cell : []));
    const isAlike = ({ cell }: PlacedCell): boolean => guilty.some((other) => sortOf(other) === sortOf(cell));
    const rest = [...sent.filter(isCutOff), ...left].filter((placed) => placed.isRepeat === true || !isAlike(placed));
    const hasTime = bench.nowMs() < (rest.some((placed) => placed.isRepeat) ? this.options.endMs : pace.untilMs);
    return rest.length > 0 && hasTime ? this.#rounds(rest, pace) : rest;
  }

  #judge(): void {
    const { bench, ways, recording } = this.options;
    const verdicts = bench.verdicts();
    this.#results = judgeCells(
      this.#cells,
      this.#sent.flatMap((sent) => attemptOf(sent, verdicts)),
    );

    const matrix: Matrix = {
      ways: ways.map(({ steps, variant, ids }) => ({
        steps: steps.map(({ step }) => step),
        ...(variant && { variant }),
        ids,
      })),
      results: this.#results.map(resultOf),
      finds: findsOf(this.#results, ways),
      ...(this.#listed && { listed: this.#listed.judge(this.#results) }),
    };
    recording.record(matrixJudged.of(matrix));
    if (this.#listed === undefined) this.#tell(matrix);
  }

  #tell(matrix: Matrix): void {
    const { recording } = this.options;
    for (const line of [describeMatrix(matrix), ...matrix.finds.map(describeFind)]) {
      if (!this.#toldLines.has(line)) recording.note(`${interimNote}${line}`);
      this.#toldLines.add(line);
    }
  }
}

/** Cells are of one sort if they break the same connection, or if they kill the same caller. */
function sortOf({ hits }: Cell): string {
  return hits
    .map(
      ({ step, how }) =>
        `${step.caller} ${how.startsWith("killed") ? "" : `${step.server} ${how.endsWith("-lost") || how}`}`,
    )
    .join();
}
