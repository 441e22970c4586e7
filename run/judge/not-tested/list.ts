// What a run has tested, and what it has not. Everything starts as not tested, and leaves that list only with a witness.
import { allowsStaleReads, unknownReason, unmetAssertions, withCommonestError } from "../../../checker/index.js";
import type { FaultSpan, NotTested, UnknownReason, Witness } from "../../../checker/index.js";
import type { System } from "../../../cluster/index.js";
import { runnerEvents, type Operation } from "../../../history/index.js";
import { builtInKinds, type TestedByFault } from "../../../nemesis/index.js";
import type { Workload } from "../../../workloads/index.js";
import type { SnapshotCounts } from "../../execute/snapshots.js";
import { entriesOfFaults, entriesOfStatuses as entries, entriesWithoutFault, type Entry } from "./entries.js";
import { nodesOf, serviceOf, Witnesses, type Proof, type WitnessInput } from "./witness.js";

export interface Evidence extends WitnessInput {
  readonly system: WitnessInput["system"] & Pick<System, "electsLeaders" | "clientCommand">;
  readonly workload: WitnessInput["workload"] & Pick<Workload, "notTested">;
  /** The model that the run requires. */
  readonly consistency?: string | undefined;
  /** What the logs show, if the run has counted that. */
  readonly snapshots?: SnapshotCounts | undefined;
  /** The crash points that were observed, and got no fault. */
  readonly untriedPoints?: readonly string[];
  /** What other parts of the run have not tested. */
  readonly further?: readonly NotTested[];
  /** No fault could show that the clients talk to something else. */
  readonly mayMissNodes?: boolean;
  /** The nodes are programs that Minos sees only from outside. The terminal then shows only what was asked for. */
  readonly isOpaque?: boolean;
}

/** The two lists of a verdict, and why the run is unknown if its faults have tested nothing. */
export function testedIn(evidence: Evidence) {
  const { system, workload, consistency, faults, mayMissNodes = false, isOpaque = false } = evidence;
  const witnesses = new Witnesses(evidence);
  const own = typeof workload.notTested === "function" ? workload.notTested(consistency) : workload.notTested;
  const missed = { ...(allowsStaleReads(consistency) && workload.functions.includes("put") && ofStaleReads), ...own };
  const searches = (Object.keys(entriesOfFaults) as readonly TestedByFault[]).map((id) => {
    const isMissed = id in missed || (entriesOfFaults[id].isLoss === true && "lost-writes" in missed);
    return search(id, evidence, isMissed ? null : witnesses);
  });
  const tested = searches.flatMap(({ found }) => found);
  const topicOf = ({ after, topic }: Entry) =>
    after === undefined || tested.some((witness) => witness.id === after) ? topic : undefined;
  const ofFaults = searches.flatMap(({ left }) =>
    left === null || left.id in missed ? [] : { ...left, topic: topicOf(entriesOfFaults[left.id]) },
  );
  const ofWorkload = Object.entries(missed).map(([id, message]) => ({ id, topic: id.replaceAll("-", " "), message }));
  // The terminal shows it only if the faults had to reach a client command, which dials by itself.
  const showsReach = system.clientCommand !== undefined && faults.length > 0;
  const reach = { ...entries.otherCopy, topic: showsReach ? "whether the clients reach these nodes" : undefined };
  const ofRun = [...(mayMissNodes && !isOpaque ? [reach] : []), ...(evidence.further ?? [])];
  const always = Object.entries(entriesWithoutFault).map(([id, one]) => ({
    id,
    topic: topicOf(one),
    message: one.message,
  }));
  const asked = new Set<string>(["partitions", ...faults.flatMap(testsOf)]);
  const notTested = [...ofFaults, ...ofWorkload, ...ofRun, ...always, ...notTestedByStatuses(evidence)].map(
    (entry): NotTested => (isOpaque && !asked.has(entry.id) ? { ...entry, topic: undefined } : entry),
  );
  notTested.push(...unmetAssertions(evidence.history.others));
  return { tested, notTested, unknown: whyNothingTested(evidence, witnesses) };
}

const ofStaleReads = {
  "stale-reads": "The consistency model ignores real time, so a stale read may be no violation.",
  "lost-writes": "A write that was lost and then overwritten looks like a stale read, which the model may allow.",
};

const maxNamed = 8;

const testsOf = ({ kind }: FaultSpan): readonly TestedByFault[] => builtInKinds.get(kind)?.tests ?? [];

