// Eventual consistency of a set and of a counter. Reads during the load may be stale. After a pause
// without load and faults, each node must show all that was acknowledged.
import { findLast, toArray, filter, type JsonValue, type Operation } from "../../history/index.js";
import {
  canonical,
  checkCounter,
  getOrCreate,
  arrayOrEmpty,
  resultOf,
  seconds,
  selected,
  show,
  type CheckerResult,
  type Violation,
} from "../../checker/index.js";
import {
  answered,
  endOf,
  faultBetween,
  finalReadsOf,
  firstOfEachNode,
  mistake,
  nodeOf,
  maxShown,
  latencyOf,
  type ProgramRun,
} from "./common.js";

const checker = "convergence";
/** An element is still spreading for about this long, so a fault can catch it. */
const spreadingNs = 1e9;
const firstReadCounts = "But already the first read after the wait must be right.";

interface Element {
  /** Its first addition that was not refused, if there is one. */
  readonly add: Operation;
  /** How often it was added and not refused. */
  times: number;
  /** The first answer that proves it was added: its acknowledgement, or a read. */
  known: Operation | null;
  /** The call of the last read that lacks it. */
  lackedNs: number;
}

/** The workloads add whole numbers. Any other value gets a text that no number has. */
const nameOf = (value: JsonValue): string | number => (typeof value === "number" ? value : canonical(value));

/** Judges `add` or `broadcast`, and `get`. A stable latency is defined as in Jepsen's set-full. */
export function checkEventualSet(run: ProgramRun): CheckerResult {
  const { operations } = run;
  const elements = elementsOf(selected(operations, (name) => name !== "get"));
  const strangers: Violation[] = [];
  for (const read of answered(operations, "get")) {
    const shown = new Set(arrayOrEmpty(read.output).map(nameOf));
    const readNs = read.returnNs ?? Infinity;
    for (const [name, element] of elements) {
      if (element.add.callNs > readNs) break;
      if (!shown.has(name)) element.lackedNs = read.callNs;
      else if (readNs < (element.known?.returnNs ?? Infinity)) element.known = read;
    }
    const stranger = arrayOrEmpty(read.output).find((value) => {
      const add = elements.get(nameOf(value))?.add;
      return add === undefined || add.outcome === "fail" || add.callNs > readNs;
    });
    if (stranger !== undefined && strangers.length < maxShown)
      strangers.push(strangerIn(read, stranger, elements.get(nameOf(stranger))?.add));
  }
  const required = [...elements.values()].filter(({ add, known }) => known !== null && add.outcome !== "fail");
  const { reads, unknownReasons } = finalReadsOf(run);
  const lacks = ({ output }: Operation): boolean => {
    const shown = new Set(arrayOrEmpty(output).map(nameOf));
    return required.some(({ add }) => !shown.has(nameOf(add.input)));
  };
  const losses = firstOfEachNode(reads.filter(lacks)).flatMap((read) => lossIn(read, required, run) ?? []);
  // If a node drops what it had, the losses of the others only follow from that.
  const causes = losses.filter(({ fingerprint }) => /\/(?:forgotten|not kept)$/.test(fingerprint));
  const lost = (causes.length > 0 ? causes : losses).slice(0, maxShown);
  const latencies = required.map(({ known, lackedNs }) => Math.max(0, lackedNs - (known?.returnNs ?? 0)));
  const isWhole = lost.length === 0 && unknownReasons.length === 0;
  const figures = isWhole ? latencyOf("stable latency", latencies) : [];
  const message = `In the end, every node holds all ${required.length} values.`;
  const isWrong = strangers.length > 0 || losses.some(({ fingerprint }) => fingerprint.endsWith("/forgotten"));
  const result = resultOf(checker, [...strangers, ...lost], {}, unknownReasons);
  return { ...result, message, figures, ...boundUnless(isWrong) };
}

/** A starved machine explains what is late. An answer that no delay explains remains a violation. */
const boundUnless = (isWrong: boolean) => (isWrong ? {} : ({ isBoundByTime: true } as const));

/** In the order of their additions. */
function elementsOf(adds: Iterable<Operation>): ReadonlyMap<string | number, Element> {
  const elements = new Map<string | number, Element>();
  for (const add of adds) {
    const name = nameOf(add.input);
    if (elements.get(name)?.times === 0) elements.delete(name);
    const element = getOrCreate(elements, name, () => ({ add, times: 0, known: null, lackedNs: -Infinity }));
    element.times += Number(add.outcome !== "fail");
    if (add.outcome === "ok") element.known ??= add;
  }
  return elements;
}

