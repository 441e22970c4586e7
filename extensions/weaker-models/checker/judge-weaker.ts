// Finds the consistency models below linearizability (the "weaker models") that one key still satisfies. It tries
// sequential consistency first, and then the four session guarantees (see write-order.ts). Every kind of answer counts,
// including that of a cas. The result covers only this key, because a history whose keys are each sequentially
// consistent need not be so as a whole.
//
// A "witness" is a set of operations that break a model by themselves. A "position" is an index into the key's list of
// operations.
import { sessionOf, type JsonValue, type Operation } from "../../../history/index.js";
import {
  Budget,
  casRegister,
  normaliseRegister,
  withinBudget,
  type AnyModel,
  type Contradiction,
  type GuaranteeFinding,
  type Model,
  type NormalisedRegister,
  type SequentialFinding,
  type SessionGuarantee,
  type WeakerModel,
  type WeakerModels,
} from "../../../checker/index.js";
import { searchSequential } from "./sequential-search.js";
import { judgeBlocks } from "./sequential-register.js";
import { initialWrite, readSessions, withProofs, type Sessions } from "./sessions.js";
import { orderWrites, uncertain, type Accesses } from "./write-order.js";

/** A witness with more operations than this is too long to read, and is left out. */
const maxWitness = 200;
/** The search for a sequential order gives up after it has visited this many states. */
const searchConfigurations = 50_000;

/** Guarantees about writes come first, because reads are judged against the order of writes. */
export const guarantees = ["monotonic writes", "writes follow reads", "monotonic reads", "read your writes"] as const;

/** The name of a guarantee as a consistency model, such as `read-your-writes`. */
export const modelOf = (guarantee: SessionGuarantee) => guarantee.replaceAll(" ", "-") as WeakerModel;

/**
 * Judges all operations on one key against the weaker models. `timeMs` limits the search for a sequential order.
 * Only registers get the session guarantees. A caller that has already normalised the register passes `normalised`.
 */
export function judgeWeaker(
  model: AnyModel,
  operations: readonly Operation[],
  initial: JsonValue,
  timeMs: number,
  normalised: NormalisedRegister | Contradiction | null = null,
): WeakerModels {
  const indicesOf = (positions: readonly number[]): readonly number[] =>
    positions.length > maxWitness ? [] : positions.flatMap((position) => operations[position]?.index ?? []);
  const sameForAll = (holds: boolean, witness: readonly number[]): WeakerModels =>
    summarise(
      { holds, witness },
      guarantees.map((guarantee) => ({ guarantee, holds, given: [], witness })),
    );

  if (!model.register) return summarise(searchForOrder(model, operations, initial, timeMs), []);

  const normal = normalised ?? normaliseRegister(operations, initial);
  const reading = "values" in normal ? readSessions(normal, operations) : { witness: normal.operations };
  if ("witness" in reading) return sameForAll(false, indicesOf(reading.witness));

  // If a value was written several times, it is not known which of those writes a read saw. `known` leaves such reads
  // without a write, and `guess` picks one. A contradiction counts only if it follows from `known`. An order may rest
  // on the guess, because it is verified against the operations.
  const { known, guess } = reading;
  const certain = judgeBlocks(known);
  const guessed = guess === known || guess === null || "witness" in certain ? certain : judgeBlocks(guess);
  if ("order" in guessed && isVerified(casRegister, operations, initial, guessed.order)) return sameForAll(true, []);

  const sequential =
    "witness" in certain
      ? { holds: false, witness: indicesOf(certain.witness) }
      : searchForOrder(casRegister, operations, initial, timeMs);
  if (sequential.holds === true) return sameForAll(true, []);

  const found = judgeGuarantees(known, guess).map((answer) => ({ ...answer, witness: indicesOf(answer.witness) }));
  return summarise(sequential, found);
}

/** Like `judgeWeaker`, for an explanation: no model is said to hold if the session of some operation is not known. */
export const judgeWeakerIfSessionsKnown: typeof judgeWeaker = (model, operations, ...others) => {
  const found = judgeWeaker(model, operations, ...others);
  if (operations.every(({ session }) => session !== null)) return found;

  const doubted = <Finding extends SequentialFinding>(finding: Finding): Finding =>
    finding.holds === true ? { ...finding, holds: "unknown" } : finding;
  return summarise(doubted(found.sequential), found.guarantees.map(doubted));
};

/** Whether `order`, a list of positions, proves sequential consistency. */
function isVerified(
  model: AnyModel,
  operations: readonly Operation[],
  initial: JsonValue,
  order: readonly number[],
): boolean {
  return model.open((opened) => isSequentialOrder(opened, opened.initial(initial), operations, order));
}

/** Decides sequential consistency by a search. The result is "unknown" if the search runs out of its budget. */
function searchForOrder(
  model: AnyModel,
  operations: readonly Operation[],
  initial: JsonValue,
  timeMs: number,
): SequentialFinding {
  const budget = new Budget({ timeMs, configurations: searchConfigurations });
  const holds = withinBudget(() => {
    const order = model.open((opened) => searchSequential(opened, opened.initial(initial), operations, budget));
    if (order === null) return false;
    return isVerified(model, operations, initial, order) ? true : null;
  });
  // A failed search does not tell which operations are at fault, so there is no witness.
  return { holds: holds ?? "unknown", witness: [] };
}

