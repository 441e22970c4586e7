// Checks the eventually consistent set of the workloads `broadcast` and `g-set`. Reads during the load may be stale.
// But no read may show a value that nobody added, and after a pause without load and faults, each node must show every
// element that was acknowledged or seen. For a missing element, the violation also names the likely mistake.
import { findLast, filter, type JsonValue, type Operation } from "../../../history/index.js";
import {
  canonical,
  arrayOrEmpty,
  resultOf,
  seconds,
  selectOperations,
  show,
  type CheckerResult,
  type Violation,
} from "../../../checker/index.js";
import {
  successfulOperations,
  boundByTimeIf,
  endOf,
  faultBetween,
  finalReadsOf,
  firstOfEachNode,
  keylessViolation,
  nodeOf,
  maxShown,
  latencyFigures,
  type ProgramRun,
} from "./common.js";
import { convergenceName as checker, firstReadCounts, type Diagnosis } from "./convergence.js";

/**
 * An element is taken to spread between the nodes for this long after its addition. A fault in that time may drop it.
 */
const spreadingNs = 1e9;

/** What the history says about one element. */
interface Element {
  /** The first addition of the element that did not fail. If all of them failed, the last one. */
  readonly add: Operation;
  /** The number of additions of the element that did not fail. */
  times: number;
  /** The first operation that proves that the element was added: an acknowledged addition, or a read that shows it. */
  proof: Operation | null;
  /** When the last read that lacks the element was called. -Infinity if no read lacks it. */
  lackedNs: number;
}

/**
 * The key of an element in maps and sets. A number, which is all that the workloads add, is its own key. Any other
 * value gets its canonical JSON text, so that equal lists or objects have equal keys.
 */
const identityOf = (value: JsonValue): string | number => (typeof value === "number" ? value : canonical(value));

const identitiesIn = (read: Operation): ReadonlySet<string | number> =>
  new Set(arrayOrEmpty(read.output).map(identityOf));

/** Whether `diagnoseLoss` gave the violation this `Diagnosis.shape`, with which its fingerprint ends. */
const hasShape = ({ fingerprint }: Violation, shape: string): boolean => fingerprint.endsWith(`/${shape}`);

/**
 * Judges `add` or `broadcast`, and `get`. The figure "stable latency" is defined as in Jepsen's set-full: the time from
 * the proof of an element to the last read that lacks it.
 */
export function checkEventualSet(run: ProgramRun): CheckerResult {
  const { operations } = run;
  const elements = elementsOf(selectOperations(operations, (name) => name !== "get"));

  const unexpected: Violation[] = [];
  for (const read of successfulOperations(operations, "get")) {
    noteRead(read, elements);

    const neverAdded = arrayOrEmpty(read.output).find((value) => {
      const add = elements.get(identityOf(value))?.add;
      return add === undefined || add.outcome === "fail" || add.callNs > (read.returnNs ?? Infinity);
    });
    if (neverAdded !== undefined && unexpected.length < maxShown)
      unexpected.push(unexpectedValueIn(read, neverAdded, elements.get(identityOf(neverAdded))?.add));
  }

  const required = [...elements.values()].filter(({ add, proof }) => proof !== null && add.outcome !== "fail");
  const { reads, unknownReasons } = finalReadsOf(run);
  const isIncomplete = (read: Operation): boolean => {
    const shown = identitiesIn(read);
    return required.some(({ add }) => !shown.has(identityOf(add.input)));
  };
  const losses = firstOfEachNode(reads.filter(isIncomplete))
    .map((read) => lossIn(read, required, run))
    .filter((loss) => loss !== null);
  // If a node has dropped an element that it had shown or acknowledged, other nodes probably lack the element for that
  // reason alone. Then only the nodes that dropped something are reported.
  const droppedByNode = losses.filter((loss) => hasShape(loss, "forgotten") || hasShape(loss, "not kept"));
  const reportedLosses = (droppedByNode.length > 0 ? droppedByNode : losses).slice(0, maxShown);

  const latenciesNs = required.map(({ proof, lackedNs }) => Math.max(0, lackedNs - (proof?.returnNs ?? 0)));
  const hasConverged = reportedLosses.length === 0 && unknownReasons.length === 0;
  const isOnlyLate = unexpected.length === 0 && !losses.some((loss) => hasShape(loss, "forgotten"));
  return {
    ...resultOf(checker, [...unexpected, ...reportedLosses], {}, unknownReasons),
    message: `In the end, every node holds all ${required.length} values.`,
    figures: hasConverged ? latencyFigures("stable latency", latenciesNs) : [],
    ...boundByTimeIf(isOnlyLate),
  };
}

