// Chooses the engine for a key, and defines the answer of all engines.
//
// Deciding linearizability is NP-complete in general, but most histories have a structure that allows something faster.
// So the cheapest engine that applies goes first, and a search runs only if that one cannot decide. For a register:
//
// 1. no-search/ decides if no value that is read was written twice.
// 2. register/overwritten.ts looks for a read of a value that was certainly gone.
// 3. register/greedy.ts tries to build a linearization in one pass.
// 4. register/sweep.ts searches. It keeps a set of "configurations", the ways to linearize the history so far.
//
// A model such as a set goes to its own "direct check" (../common/direct-check.ts). Strings with appends go to
// no-search/appended-strings.ts. All other models go to general-search/, and so does a key that one of these two leaves
// undecided.
// A "position" is an index into the list of operations that an engine was given.
import { toArray, type JsonValue, type Operation, type ReadonlyList } from "../../history/index.js";
import { BudgetExhausted, withinBudget, type Budget } from "../common/budget.js";
import { selectOperations } from "../common/keys.js";
import type { AnyModel } from "../common/model.js";
import { judgeWithoutSearch, type Conflict } from "./no-search/index.js";
import { judgeAppendedStrings } from "./no-search/appended-strings.js";
import { bytesPerOperation, columnsOf, type Contradiction, type RegisterColumns } from "./register/columns.js";
import { linearizeGreedily } from "./register/greedy.js";
import { objectsOf, tighten } from "./register/normalise.js";
import { findOverwritten } from "./register/overwritten.js";
import { searchRegister } from "./register/sweep.js";
import { timelineOf } from "./register/timeline.js";
import { withScratch, type Scratch } from "../common/scratch.js";
import { searchWingGong } from "./general-search/wing-gong.js";
import type { Found, JudgeRegister, DirectCheck } from "../common/direct-check.js";

/**
 * The engines that judge a key:
 * - `no-search`: registers with distinct written values, strings whose reads can be split into appends in only one way,
 *   and most keys of a model with a direct check;
 * - `configuration-sets`: every register;
 * - `wing-gong`: every model.
 *
 * If no engine is requested, `no-search` also refutes any register that shows an overwritten value,
 * and `configuration-sets` tries a greedy pass first.
 */
export type EngineName = "no-search" | "configuration-sets" | "wing-gong";

export type EngineAnswer =
  /** `order` is a linearization, as positions. The array may be in scratch memory (common/scratch.ts). */
  | { readonly valid: true; readonly order: readonly number[] | Int32Array }
  /**
   * `stuck` is the position of the operation at whose return the history stops being linearizable.
   * `conflict` lists operations that contradict each other. An engine may know neither.
   * `found` is what a direct check has found.
   */
  | {
      readonly valid: false;
      readonly stuck: number | null;
      readonly conflict?: Conflict;
      readonly found?: readonly Found[];
    };

/** Thrown when the engine that was asked for cannot judge this history. */
export class EngineDoesNotApply extends Error {
  override readonly name = "EngineDoesNotApply";
}

/** The search gave up, but a direct check has proved a weaker property. `proved` states it. */
export class PartlyProved extends BudgetExhausted {
  constructor(
    readonly proved: string,
    { budget, message }: BudgetExhausted,
  ) {
    super(budget, message);
  }
}

export interface Judgement {
  /** The engine that answered. */
  readonly engine: EngineName;
  readonly answer: EngineAnswer;
}

/**
 * The columns of a register (register/columns.ts) that the caller has already built, and the memory that holds them.
 */
export interface Prepared {
  readonly columns: RegisterColumns | Contradiction;
  readonly scratch: Scratch;
}

/** The engine to try first if none is requested. */
export function firstEngine({ register, appends, directCheck }: AnyModel): EngineName {
  return register || appends === true || directCheck !== undefined ? "no-search" : "wing-gong";
}

/**
 * Judges one key's validated operations with the requested engine, or the first that applies. `initial` is the key's
 * initial value. Calls `onEngine` before each engine starts. Throws BudgetExhausted and EngineDoesNotApply.
 */
