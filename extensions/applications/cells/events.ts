// What a history records of the cells (cell.ts): each hit that has landed, and the whole matrix after each wait.
import { numberIn } from "../../../checker/index.js";
import {
  defineEvent,
  isBoolean,
  isInteger,
  isString,
  isTrue,
  listOf,
  object,
  oneOf,
  optional,
  type HistoryEvent,
} from "../../../history/index.js";
import { breakages, keyOfCell, type Cell, type Hit, type Variant, type WayStep } from "./cell.js";

/** The steps that some healthy ids have taken, in their order. */
export type LearnedWay = {
  readonly steps: readonly WayStep[];
  /** Absent if there is only one way, or if nothing in a submit tells which way it will take. */
  readonly variant?: Variant | undefined;
  readonly ids: readonly number[];
};

/** What the checker of effects has found wrong after a hit. */
export type Symptom = {
  /** The class of the violation, such as "lost effect". */
  readonly class: string;
  readonly route?: string | undefined;
  /** Set if the effect is the one that the client lists, in a run that judges calls too. */
  readonly is_listed?: true | undefined;
  /** Set if the ids after the one that was hit have suffered. */
  readonly of_later_ids?: true | undefined;
  /** Set if the checker only suspects the violation, as when nobody has stated a bound. */
  readonly is_suspect?: true | undefined;
};

/** A cell is `not-tested` if its hits have not landed, or if Minos could not tell what became of its ids. */
export const cellOutcomes = ["passed", "failed", "not-tested"] as const;
export type CellOutcome = (typeof cellOutcomes)[number];

export type CellResult = {
  readonly cell: Cell;
  /** The position of the cell's way in `ways`. */
  readonly way: number;
  readonly outcome: CellOutcome;
  readonly symptom?: Symptom | undefined;
  /** The ids on which all hits have landed. */
  readonly ids: readonly number[];
  /** The ids that show the symptom. With `of_later_ids`, these are not among `ids`. */
  readonly failed_ids: readonly number[];
};

/** Failed cells with one cause. */
export type CellFind = {
  /** Names the symptom and the window, and is the `site` of the find's violation. */
  readonly site: string;
  readonly symptom: Symptom;
  /** The steps that the failed cells break or lie between, in the order of the way. The flaw is at one of them. */
  readonly window: readonly WayStep[];
  /** The cheapest of its cells, which has been repeated. */
  readonly cell: Cell;
  readonly cells: readonly Cell[];
  /** How many fresh ids have repeated `cell`, and how many of them have failed alike. */
  readonly repeats: number;
  readonly failures: number;
  readonly is_confirmed: boolean;
  /** The ids that show the find, with those of `cell` first. */
  readonly ids: readonly number[];
  /** The experiment in one sentence, without its counts. */
  readonly story: string;
};

/** What has become of a cell that the plan lists. */
export type ListedResult = {
  readonly cell: Cell;
  readonly outcome: CellOutcome;
  /** How many ids were hit, and how many of them have failed. */
  readonly landed: number;
  readonly failures: number;
  readonly symptom?: Symptom | undefined;
  /** Set if the cell's step is gone, so that all steps of its caller were broken in its place. */
  readonly is_widened?: true | undefined;
};

export type Matrix = {
  readonly ways: readonly LearnedWay[];
  /** All cells that are known so far, also those for which no time was left. */
  readonly results: readonly CellResult[];
  readonly finds: readonly CellFind[];
  /** Present if the plan lists its cells, and in their order. */
  readonly listed?: readonly ListedResult[] | undefined;
};

export type LandedHit = Hit & { readonly id: number; readonly node: string };

const step = object<WayStep>({
  caller: isString,
  server: isString,
  kind: isString,
  shown: optional(isString),
  nth: isInteger,
});
const hitFields = { step, how: oneOf(breakages) };
const variant = optional(object<Variant>({ modulus: optional(isInteger), values: listOf(isString) }));
const cell = object<Cell>({ hits: listOf(object<Hit>(hitFields)), variant, under_load: optional(isTrue) });
const ids = listOf(isInteger);
const outcome = oneOf(cellOutcomes);
const symptom = object<Symptom>({
  class: isString,
  route: optional(isString),
  is_listed: optional(isTrue),
  of_later_ids: optional(isTrue),
  is_suspect: optional(isTrue),
});

const find = object<CellFind>({
  site: isString,
  symptom,
  window: listOf(step),
  cell,
  cells: listOf(cell),
  repeats: isInteger,
  failures: isInteger,
  is_confirmed: isBoolean,
  ids,
  story: isString,
});
const listed = object<ListedResult>({
  cell,
  outcome,
  landed: isInteger,
  failures: isInteger,
  symptom: optional(symptom),
  is_widened: optional(isTrue),
});

/** A hit has landed on an id. */
export const hitLanded = defineEvent<LandedHit>({
  what: "cell-hit",
  detail: object<LandedHit>({ ...hitFields, id: isInteger, node: isString }),
  logEntry: ({ id, node, step: { kind }, how }) => ({
    node,
    text: `Minos broke ${kind} of ${node} for ${id} (${how}).`,
    variant: `${how} ${kind}`,
  }),
});

/** A wait is over, and the ids have been judged. Each of these events replaces the one before. */
export const matrixJudged = defineEvent<Matrix>({
  what: "cell-matrix",
  detail: object<Matrix>({
    ways: listOf(object<LearnedWay>({ steps: listOf(step), variant, ids })),
    results: listOf(
      object<CellResult>({ cell, way: isInteger, outcome, symptom: optional(symptom), ids, failed_ids: ids }),
    ),
    finds: listOf(find),
    listed: optional(listOf(listed)),
  }),
  mark: () => "none",
});

/** Whether an event belongs to the fault that makes the cells. That fault disturbs nothing but by its hits. */
export const isOfCellsFault = (event: HistoryEvent): boolean => event.type === "fault" && event.kind === "cells";

export const hasCells = (events: readonly HistoryEvent[]): boolean => events.some(isOfCellsFault);

export const isOnlyFirstDepth = (events: readonly HistoryEvent[]): boolean =>
  events.some((event) => event.type === "fault" && isOfCellsFault(event) && numberIn(event.spec, "depth") === 1);

/** The matrix of a run as it was judged last, or undefined if the run had no cells. */
export const matrixIn = (events: readonly HistoryEvent[]): Matrix | undefined => matrixJudged.in(events).at(-1)?.detail;

export const positionOfCell = ({ results }: Matrix, wanted: Cell): number =>
  results.findIndex((result) => keyOfCell(result.cell) === keyOfCell(wanted));
