// Finds the weaker models that one key still satisfies, with any of its answers. It tries sequential consistency
// first, then the four session guarantees. The result covers only this key, because sequential consistency does
// not compose.
import type { JsonValue, Operation } from "../../history/index.js";
import { Budget, withinBudget } from "../common/budget.js";
import type { WeakerModel } from "../common/consistency.js";
import type { AnyModel, Model } from "../common/model.js";
import { casRegister } from "../models/index.js";
import type { Contradiction } from "../engines/register/columns.js";
import { normaliseRegister, type NormalisedRegister } from "../engines/register/normalise.js";
import type { GuaranteeFinding, SequentialFinding, SessionGuarantee, WeakerModels } from "../common/verdict.js";
import { searchSequential } from "./sequential-search.js";
import { judgeBlocks } from "./sequential-register.js";
import { initialWrite, readSessions, withProofs, type Sessions } from "./sessions.js";
import { orderWrites, uncertain } from "./write-order.js";

/** A longer witness is not listed. */
const maxWitness = 200;
const searchConfigurations = 50_000;

/** Guarantees about writes come first, because reads are judged against the order of writes. */
export const guarantees = ["monotonic writes", "writes follow reads", "monotonic reads", "read your writes"] as const;
export const modelOf = (guarantee: SessionGuarantee) => guarantee.replaceAll(" ", "-") as WeakerModel;

/**
 * Judges all operations on one key against the weaker models.
 * Only registers get the session guarantees. `given` is the normalised register, if available.
 */
export function judgeWeaker(
  model: AnyModel,
  operations: readonly Operation[],
  initial: JsonValue,
  timeMs: number,
  given: NormalisedRegister | Contradiction | null = null,
): WeakerModels {
  const indicesOf = (positions: readonly number[]): readonly number[] =>
    positions.length > maxWitness ? [] : positions.flatMap((at) => operations[at]?.index ?? []);
  const alike = (holds: boolean, witness: readonly number[]): WeakerModels =>
    finding(
      { holds, witness },
      guarantees.map((guarantee) => ({ guarantee, holds, given: [], witness })),
    );
  const judged = model.register ? casRegister : model;
  const stands = (order: readonly number[]): boolean =>
    judged.open((opened) => isSequentialOrder(opened, opened.initial(initial), operations, order));
  const search = (): SequentialFinding => {
    const budget = new Budget({ timeMs, configurations: searchConfigurations });
    const holds = withinBudget(() => {
      const order = judged.open((opened) => searchSequential(opened, opened.initial(initial), operations, budget));
      return order !== null && (stands(order) || null);
    });
    // The only witness is the whole history, which would not help.
    return { holds: holds ?? "unknown", witness: [] };
  };
  if (!model.register) return finding(search(), []);
  const normal = given ?? normaliseRegister(operations, initial);
  const reading = "values" in normal ? readSessions(normal, operations) : { witness: normal.operations };
  if ("witness" in reading) return alike(false, indicesOf(reading.witness));
  const { known, guess } = reading;
  const certain = judgeBlocks(known);
  const guessed = guess === known || guess === null || "witness" in certain ? certain : judgeBlocks(guess);
  if ("order" in guessed && stands(guessed.order)) return alike(true, []);
  const sequential = "witness" in certain ? { holds: false, witness: indicesOf(certain.witness) } : search();
  if (sequential.holds === true) return alike(true, []);
  const found = judgeGuarantees(known, guess).map((answer) => ({ ...answer, witness: indicesOf(answer.witness) }));
  return finding(sequential, found);
}

/** Accepts each guarantee that can hold with those accepted before. Witnesses are positions. */
export function judgeGuarantees(known: Sessions, guess: Sessions | null): readonly GuaranteeFinding[] {
  const taken: SessionGuarantee[] = [];
  return guarantees.map((guarantee): GuaranteeFinding => {
    const wanted = [...taken, guarantee].map(modelOf);
    const { witness, by } = contradictionIn(known, wanted);
    const given = taken.filter((one) => by.includes(modelOf(one)));
    if (by.length > 0) return { guarantee, holds: false, given, witness };
    const holds = guess === known || (guess !== null && contradictionIn(guess, wanted).by.length === 0);
    if (holds) taken.push(guarantee);
    return { guarantee, holds: holds || "unknown", given, witness };
  });
}

/** A successful cas is a read followed by a write. */
function contradictionIn({ sessions, provedBy }: Sessions, wanted: readonly WeakerModel[]) {
  const rows = sessions.flatMap((steps, process) =>
    steps.flatMap(({ at, sees, writes }) => [
      ...(sees === null ? [] : [{ at, process, write: sees, writes: false }]),
      ...(writes ? [{ at, process, write: at, writes }] : []),
    ]),
  );
  const rowOf = new Map(rows.map(({ at }, row) => [at, row])).set(initialWrite, initialWrite);
  const source = Int32Array.from(rows, ({ write }) => rowOf.get(write) ?? uncertain);
  const isWrite = (row: number) => rows[row]?.writes === true;
  const processOf = (row: number) => rows[row]?.process;
  const { cycle, by } = orderWrites({ source, isWrite, processOf }, wanted);
  const positions = cycle.flatMap((row) => rows[row] ?? []).flatMap(({ at, write }) => [at, write]);
  return { by, witness: withProofs(positions, provedBy) };
}

function finding(sequential: SequentialFinding, found: readonly GuaranteeFinding[]): WeakerModels {
  return { strongest: strongestOf(sequential, found), sequential, guarantees: found };
}

function strongestOf(sequential: SequentialFinding, found: readonly GuaranteeFinding[]): string {
  if (sequential.holds === true) return "sequential consistency";
  const kept = found.filter(({ holds }) => holds === true).map(({ guarantee }) => guarantee);
  if (kept.length === guarantees.length) return "all four session guarantees";
  const open = sequential.holds === "unknown" || found.some(({ holds }) => holds === "unknown");
  if (kept.length === 0) return open ? "not known" : "none of the models that were looked at";
  const last = kept.at(-1) ?? "";
  return kept.length === 1 ? last : `${kept.slice(0, -1).join(", ")} and ${last}`;
}

/** Verifies a claimed sequential order, of positions, from the operations alone. */
export function isSequentialOrder<State>(
  model: Model<State>,
  initial: State,
  operations: readonly Operation[],
  order: readonly number[],
): boolean {
  const placed = new Set<number>();
  const latest = new Map<number, { readonly at: number; readonly callNs: number }>();
  let state = initial;
  for (const at of order) {
    const operation = operations[at];
    if (operation === undefined || operation.outcome === "fail" || placed.has(at)) return false;
    placed.add(at);
    // A session's operations do not overlap, so calls give their order. Positions break ties.
    const { process, callNs } = operation;
    const before = latest.get(process);
    if (before !== undefined && (before.callNs > callNs || (before.callNs === callNs && before.at > at))) return false;
    latest.set(process, { at, callNs });
    const after = model.step(state, operation);
    if (after === "illegal") return false;
    state = after.state;
  }
  return operations.every(({ outcome }, at) => outcome !== "ok" || placed.has(at));
}