export function judgeOperations(
  operations: ReadonlyList<Operation>,
  model: AnyModel,
  initial: JsonValue,
  budget: Budget,
  requested: EngineName | null = null,
  onEngine: (engine: EngineName) => void = () => {},
  prepared: Prepared | null = null,
): Judgement {
  const engine = requested ?? firstEngine(model);
  const { directCheck } = model;
  onEngine(engine);

  // A direct check runs even if the budget is used up, so that one slow key does not leave the later keys unjudged.
  if (engine === "no-search" && directCheck !== undefined)
    return judgeDirectly(operations, model, directCheck, initial, budget, requested, onEngine);

  budget.poll();
  if (engine === "no-search" && model.appends === true) {
    const answer = answerForStrings(toArray(operations), initial, budget, requested);
    if (answer !== null) return { engine, answer };
    onEngine("wing-gong");
    return { engine: "wing-gong", answer: judgeByGeneralSearch(toArray(operations), model, initial, budget) };
  }

  if (engine === "wing-gong") {
    const answer = judgeByGeneralSearch(toArray(operations), model, initial, budget);
    if (directCheck === undefined || answer.valid) return { engine, answer };
    // The search says only that there is no linearization. A direct check may also tell what is wrong.
    const direct = withinBudget(() => directCheck(operations, initial, elementJudge(budget)));
    return { engine, answer: direct?.kind === "violation" ? { ...answer, found: direct.found } : answer };
  }

  if (!model.register) throw new EngineDoesNotApply(`${engine} judges registers only, not model "${model.name}"`);
  if (prepared !== null) return judgeColumns(prepared.columns, prepared.scratch, budget, engine, requested, onEngine);
  return withScratch(bytesPerOperation * operations.length, (scratch) => {
    const columns = columnsOf(operations, initial, scratch, budget);
    const judged = judgeColumns(columns, scratch, budget, engine, requested, onEngine);
    const { answer } = judged;
    // The order is in scratch memory, which is reused after this callback, so it is copied.
    return answer.valid ? { ...judged, answer: { valid: true, order: answer.order.slice() } } : judged;
  });
}

/**
 * If a direct check is undecided, the general search follows. It gets the whole budget only for a history with at most
 * `operations` operations, or at most `unknown` indeterminate ones. If the user has set the budget,
 * `operationsIfChosen` takes the place of `operations`.
 */
const fullSearchLimits = { operations: 300, unknown: 16, operationsIfChosen: 10_000 };
/**
 * The budget of the general search for a history beyond `fullSearchLimits`. It is small because on such a history a
 * search that does not end soon hardly ever ends.
 */
const shortSearch = { configurations: 1_000_000, timeMs: 3_000 };

/**
 * Judges a key by the direct check of its model, and by a search if that is undecided. Throws PartlyProved if neither
 * decides.
 */
function judgeDirectly(
  operations: ReadonlyList<Operation>,
  model: AnyModel,
  directCheck: DirectCheck,
  initial: JsonValue,
  budget: Budget,
  requested: EngineName | null,
  onEngine: (engine: EngineName) => void,
): Judgement {
  const direct = directCheck(operations, initial, elementJudge(budget));
  if (direct.kind === "linearizable") return { engine: "no-search", answer: { valid: true, order: direct.order } };
  if (direct.kind === "violation")
    return { engine: "no-search", answer: { valid: false, stuck: null, found: direct.found } };
  if (requested !== null) throw new EngineDoesNotApply(`no-search proves only that ${direct.proved}`);

  const unknown = selectOperations(operations, (name, outcome) => outcome === "info" && name !== "get").length;
  const maxOperations = budget.isChosen ? fullSearchLimits.operationsIfChosen : fullSearchLimits.operations;
  const isSmall = operations.length <= maxOperations || unknown <= fullSearchLimits.unknown;
  const searchBudget = isSmall ? budget : budget.part(shortSearch);
  onEngine("wing-gong");
  try {
    return { engine: "wing-gong", answer: judgeByGeneralSearch(toArray(operations), model, initial, searchBudget) };
  } catch (error) {
    // `PartlyProved` can count as valid. If the user's own time limit has cut the search short, a violation may have
    // been missed only because of that limit, so the plain error is passed on, which makes the result unknown.
    if (!(error instanceof BudgetExhausted) || (budget.isChosen && budget.leftMs === 0)) throw error;
    onEngine("no-search");
    throw new PartlyProved(direct.proved, error);
  }
}