/** Updates `proof` and `lackedNs` of each element whose addition began before the read returned. */
function noteRead(read: Operation, elements: ReadonlyMap<string | number, Element>): void {
  const shown = identitiesIn(read);
  const readNs = read.returnNs ?? Infinity;
  for (const [identity, element] of elements) {
    if (element.add.callNs > readNs) break;
    if (!shown.has(identity)) element.lackedNs = read.callNs;
    else if (readNs < (element.proof?.returnNs ?? Infinity)) element.proof = read;
  }
}

/** Returns the elements in the order of their additions. */
function elementsOf(adds: Iterable<Operation>): ReadonlyMap<string | number, Element> {
  const elements = new Map<string | number, Element>();
  for (const add of adds) {
    const identity = identityOf(add.input);
    // If all earlier additions of the element failed, start over, so that this addition becomes its `add`.
    if (elements.get(identity)?.times === 0) elements.delete(identity);

    const element = elements.getOrInsertComputed(identity, () => ({ add, times: 0, proof: null, lackedNs: -Infinity }));
    element.times += Number(add.outcome !== "fail");
    if (add.outcome === "ok") element.proof ??= add;
  }
  return elements;
}

/** The violation for a read that shows a value which nobody had added, or whose addition was refused. */
function unexpectedValueIn(read: Operation, value: JsonValue, add: Operation | undefined): Violation {
  const shown = `${nodeOf(read)} shows ${show(value)} at ${endOf(read)}`;
  if (add?.outcome === "fail") {
    const message = `${shown}, although ${nodeOf(add)} refused it with ${add.error ?? "an error"}. That promises that nothing happened.`;
    return keylessViolation([checker, "refused"], "read of a failed write", [add, read], message);
  }

  const hint = typeof value === "number" ? "" : " Clients send numbers, and must get numbers back.";
  const message = `${shown}, but no client had sent that.${hint}`;
  return keylessViolation([checker, "stranger"], "value from nowhere", [read], message);
}

/** The violation for a final read that lacks some of the required elements. */
function lossIn(read: Operation, required: readonly Element[], run: ProgramRun): Violation | null {
  const shown = identitiesIn(read);
  const missing = required.filter(({ add }) => !shown.has(identityOf(add.input)));
  const missingByIdentity = new Map(missing.map((element) => [identityOf(element.add.input), element]));
  const missingValueIn = ({ output }: Operation) =>
    arrayOrEmpty(output).find((value) => missingByIdentity.has(identityOf(value)));

  // The message names one missing element as an example. An element that this node had shown before says most about the
  // mistake. The next best is one that this node acknowledged, and otherwise any will do.
  const readsOfNode = [...filter(successfulOperations(run.operations, "get"), ({ node }) => node === read.node)];
  const earlierRead = readsOfNode.find(
    (candidate) => (candidate.returnNs ?? Infinity) < read.callNs && missingValueIn(candidate) !== undefined,
  );
  const acknowledged = missing.find(({ add }) => add.node === read.node && add.outcome === "ok");
  const example =
    earlierRead === undefined
      ? (acknowledged ?? missing[0])
      : missingByIdentity.get(identityOf(missingValueIn(earlierRead) ?? null));
  if (example?.proof == null) return null;

  const { add } = example;
  // An acknowledgement is the clearer proof, even if a read showed the element sooner.
  const proof = add.outcome === "ok" ? add : example.proof;
  const verb = proof.function === "get" ? "showed" : "acknowledged";
  const noun = add.function === "broadcast" ? "message" : "element";
  const count = missing.length === 1 ? "" : ` It lacks ${missing.length} of ${required.length} ${noun}s.`;
  const { shape, advice } = diagnoseLoss(read, example, { required, missing, noun, earlierRead }, run);
  const lack = `${nodeOf(read)} still lacks the ${noun} ${show(add.input)} at ${endOf(read)}`;
  const message = `${lack}, which ${nodeOf(proof)} ${verb} at ${endOf(proof)}.${count} ${advice}`;
  return keylessViolation([checker, shape], "lost write", [add, read], message);
}

