// Judges the cells that a plan lists, such as regressions.
//
// A fix may reword or remove the step of a cell. Its flaw could then sit at any other step of that caller, so all of these
// stand in for it. They may also meet a flaw that is not fixed yet, and that one is left to its own cell.
import { isSameStep, keyOfCell, keyOfStep, type Cell, type Hit, type WayStep } from "../cell.js";
import type { ListedResult } from "../events.js";
import type { JudgedCell, PlacedCell } from "./attempts.js";
import { firstHitsOf, likeHit, secondHitsOf } from "./cells-of-ways.js";
import { groupFailures } from "./group.js";
import type { UsualWay } from "./ways.js";

const idsOfListedCell = 3;

/** The position of a way that has the cell's first step, or -1. */
function wayOf({ hits: [hit], variant }: Cell, ways: readonly UsualWay[]): number {
  const hasStep = ({ steps }: UsualWay): boolean => steps.some(({ step }) => hit && isSameStep(step, hit.step));
  const ofVariant = ways.findIndex((way) => hasStep(way) && JSON.stringify(way.variant) === JSON.stringify(variant));
  return ofVariant >= 0 ? ofVariant : ways.findIndex(hasStep);
}

/** What stands in for a first hit: each step of its caller, broken alike, and once for all the ways that have it. */
function standInsFor(hit: Hit, { under_load: isUnderLoad }: Cell, ways: readonly UsualWay[]): readonly PlacedCell[] {
  const byHits = Map.groupBy(likeHit(firstHitsOf(ways), hit), ({ cell }) => keyOfCell({ hits: cell.hits }));
  const firsts = [...byHits.values()].flatMap((alike) => alike.slice(0, 1));
  return firsts.map(({ way, cell }) => ({
    way,
    cell: { ...cell, ...(isUnderLoad && { under_load: true }) },
    isRepeat: true,
  }));
}

export class ListedCells {
  /** The stand-ins of each cell whose hits cannot land. */
  readonly #standIns = new Map<Cell, readonly PlacedCell[]>();

  /** The cells with two hits whose stand-ins have yet to break the recoveries. */
  readonly #lackingSeconds = new Set<Cell>();

  /** The stand-ins that have got a second round, because their hits had not landed. */
  readonly #triedAgain = new Set<PlacedCell>();

  constructor(
    private readonly cells: readonly Cell[],
    private readonly ways: readonly UsualWay[],
  ) {}