/**
 * Judges the guarantees one after the other, and accepts each that can hold together with those accepted before.
 * `known` and `guess` come from `readSessions`. The witnesses hold positions.
 */
export function judgeGuarantees(known: Sessions, guess: Sessions | null): readonly GuaranteeFinding[] {
  const accepted: SessionGuarantee[] = [];
  return guarantees.map((guarantee): GuaranteeFinding => {
    const wanted = [...accepted, guarantee].map(modelOf);
    const { witness, by } = contradictionIn(known, wanted);
    const given = accepted.filter((earlier) => by.includes(modelOf(earlier)));
    if (by.length > 0) return { guarantee, holds: false, given, witness };

    const holds = guess === known || (guess !== null && contradictionIn(guess, wanted).by.length === 0);
    if (holds) accepted.push(guarantee);
    return { guarantee, holds: holds || "unknown", given, witness };
  });
}

/**
 * Looks for a cycle of writes that rules out the `wanted` models. A successful cas counts as a read followed by a
 * write. Returns the models that take part in the cycle (`by`), which is an empty list if there is none, and a witness.
 */
function contradictionIn({ sessions, provedBy }: Sessions, wanted: readonly WeakerModel[]) {
  const rows = sessions.flatMap((steps, session) =>
    steps.flatMap((step) => [
      ...(step.sees === null ? [] : [{ step, session, write: step.sees, writes: false }]),
      ...(step.writes ? [{ step, session, write: step.position, writes: true }] : []),
    ]),
  );
  const rowOf = new Map(rows.map(({ step }, row) => [step.position, row])).set(initialWrite, initialWrite);
  const accesses: Accesses = {
    source: Int32Array.from(rows, ({ write }) => rowOf.get(write) ?? uncertain),
    // The read of an indeterminate cas precedes no later row, so its own write must be told what it has replaced.
    replaced: Int32Array.from(rows, ({ step, writes }) =>
      writes && step.isIndeterminate ? (rowOf.get(step.sees ?? initialWrite) ?? uncertain) : uncertain,
    ),
    isWrite: (row) => rows[row]?.writes === true,
    isIndeterminate: (row) => rows[row]?.step.isIndeterminate === true,
    sessionOf: (row) => rows[row]?.session,
  };
  const { cycle, by } = orderWrites(accesses, wanted);

  const positions = cycle.flatMap((row) => rows[row] ?? []).flatMap(({ step, write }) => [step.position, write]);
  // An indeterminate write needs no further proof if an acknowledged read of the cycle has returned its value.
  const reads = cycle.flatMap((row) => rows[row] ?? []).filter(({ step, writes }) => !writes && !step.isIndeterminate);
  const missingProofs = new Map(provedBy);
  for (const { write } of reads) missingProofs.delete(write);
  return { by, witness: withProofs(positions, missingProofs) };
}

function summarise(sequential: SequentialFinding, found: readonly GuaranteeFinding[]): WeakerModels {
  return { strongest: strongestOf(sequential, found), sequential, guarantees: found };
}

/** Names the strongest models that hold, in words for the user. */
function strongestOf(sequential: SequentialFinding, found: readonly GuaranteeFinding[]): string {
  if (sequential.holds === true) return "sequential consistency per key";
  const holding = found.filter(({ holds }) => holds === true).map(({ guarantee }) => guarantee);
  if (holding.length === guarantees.length) return "all four session guarantees";

  const isUndecided = sequential.holds === "unknown" || found.some(({ holds }) => holds === "unknown");
  if (holding.length === 0) return isUndecided ? "not known" : "none of the models that were looked at";
  const last = holding.at(-1) ?? "";
  return holding.length === 1 ? last : `${holding.slice(0, -1).join(", ")} and ${last}`;
}

/** Whether `order`, a list of positions, keeps the order of each session and explains every answer. */
export function isSequentialOrder<State>(
  model: Model<State>,
  initial: State,
  operations: readonly Operation[],
  order: readonly number[],
): boolean {
  const placed = new Set<number>();
  const latest = new Map<number, { readonly position: number; readonly callNs: number }>();
  let state = initial;

  for (const position of order) {
    const operation = operations[position];
    if (operation === undefined || operation.outcome === "fail" || placed.has(position)) return false;
    placed.add(position);

    // Calls give the order of a session, and positions break ties. Only an indeterminate operation may be overtaken.
    const { callNs } = operation;
    const session = sessionOf(operation);
    const before = latest.get(session);
    const isOvertaken =
      before !== undefined && (before.callNs > callNs || (before.callNs === callNs && before.position > position));
    if (isOvertaken && operation.outcome === "ok") return false;
    if (!isOvertaken) latest.set(session, { position, callNs });

    const after = model.step(state, operation);
    if (after === "illegal") return false;
    state = after.state;
  }
  return operations.every(({ outcome }, position) => outcome !== "ok" || placed.has(position));
}