/** What one final read lacks. */
interface Loss {
  /** The elements that each final read must show. */
  readonly required: readonly Element[];
  /** The required elements that the read lacks. */
  readonly missing: readonly Element[];
  /** What the workload calls an element. */
  readonly noun: string;
  /** An earlier read through the same node that shows one of the missing elements, if there is such a read. */
  readonly earlierRead: Operation | undefined;
}

/**
 * Names the likely mistake, from what the node has and lacks. `example` is the missing element that the message names.
 */
function diagnoseLoss(
  read: Operation,
  example: Element,
  { required, missing, noun, earlierRead }: Loss,
  { faults, operations }: ProgramRun,
): Diagnosis {
  const node = nodeOf(read);

  // If only elements that were added twice are missing, the second addition is the likely cause. But with faults, a
  // single such element may be a coincidence, so it does not count.
  const lacksOnlyRepeated = missing.every(({ times }) => times > 1);
  if (lacksOnlyRepeated && (missing.length > 1 || faults.length === 0))
    return {
      shape: "added twice",
      advice: "The node lacks only values that were added twice. Adding a value a second time must change nothing.",
    };

  if (earlierRead !== undefined) {
    const wasKilled = faults.some(({ kind, targets }) => kind === "kill" && targets.includes(node));
    const rule = wasKilled
      ? "It was killed, and must recover its state."
      : "A merge must add to a node's state, and never replace it.";
    return {
      shape: "forgotten",
      advice: `${node} had shown it at ${endOf(earlierRead)}, and has forgotten it. ${rule}`,
    };
  }

  const laterRead = findLast(
    successfulOperations(operations, "get"),
    (candidate) => candidate.node === read.node && candidate.callNs > read.callNs,
  );
  if (laterRead !== undefined && identitiesIn(laterRead).has(identityOf(example.add.input)))
    return { shape: "late", advice: `${node} shows it in a later read. ${firstReadCounts}` };

  // The node lacks an element that it acknowledged itself. This counts only in a run without faults. With faults, a
  // node that forwards its writes to a leader may never have stored the element.
  if (example.add.node === read.node && example.add.outcome === "ok" && faults.length === 0) {
    const advice = "A node must keep what it acknowledges: a merge must add to its state, and never replace it.";
    return { shape: "not kept", advice };
  }

  const faultOf = ({ add }: Element) => faultBetween(faults, add.callNs, (add.returnNs ?? add.callNs) + spreadingNs);
  const fault = faultOf(example);
  if (fault !== undefined && missing.every((element) => faultOf(element) !== undefined)) {
    const advice = `The nodes were passing this ${noun} on during the ${fault.kind} that began at ${seconds(fault.requested ?? 0)}. A message that a fault drops must be sent again until it arrives.`;
    return { shape: "not sent again", advice };
  }

  const missingSet = new Set(missing);
  const ofOtherNodes = required.filter(({ add }) => add.node !== read.node);
  if (ofOtherNodes.length > 0 && ofOtherNodes.every((element) => missingSet.has(element))) {
    const advice = `This node has no ${noun} from any other node: either the nodes do not pass them on, or their messages do not arrive.`;
    return { shape: "alone", advice };
  }

  const advice = `Each ${noun} must reach every node within --recovery-bound. That includes nodes that are not neighbours, and it holds even if a message is lost.`;
  return { shape: "not passed on", advice };
}
