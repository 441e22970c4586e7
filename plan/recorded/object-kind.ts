// Detects which kind of object a history records, such as a register, a set or a queue. A wrong model gives wrong
// verdicts, so the detection is cautious. It looks at the names of the functions and at the shapes of the values
// (`shapes.ts`), and has three possible results:
//
// - certain: exactly one model fits. Reads, writes and cas of numbers are a `cas-register`.
// - a choice: the operations do not tell what was promised. A queue may be ordered or not, so the user must say.
// - no model: Minos has none for these operations.
import { some, filter, transactionModelOf, type History, type JsonValue, type Operation } from "../../history/index.js";
import {
  isCompound,
  isMicroOperation,
  isTransaction,
  listOf,
  samplesOf,
  shapeOf,
  shapesOf,
  shapesOverlap,
  valuesWrittenBy,
} from "./shapes.js";
import {
  certainly,
  needsChoice,
  noModel,
  usesOnly,
  readsOf,
  isReadOfValue,
  type Detector,
  type HistoryFacts,
  type ObjectKind,
} from "./detector.js";
import { fromExtensions } from "../../common/index.js";
import { allModels } from "../checkers.js";
import type { PlanExtension } from "../extension.js";

const standardDetectors: readonly Detector[] = [
  { place: 60, detect: detectTransactions },
  { place: 110, detect: detectAppends },
  { place: 120, detect: detectRegisters },
];

const allDetectors = fromExtensions((extensions: readonly PlanExtension[]): readonly Detector[] =>
  [...standardDetectors, ...extensions.flatMap(({ detectors = [] }) => detectors)].toSorted(
    (first, second) => first.place - second.place,
  ),
);

/** Detects the kind of object from all operations that may have happened. */
export function objectKind(history: History, initial: JsonValue): ObjectKind {
  const samples = samplesOf(history).filter(({ outcome }) => outcome !== "fail");
  const facts = { history, samples, functions: new Set(samples.map(({ function: name }) => name)), initial };
  for (const { detect } of allDetectors()) {
    const kind = detect(facts);
    // A detector may also suggest the model of another extension, which need not be installed.
    if (kind !== null) return { ...kind, choices: kind.choices.filter(({ model }) => allModels().includes(model)) };
  }

  const names = [...facts.functions].map(jepsenNameOf).sort().join(", ");
  const found = `no object that Minos knows has the functions ${names} (--function NAME=read renames one, and --function NAME=ignored leaves one out)`;
  return { ...noModel(found, samples[0]), keyedOrNot: true };
}

/** The functions that put an element into a set or a queue. */
const addingFunctions = ["add", "set-add", "broadcast", "enqueue"];

/** Describes the mismatch if no element that a set or a queue returns is shaped like a written one. Otherwise null. */
export function describeElementMismatch(history: History, initial: JsonValue): string | null {
  if (!addingFunctions.some((name) => history.hasFunction(name))) return null;

  const samples = samplesOf(history);
  const added = samples.filter(({ function: name }) => addingFunctions.includes(name)).map(({ input }) => input);
  const writtenShapes = shapesOf([...(listOf(initial) ?? []), ...added]);
  const returnedShapes = shapesOf(samples.flatMap(elementsReturnedBy));
  if (writtenShapes.size === 0 || returnedShapes.size === 0 || shapesOverlap(returnedShapes, writtenShapes))
    return null;
  return `the answers hold ${joinShapes(returnedShapes)}, but ${joinShapes(writtenShapes)} are written`;
}

function elementsReturnedBy({ function: name, output }: Operation): readonly JsonValue[] {
  if (name === "dequeue") return [output];
  return name.endsWith("get") ? (listOf(output) ?? []) : [];
}

const joinShapes = (shapes: ReadonlySet<string>): string => [...shapes].join(" and ");

/** Translates Minos' name of a function to Jepsen's, which the user knows from the file. */
export function jepsenNameOf(name: string): string {
  if (name === "get") return "read";
  if (name === "put") return "write";
  return name;
}

const looksLikeTransaction = ({ function: name, key, input, output }: Operation): boolean =>
  name === "txn" || isTransaction(input) || isTransaction(output) || (key !== null && isMicroOperation(key));