/** Looks for a witness of one entry in each service. There is none if the workload misses the entry's bugs. */
function search(id: TestedByFault, evidence: Evidence, witnesses: Witnesses | null) {
  const { system, groups, faults, untriedPoints = [] } = evidence;
  const { topic, message } = entriesOfFaults[id];
  const found = new Map<string, Witness>();
  const misses = new Map<string, string>();
  for (const fault of faults.filter((one) => testsOf(one).includes(id)))
    for (const node of nodesOf(fault)) {
      const service = serviceOf(system, node);
      if (found.has(service)) continue;
      const finding = witnesses?.find(fault, node, id) ?? { why: "the workload would not notice the damage" };
      if (!("why" in finding)) found.set(service, witnessOf(id, fault, node, finding, service));
      else if (!misses.has(service)) misses.set(service, ` Fault ${fault.fault} does not count: ${finding.why}.`);
    }
  const all = new Set(groups.flatMap(({ members }) => members.map((node) => serviceOf(system, node))));
  // A witness at one crash point says nothing of the others.
  const untried = id === "crash-points" ? untriedPoints : (witnesses?.pointsWithoutError(id) ?? []);
  const points = found.size > 0 ? untried : [];
  const services = found.size === 0 || points.length > 0 ? undefined : [...all].filter((one) => !found.has(one));
  const parts = services ?? points.map((point) => `"${point}"`);
  const more = parts.length > maxNamed ? `, and ${parts.length - maxNamed} more` : "";
  const scope = parts.length === 0 ? "" : ` This holds for ${parts.slice(0, maxNamed).join(", ")}${more}.`;
  const why = [...misses].find(([service]) => !found.has(service))?.[1] ?? "";
  const left = services?.length === 0 ? null : { id, topic, message: message + scope + why, services };
  return { found: [...found.values()], left };
}

function witnessOf(
  id: TestedByFault,
  { fault, kind }: FaultSpan,
  node: string,
  proof: Proof,
  service: string,
): Witness {
  const { write, read } = proof;
  const named = ({ function: name, callNs }: Operation): string => `the ${name} at ${(callNs / 1e9).toFixed(3)} s`;
  const subject = `${entriesOfFaults[id].topic ?? id.replaceAll("-", " ")}${service === "" ? "" : ` (${service})`}`;
  const after = write === null ? "" : ` ${named(write)} was acknowledged,`;
  const message = `${subject}:${after} fault ${fault} (${kind}) took effect on ${node}, and ${named(read)} could have shown the damage.`;
  return { id, service: service || undefined, fault, node, write: write?.index ?? null, read: read.index, message };
}

/** An entry that stays on the list makes no run unknown. A run is unknown if none of its faults has tested anything. */
function whyNothingTested({ history, faults }: Evidence, witnesses: Witnesses): readonly UnknownReason[] {
  const waitedMs = runnerEvents(history.others, "no-write").at(-1)?.detail.waited_ms;
  if (waitedMs !== undefined) {
    const error = withCommonestError(history.where((index) => history.outcome(index) !== "ok"));
    return [unknownReason("no-write", `no write was acknowledged in ${waitedMs / 1000} s, so no fault began${error}`)];
  }
  let first: string | undefined;
  for (const fault of faults)
    for (const node of nodesOf(fault)) {
      const finding = witnesses.find(fault, node, testsOf(fault)[0]);
      if (!("why" in finding) || finding.testedNothing !== true) return [];
      first ??= `fault ${fault.fault} (${fault.kind}) does not count: ${finding.why}`;
    }
  return first === undefined ? [] : [unknownReason("faults-tested-nothing", `no fault has tested anything; ${first}`)];
}

function notTestedByStatuses({ system, history, samples, snapshots }: Evidence): readonly NotTested[] {
  const first = new Map<string, number>();
  const seen = { index: false, leader: false, snapshot: false };
  const hashed = new Set<string>();
  for (const { node, status } of samples)
    for (const { group, decidedIndex, logHash = "", leader = null, snapshotIndex } of status?.groups ?? []) {
      seen.index ||= decidedIndex !== undefined;
      if (decidedIndex !== undefined && logHash !== "") hashed.add(node);
      seen.leader ||= leader !== null;
      if (snapshotIndex === undefined || seen.snapshot) continue;
      const key = `${node} ${group}`;
      if (!first.has(key)) first.set(key, snapshotIndex);
      seen.snapshot = snapshotIndex > (first.get(key) ?? 0);
    }
  const hasElection = history.others.some((event) => event.type === "node" && event.what === "leader-change");
  const ofSnapshots = seen.snapshot ? [] : [first.size > 0 ? entries.noSnapshot : entries.maybeNoSnapshot];
  const comparison = runnerEvents(history.others, "replicas-compared").at(-1)?.detail;
  const why = comparison?.incomplete;
  const isCompared = why === undefined && (hashed.size > 1 || comparison !== undefined);
  const uncompared = why !== undefined && { message: `Not all replicas were compared: ${why}.` };
  return [
    ...(samples.length > 0 && !seen.index ? [entries.replicas] : []),
    ...(samples.length > 0 && !isCompared ? [{ ...entries.uncompared, ...uncompared }] : []),
    ...(system.clientsRoute === true ? [entries.routing] : []),
    ...(hasElection || system.electsLeaders === false
      ? []
      : [seen.leader ? entries.noElection : entries.maybeNoElection]),
    ...(snapshots === undefined ? [...ofSnapshots, entries.maybeNoTransfer] : notTestedInLogs(snapshots)),
  ];
}

function notTestedInLogs({ taken, sent }: SnapshotCounts): readonly NotTested[] {
  if (taken === 0) return [entries.noSnapshot, entries.maybeNoTransfer];
  if (sent === null) return [entries.maybeNoTransfer];
  return sent === 0 ? [entries.noTransfer] : [];
}