  /** The cells of the first round, each as often as it needs an id. */
  first(): readonly PlacedCell[] {
    const gone = this.cells.filter((cell) => wayOf(cell, this.ways) < 0);
    const present = this.cells.filter((cell) => !gone.includes(cell));
    const withIds = present.flatMap((cell) =>
      Array.from({ length: idsOfListedCell }, () => ({ cell, way: wayOf(cell, this.ways), isRepeat: true as const })),
    );
    return [...withIds, ...this.#widen(gone)];
  }

  /**
   * The cells of a further round. A cell whose hits have not landed is widened. A cell with some failures gets
   * more ids, because those may have had another cause.
   */
  next(results: readonly JudgedCell[]): readonly PlacedCell[] {
    const missed = this.cells.filter(
      (cell) => !this.#standIns.has(cell) && resultOf(cell, results)?.outcome === "not-tested",
    );
    const unsure = results.filter(
      ({ attempts, failures }) =>
        failures.length > 0 && attempts.length < (failures.length === attempts.length ? 2 : 2 * idsOfListedCell),
    );
    const lacking = ({ attempts, failures }: JudgedCell): number =>
      failures.length === attempts.length ? 1 : 2 * idsOfListedCell - attempts.length;
    const again = this.cells
      .flatMap((cell) => this.#lackingStandIns(cell, results))
      .filter((placed) => !this.#triedAgain.has(placed));
    for (const placed of again) this.#triedAgain.add(placed);

    return [
      ...again,
      ...this.#secondHits(results),
      ...this.#widen(missed),
      ...unsure.flatMap((result) =>
        Array.from({ length: lacking(result) }, () => ({ ...result, isRepeat: true as const })),
      ),
    ];
  }

  /** The second hits on the recoveries that the stand-ins have shown. */
  #secondHits(results: readonly JudgedCell[]): readonly PlacedCell[] {
    const cells = [...this.#lackingSeconds];
    this.#lackingSeconds.clear();

    return cells.flatMap((cell) => {
      const firsts = this.#standIns.get(cell) ?? [];
      const ofFirsts = firsts.flatMap((placed) => resultOf(placed.cell, results) ?? []);
      const alike = cell.hits.slice(1).flatMap((hit) => likeHit(secondHitsOf(ofFirsts, this.ways), hit));
      const seconds = alike.map((placed) => ({ ...placed, isRepeat: true as const }));

      this.#standIns.set(cell, [...firsts, ...seconds]);
      return seconds;
    });
  }

  #widen(cells: readonly Cell[]): readonly PlacedCell[] {
    for (const cell of cells) {
      this.#standIns.set(
        cell,
        cell.hits.slice(0, 1).flatMap((hit) => standInsFor(hit, cell, this.ways)),
      );
      if (cell.hits.length > 1) this.#lackingSeconds.add(cell);
    }

    const all = cells.flatMap((cell) => this.#standIns.get(cell) ?? []);
    return [...new Map(all.map((placed) => [keyOfCell(placed.cell), placed])).values()];
  }

  /**
   * The stand-ins without which the cell cannot pass, because its flaw may sit at any of them. Its own step, each step that all ids
   * take, and the recovery each need one landed hit, as far as they exist.
   */
  #lackingStandIns(listed: Cell, results: readonly JudgedCell[]): readonly PlacedCell[] {
    const isAt = ({ hits: [hit] }: Cell, step: WayStep): boolean => hit !== undefined && isSameStep(hit.step, step);
    const isNeeded = ({ cell, way }: PlacedCell): boolean =>
      cell.hits.length > 1 ||
      this.ways[way]?.steps.some(({ step, share }) => isAt(cell, step) && (share === 1 || isAt(listed, step))) === true;
    const placeOf = ({ cell: { hits } }: PlacedCell): string =>
      hits.length > 1 ? "the recovery" : hits.map(({ step }) => keyOfStep(step)).join();
    const isTested = ({ cell }: PlacedCell): boolean => (resultOf(cell, results)?.attempts.length ?? 0) > 0;

    const needed = this.#standIns.get(listed)?.filter(isNeeded) ?? [];
    return [...Map.groupBy(needed, placeOf).values()].filter((alike) => !alike.some(isTested)).flat();
  }

  judge(results: readonly JudgedCell[]): readonly ListedResult[] {
    const intact = new Set(this.cells.filter((cell) => !this.#standIns.has(cell)).map(keyOfCell));
    const ofOtherCells = groupFailures(results, this.ways)
      .filter((group) => group.some(({ cell }) => intact.has(keyOfCell(cell))))
      .flat();

    return this.cells.map((cell) => {
      const standIns = this.#standIns.get(cell);
      const own = (standIns?.map((placed) => placed.cell) ?? [cell]).flatMap((tried) => resultOf(tried, results) ?? []);
      const counted = own.filter((result) => standIns === undefined || !ofOtherCells.includes(result));
      // A flaw that has become a race is still a flaw, so two failures are enough however many ids have passed.
      const failed = counted.filter(({ outcome, failures }) => outcome === "failed" || failures.length >= 2);
      const landed = counted.flatMap(({ attempts }) => attempts).length;
      const isFullyTested = landed > 0 && this.#lackingStandIns(cell, results).length === 0;
      const outcomeWithoutFailure = isFullyTested ? "passed" : "not-tested";

      return {
        cell,
        outcome: failed.length > 0 ? "failed" : outcomeWithoutFailure,
        landed,
        failures: failed.flatMap(({ failures }) => failures).length,
        ...(failed[0] && { symptom: failed[0].failures[0]?.symptom }),
        ...(standIns !== undefined && { is_widened: true }),
      };
    });
  }
}

const resultOf = (cell: Cell, results: readonly JudgedCell[]): JudgedCell | undefined =>
  results.find((result) => keyOfCell(result.cell) === keyOfCell(cell));