function strangerIn(read: Operation, value: JsonValue, add: Operation | undefined): Violation {
  const shown = `${nodeOf(read)} shows ${show(value)} at ${endOf(read)}`;
  if (add?.outcome === "fail") {
    const message = `${shown}, although ${nodeOf(add)} refused it with ${add.error ?? "an error"}. That promises that nothing happened.`;
    return mistake([checker, "refused"], "read of a failed write", [add, read], message);
  }
  const hint = typeof value === "number" ? "" : " Clients send numbers, and must get numbers back.";
  return mistake([checker, "stranger"], "value from nowhere", [read], `${shown}, but no client had sent that.${hint}`);
}

function lossIn(read: Operation, required: readonly Element[], run: ProgramRun): Violation | null {
  const shown = new Set(arrayOrEmpty(read.output).map(nameOf));
  const missing = required.filter(({ add }) => !shown.has(nameOf(add.input)));
  const own = [...filter(answered(run.operations, "get"), ({ node }) => node === read.node)];
  const lacked = new Map(missing.map((element) => [nameOf(element.add.input), element]));
  const lackedIn = ({ output }: Operation) => arrayOrEmpty(output).find((value) => lacked.has(nameOf(value)));
  const before = own.find((one) => (one.returnNs ?? Infinity) < read.callNs && lackedIn(one) !== undefined);
  // An element that the node has forgotten says most about the mistake.
  const acknowledged = missing.find(({ add }) => add.node === read.node && add.outcome === "ok");
  const first = before === undefined ? (acknowledged ?? missing[0]) : lacked.get(nameOf(lackedIn(before) ?? null));
  if (first?.known == null) return null;
  const { add, known } = first;
  const noun = add.function === "broadcast" ? "message" : "element";
  const proof =
    add.outcome === "ok"
      ? `${nodeOf(add)} acknowledged at ${endOf(add)}`
      : `${nodeOf(known)} ${known.function === "get" ? "showed" : "acknowledged"} at ${endOf(known)}`;
  const others = missing.length === 1 ? "" : ` It lacks ${missing.length} of ${required.length} ${noun}s.`;
  const [shape, why] = whyLost(read, first, { required, missing, noun, before }, run);
  const message = `${nodeOf(read)} still lacks the ${noun} ${show(add.input)} at ${endOf(read)}, which ${proof}.${others} ${why}`;
  return mistake([checker, shape], "lost write", [add, read], message);
}

interface Loss {
  readonly required: readonly Element[];
  readonly missing: readonly Element[];
  readonly noun: string;
  /** An earlier read through the same node that shows the element. */
  readonly before: Operation | undefined;
}

/** Names the likely mistake, from what the node has and lacks. */
function whyLost(
  read: Operation,
  first: Element,
  { required, missing, noun, before }: Loss,
  { faults, operations }: ProgramRun,
): readonly [shape: string, message: string] {
  const node = nodeOf(read);
  if (missing.every(({ times }) => times > 1) && (missing.length > 1 || faults.length === 0))
    return ["added twice", `It lacks only what was added twice. A second addition must change nothing.`];
  const later = findLast(answered(operations, "get"), (one) => one.node === read.node && one.callNs > read.callNs);
  if (
    before === undefined &&
    arrayOrEmpty(later?.output ?? []).some((value) => nameOf(value) === nameOf(first.add.input))
  )
    return ["late", `${node} shows it in a later read. ${firstReadCounts}`];
  if (before !== undefined) {
    const kill = faults.some(({ kind, targets }) => kind === "kill" && targets.includes(node));
    const why = kill
      ? "It was killed, and must recover its state."
      : "A merge must add to a node's state, and never replace it.";
    return ["forgotten", `${node} had shown it at ${endOf(before)}, and has forgotten it. ${why}`];
  }
  // With faults, a node that hands its writes to a leader can lack its own, too.
  if (first.add.node === read.node && first.add.outcome === "ok" && faults.length === 0)
    return ["not kept", `A node must keep what it acknowledges: a merge must add to its state, and never replace it.`];
  const faultOf = ({ add }: Element) => faultBetween(faults, add.callNs, (add.returnNs ?? add.callNs) + spreadingNs);
  const fault = faultOf(first);
  if (fault !== undefined && missing.every((element) => faultOf(element) !== undefined))
    return [
      "not sent again",
      `It was spreading during the ${fault.kind} that began at ${seconds(fault.requested ?? 0)}. What a fault drops must be sent again until it arrives.`,
    ];
  const lacks = new Set(missing);
  const foreign = required.filter(({ add }) => add.node !== read.node);
  if (foreign.length > 0 && foreign.every((element) => lacks.has(element)))
    return ["alone", `It has no ${noun} from any other node: the nodes do not pass them on, or none arrives.`];
  return [
    "not passed on",
    `Each ${noun} must reach every node within the wait (--recovery-time), also one that is not a neighbour, and also if a message is lost.`,
  ];
}

const sumOf = (adds: readonly Operation[]): number => adds.reduce((sum, { input }) => sum + Number(input), 0);