/** Returns the function with which the direct check of a set judges one element, as a register of true or false. */
const elementJudge =
  (budget: Budget): JudgeRegister =>
  (operations, initial) =>
    withScratch(bytesPerOperation * operations.length, (scratch) => {
      const columns = columnsOf(operations, initial, scratch, budget);
      const { answer } = judgeColumns(columns, scratch, budget, "no-search", null, () => {});
      return answer.valid ? { order: Array.from(answer.order) } : answer;
    });

/** Judges a register by the four steps at the top of this file. */
function judgeColumns(
  columns: RegisterColumns | Contradiction,
  scratch: Scratch,
  budget: Budget,
  engine: EngineName,
  requested: EngineName | null,
  onEngine: (engine: EngineName) => void,
): Judgement {
  // Only a `Contradiction` has the field `operations`. It is an answer that is impossible by itself, so no engine runs.
  if ("operations" in columns) return { engine, answer: { valid: false, stuck: columns.operations[0] ?? null } };

  if (engine === "no-search") {
    const found = judgeWithoutSearch(columns, scratch, budget);
    if (found.kind === "linearizable") return { engine, answer: { valid: true, order: found.order } };
    if (found.kind === "violation") return { engine, answer: { valid: false, stuck: null, conflict: found.conflict } };
    if (requested === "no-search") throw new EngineDoesNotApply(`no-search cannot judge it: ${found.reason}`);

    const timeline = timelineOf(columns, scratch);
    const overwrittenRow = findOverwritten(columns, timeline, scratch);
    if (overwrittenRow !== -1)
      return { engine, answer: { valid: false, stuck: columns.position[overwrittenRow] ?? null } };

    onEngine("configuration-sets");
    const order = linearizeGreedily(columns, timeline, scratch, budget);
    if (order !== null) return { engine: "configuration-sets", answer: { valid: true, order } };
  } else onEngine("configuration-sets");
  return { engine: "configuration-sets", answer: judgeByConfigurationSets(columns, budget) };
}

/** Judges strings with appends without a search. Returns null if the key needs one. */
function answerForStrings(
  operations: readonly Operation[],
  initial: JsonValue,
  budget: Budget,
  requested: EngineName | null,
): EngineAnswer | null {
  return withScratch(bytesPerOperation * operations.length, (scratch) => {
    const found = judgeAppendedStrings(operations, initial, scratch, budget);
    if (found.kind === "linearizable") return { valid: true, order: found.order.slice() };
    if (found.kind === "violation") return { valid: false, stuck: found.stuck };
    if (requested === "no-search") throw new EngineDoesNotApply(`no-search cannot judge it: ${found.reason}`);
    return null;
  });
}

function judgeByConfigurationSets(columns: RegisterColumns, budget: Budget): EngineAnswer {
  // `tighten` simplifies the history for the search, or returns a `Contradiction`, which has no field `values`.
  const tight = tighten({ operations: objectsOf(columns), values: { length: columns.values.size } });
  return "values" in tight ? searchRegister(tight, budget) : { valid: false, stuck: tight.operations.at(-1) ?? null };
}

function judgeByGeneralSearch(
  operations: readonly Operation[],
  model: AnyModel,
  initial: JsonValue,
  budget: Budget,
): EngineAnswer {
  return model.open((opened) => {
    // Failed operations and indeterminate reads add no constraint.
    const positions: number[] = [];
    const kept: Operation[] = [];
    for (let position = 0; position < operations.length; position++) {
      const operation = operations[position];
      if (operation === undefined || operation.outcome === "fail") continue;
      if (operation.outcome === "info" && opened.isRead(operation)) continue;
      positions.push(position);
      kept.push(operation);
    }

    const answer = searchWingGong(opened, opened.initial(initial), kept, budget);
    if (kept.length === operations.length) return answer;
    const originalPosition = (position: number): number => positions[position] ?? -1;
    if (answer.valid) return { valid: true, order: Array.from(answer.order, originalPosition) };
    return { ...answer, stuck: answer.stuck === null ? null : originalPosition(answer.stuck) };
  });
}