function detectTransactions({ samples, history }: HistoryFacts): ObjectKind | null {
  // The few samples can quickly show that no model of transactions fits. To be sure that one does, all operations are
  // checked.
  if (transactionModelOf(samples) !== null) {
    const model = transactionModelOf([...history.where((index) => history.outcome(index) !== "fail")]);
    if (model !== null) {
      const choice = { model, when: "this is so" };
      return { ...needsChoice("the operations are transactions", undefined, choice), keyedOrNot: true };
    }
  }

  const example = samples.find(looksLikeTransaction);
  const found = "the operations are transactions, but not all are those of list-append or rw-register";
  return example === undefined ? null : { ...noModel(found, example), keyedOrNot: true };
}

/** Whether every read returns a set, or a list of distinct values that are shaped like the written ones. */
function returnSetsOfWritten(reads: Iterable<Operation>, written: readonly JsonValue[]): boolean {
  const writtenShapes = shapesOf(written);
  const returnsSomethingElse = ({ output }: Operation): boolean => {
    const items = listOf(output);
    if (items === null) return shapeOf(output) !== "sets";

    const hasDuplicates = new Set(items.map((item) => JSON.stringify(item))).size < items.length;
    return hasDuplicates || items.some((item) => !writtenShapes.has(shapeOf(item) ?? ""));
  };
  return !some(reads, returnsSomethingElse);
}

/** Detects values that grow by `append`. Minos has a model for texts, and none for lists outside of transactions. */
function detectAppends(facts: HistoryFacts): ObjectKind | null {
  const { samples, functions } = facts;
  // A read that returns the empty text also suggests a value that grows by `append`, because a register that was never
  // written would return nil.
  const mayAppend = functions.has("append") || readsOf(facts).some(({ output }) => output === "");
  if (!mayAppend || !usesOnly(facts, "get", "put", "append")) return null;

  const shapes = shapesOf(samples.flatMap(({ input, output }) => [input, output]));
  if ([...shapes].every((shape) => shape === "texts")) return certainly("the operations append to texts", "kv-append");

  const example = samples.find(({ function: name }) => name === "append");
  return noModel("the operations append to lists", example);
}

/** Detects registers, whose reads return values that are shaped like the written ones. */
function detectRegisters(facts: HistoryFacts): ObjectKind | null {
  const { history, samples, functions, initial } = facts;
  if (!usesOnly(facts, "get", "put", "cas", "delete")) return null;

  const reads = readsOf(facts);
  const [example] = reads;
  const readShapes = shapesOf(reads.map(({ output }) => output));
  const written = [initial, ...samples.flatMap(({ function: name, input }) => valuesWrittenBy(name, input))];
  const writtenShapes = shapesOf(written);
  const hasWrites = writtenShapes.size > 0;

  const readsFitWrites = hasWrites ? shapesOverlap(readShapes, writtenShapes) : ![...readShapes].some(isCompound);
  if (example === undefined || readsFitWrites) {
    return functions.has("delete")
      ? certainly("the operations are those of a store", "kv")
      : certainly("the operations are those of a register", "cas-register");
  }

  // Some tests record the adds of a set as writes. Their reads then return collections of the written values.
  if (hasWrites) {
    const found = `the reads return ${joinShapes(readShapes)}, but ${joinShapes(writtenShapes)} are written`;
    const isSet = returnSetsOfWritten(filter(history, isReadOfValue), written);
    const set = { model: "set", when: "each read returns all that was added before it" };
    return isSet ? needsChoice(found, example, set) : noModel(found, example);
  }

  // Nothing is written. If all reads agree, they may show the initial value.
  const found = `the reads return ${joinShapes(readShapes)} that no operation wrote`;
  const firstOutput = JSON.stringify(example.output);
  const readsDiffer = some(history, (read) => isReadOfValue(read) && JSON.stringify(read.output) !== firstOutput);
  if (readsDiffer) return noModel(found, example);

  const register = { model: "cas-register", when: "a register held this from the start", initial: example.output };
  return needsChoice(found, example, register);
}