/** Judges `add` of a whole number, and `get` of the total. */
export function checkEventualCounter(run: ProgramRun): CheckerResult {
  const { operations } = run;
  const adds = toArray(selected(operations, (name) => name === "add"));
  const acknowledged = adds.filter(({ outcome }) => outcome === "ok");
  const total = sumOf(acknowledged);
  const open = adds.filter(({ outcome }) => outcome === "info");
  const unsure = open.length;
  const { reads, unknownReasons } = finalReadsOf(run);
  const lastAddNs = adds.reduce((last, { callNs, returnNs }) => Math.max(last, returnNs ?? callNs), -Infinity);
  const sums = subsetSums(open.map(({ input }) => Number(input)));
  const isPossible = (read: Operation): boolean =>
    read.callNs > lastAddNs
      ? isAmong(sums, Number(read.output) - total)
      : checkCounter([...adds, read], 0).valid !== false;
  const wrong = firstOfEachNode(reads.filter((read) => !isPossible(read)));
  const violations = wrong.map((read) => {
    const value = Number(read.output);
    const [shape, why] = whyMiscounted(read, reads, acknowledged, open, isPossible);
    const allowance = unsure === 0 ? "" : ` No choice among the indeterminate additions (${unsure}) explains that.`;
    const message = `${nodeOf(read)} reads ${value} at ${endOf(read)}, but the ${acknowledged.length} acknowledged additions make ${total}.${allowance} ${why}`;
    const foreign = acknowledged.filter(({ node, input }) => node !== read.node && input !== 0).slice(0, 1);
    const name = shape === "in part" ? "wrong answer" : shape === "twice" ? "resurrected write" : "lost write";
    return mistake([checker, shape], name, [...foreign, read], message);
  });
  const message = `In the end, the nodes read ${[...new Set(reads.map(({ output }) => show(output)))].join(" or ")}.`;
  // A node that lags shows the sum of some additions. They are many, so they get fewer ranges.
  const amounts = [...acknowledged, ...open].map(({ input }) => Number(input));
  const partial = wrong.length === 0 ? null : subsetSums(amounts, maxRanges / 100);
  const isWrong = partial !== null && reads.some(({ output }) => !isAmong(partial, Number(output)));
  return { ...resultOf(checker, violations, {}, unknownReasons), message, ...boundUnless(isWrong) };
}

const isAmong = (ranges: ReturnType<typeof subsetSums>, sum: number): boolean =>
  ranges.some(([min, max]) => min <= sum && sum <= max);

/** Amounts such as the powers of three have more sums than fit in memory. Then only the bounds count. */
const maxRanges = 100_000;

/** The sums of all subsets, as ascending closed ranges. */
function subsetSums(amounts: readonly number[], limit = maxRanges): readonly (readonly [min: number, max: number])[] {
  let ranges: [number, number][] = [[0, 0]];
  for (const amount of amounts) {
    const moved = ranges.map(([min, max]): [number, number] => [min + amount, max + amount]);
    const both = [...ranges, ...moved].sort(([one], [other]) => one - other);
    const gap = both.length > limit ? Infinity : 1;
    ranges = [];
    for (const range of both) {
      const last = ranges.at(-1);
      if (last !== undefined && range[0] <= last[1] + gap) last[1] = Math.max(last[1], range[1]);
      else ranges.push(range);
    }
  }
  return ranges;
}

function whyMiscounted(
  read: Operation,
  reads: readonly Operation[],
  adds: readonly Operation[],
  open: readonly Operation[],
  isPossible: (read: Operation) => boolean,
): readonly [string, string] {
  const value = Number(read.output);
  const total = sumOf(adds);
  const openGains = sumOf(open.filter(({ input }) => Number(input) > 0));
  const gains = sumOf(adds.filter(({ input }) => Number(input) > 0)) + openGains;
  if (value > gains)
    return ["twice", "Some additions count twice. A merge must give the same result when it is repeated."];
  const own = (one: Operation): number => sumOf(adds.filter(({ node }) => node === one.node));
  if (firstOfEachNode(reads).length > 1 && reads.every((one) => one.output === own(one)))
    return ["not merged", "Each node shows only the additions of its own clients: the counts are not merged."];
  if (reads.some((one) => one.node === read.node && one.callNs > read.callNs && isPossible(one)))
    return [
      "late",
      `A later read through ${nodeOf(read)} is right. ${firstReadCounts} If it asks seq-kv: that may show old values until the node writes.`,
    ];
  if (reads.some(({ output }) => output === total))
    return [
      "behind",
      "Another read has the right total, so this one missed an update, read an old value, or needs more time (--recovery-time).",
    ];
  if (value <= total + openGains && value >= total + sumOf(open) - openGains)
    return ["in part", "An addition must count in full or not at all."];
  if (gains > total + openGains && value > total)
    return [
      "subtractions",
      "The total is too high. A merge that keeps the greater count forgets subtractions: count them apart.",
    ];
  return ["lost", "Some additions are lost, late or count twice. Can one node's update overwrite that of another?"];
}
