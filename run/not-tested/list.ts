// What a run has tested, and what it has not. Everything starts as not tested, and leaves that list only with a witness.
import { unknownReason, withCommonestError } from "../../checker/index.js";
import type { FaultSpan, NotTested, UnknownReason, Witness } from "../../checker/index.js";
import type { System } from "../../cluster/index.js";
import { fieldOf, type Operation } from "../../history/index.js";
import { builtInKinds, type TestedByFault } from "../../nemesis/index.js";
import type { Workload } from "../../workloads/index.js";
import type { SnapshotCounts } from "../thresholds/snapshots.js";
import { entriesOfFaults, entriesWithoutFault, type Entry } from "./entries.js";
import { nodesOf, serviceOf, Witnesses, type Finding, type WitnessInput } from "./witness.js";

/** What the statuses of a run show not to be tested, or cannot show to be. */
const spots = {
  replicas: {
    id: "lagging-replicas",
    topic: "replicas that lag or differ",
    sentence: "A replica that lags or differs where no client reads it: the status has no decidedIndex.",
  },
  routing: {
    id: "answering-node",
    topic: "which node answered",
    sentence: "A node with wrong data that no client chose to ask: the clients route, so the history names no node.",
  },
  otherCopy: {
    id: "clients-reach-nodes",
    isUnknown: true,
    sentence:
      "The clients may talk to another copy of the system, or all to one node: no kill or pause has shown whom they reach.",
  },
  noElection: {
    id: "elections",
    topic: "elections",
    sentence: "No leader changed during the load, so the code that replaces a leader was not tested.",
  },
  untoldElections: {
    id: "elections",
    topic: "elections",
    isUnknown: true,
    sentence: "Elections may not have been tested: no status names a leader.",
  },
  noSnapshot: {
    id: "snapshots",
    topic: "snapshots",
    sentence: "No node took a snapshot during the load, so snapshots and the compaction after them were not tested.",
  },
  untoldSnapshots: {
    id: "snapshots",
    topic: "snapshots, compaction",
    isUnknown: true,
    sentence: "Snapshots and compaction may not have been tested: no status has a snapshotIndex.",
  },
  noTransfer: {
    id: "snapshot-transfer",
    topic: "catching up from a snapshot",
    sentence:
      "Nodes took snapshots, but no log shows that one was sent. So catching up from a snapshot was not tested.",
  },
  untoldTransfer: {
    id: "snapshot-transfer",
    sentence: "Catching up from another node's snapshot may not have been tested.",
  },
} as const satisfies Record<string, NotTested>;

export interface Evidence extends WitnessInput {
  readonly system: WitnessInput["system"] & Pick<System, "electsLeaders" | "clientCommand">;
  readonly workload: WitnessInput["workload"] & Pick<Workload, "cannotSee">;
  /** The isolation level that the run requires. */
  readonly isolation?: string | undefined;
  /** The faults that took effect, once for each kind that they count as. */
  readonly faults: readonly FaultSpan[];
  /** What the logs show, if the run has counted that. */
  readonly snapshots?: SnapshotCounts | undefined;
  /** The run had faults, and none could show that the clients talk to something else. */
  readonly mayMissNodes?: boolean;
  /** The nodes are programs that Minos sees only from outside. The terminal then shows only what was asked for. */
  readonly isOpaque?: boolean;
}

/** The two lists of a verdict, and why the run is unknown if its faults have tested nothing. */
export function testedIn(evidence: Evidence) {
  const { workload, isolation, faults, isOpaque = false } = evidence;
  const witnesses = new Witnesses(evidence, faults);
  const unseen = (typeof workload.cannotSee === "function" ? workload.cannotSee(isolation) : workload.cannotSee) ?? {};
  const ids = Object.keys(entriesOfFaults) as readonly TestedByFault[];
  const searches = ids.map((id) => {
    const isBlind = id in unseen || (entriesOfFaults[id].isLoss === true && "lost-writes" in unseen);
    return search(id, evidence, isBlind ? null : witnesses);
  });
  const tested = searches.flatMap(({ found }) => found);
  const ofWorkload = Object.entries(unseen).map(([id, sentence]) => ({ id, topic: id.replaceAll("-", " "), sentence }));
  const always = Object.entries(entriesWithoutFault).map(([id, { after, topic, sentence }]): NotTested => {
    const isShown = after === undefined || tested.some((witness) => witness.id === after);
    return { id, ...(isShown && topic !== undefined ? { topic } : {}), sentence };
  });
  const ofFaults = searches.flatMap(({ left }) => (left === null || left.id in unseen ? [] : left));
  const asked = new Set([
    "partitions",
    ...searches.flatMap(({ left, wasTried }) => (wasTried ? (left?.id ?? []) : [])),
  ]);
  // The terminal shows it only for a client command, which dials by itself.
  const ofClient =
    evidence.system.clientCommand === undefined ? {} : { topic: "whether the clients reach these nodes" };
  const ofReach = evidence.mayMissNodes === true && !isOpaque ? [{ ...spots.otherCopy, ...ofClient }] : [];
  const notTested = [...ofFaults, ...ofWorkload, ...ofReach, ...always, ...notTestedByStatuses(evidence)].map(
    ({ topic, ...entry }: NotTested): NotTested =>
      topic === undefined || (isOpaque && !asked.has(entry.id)) ? entry : { ...entry, topic },
  );
  return { tested, notTested, unknown: whyNothingTested(evidence, witnesses) };
}

const testsOf = ({ kind }: FaultSpan): readonly TestedByFault[] => builtInKinds.get(kind)?.tests ?? [];

/** Looks for a witness of one entry in each service. There is none if the workload cannot see the entry's bugs. */
function search(id: TestedByFault, { system, groups, faults }: Evidence, witnesses: Witnesses | null) {
  const tried = faults.filter((fault) => testsOf(fault).includes(id));
  const { topic, sentence }: Entry = entriesOfFaults[id];
  const found = new Map<string, Witness>();
  const misses = new Map<string, string>();
  for (const fault of tried)
    for (const node of nodesOf(fault)) {
      const service = serviceOf(system, node);
      if (found.has(service)) continue;
      const finding = witnesses?.find(fault, node, id) ?? { why: "the workload cannot see what it would have lost" };
      if (!("why" in finding)) found.set(service, witnessOf(id, fault, node, finding, service));
      else if (!misses.has(service)) misses.set(service, ` Fault ${fault.fault} does not count: ${finding.why}.`);
    }
  const all = new Set(groups.flatMap(({ members }) => members.map((node) => serviceOf(system, node))));
  const services = [...all].filter((service) => !found.has(service));
  const scope = found.size === 0 ? "" : ` This holds for ${services.join(", ")}.`;
  const why = [...misses].find(([service]) => !found.has(service))?.[1] ?? "";
  const entry = { id, ...(topic === undefined ? {} : { topic }), sentence: sentence + scope + why };
  const left: NotTested | null = found.size === 0 ? entry : services.length === 0 ? null : { ...entry, services };
  return { found: [...found.values()], left, wasTried: tried.length > 0 };
}

function witnessOf(
  id: TestedByFault,
  { fault, kind }: FaultSpan,
  node: string,
  { write, read }: Exclude<Finding, { readonly why: string }>,
  service: string,
): Witness {
  const named = ({ function: name, callNs }: Operation): string => `the ${name} at ${(callNs / 1e9).toFixed(3)} s`;
  const subject = `${entriesOfFaults[id].topic ?? id.replaceAll("-", " ")}${service === "" ? "" : ` (${service})`}`;
  const after = write === null ? "" : ` ${named(write)} was acknowledged,`;
  const sentence = `${subject}:${after} fault ${fault} (${kind}) took effect on ${node}, and ${named(read)} could have shown the damage.`;
  return {
    id,
    ...(service === "" ? {} : { service }),
    fault,
    node,
    write: write?.index ?? null,
    read: read.index,
    sentence,
  };
}

/** An entry that stays on the list makes no run unknown. Faults that were all in vain do. */
function whyNothingTested({ history, faults }: Evidence, witnesses: Witnesses): readonly UnknownReason[] {
  for (const event of history.others) {
    const waitedMs = event.type === "runner" ? fieldOf(event.detail, "no_write_within_ms") : undefined;
    if (typeof waitedMs !== "number") continue;
    const error = withCommonestError(history.where((index) => history.outcome(index) !== "ok"));
    return [unknownReason("no-write", `no write was acknowledged in ${waitedMs / 1000} s, so no fault began${error}`)];
  }
  let first: string | undefined;
  for (const fault of faults)
    for (const node of nodesOf(fault)) {
      const finding = witnesses.find(fault, node, testsOf(fault)[0]);
      if (!("why" in finding) || finding.isInVain !== true) return [];
      first ??= `fault ${fault.fault} (${fault.kind}) does not count: ${finding.why}`;
    }
  return first === undefined ? [] : [unknownReason("faults-in-vain", `no fault has tested anything; ${first}`)];
}

function notTestedByStatuses({ system, history, samples, snapshots }: Evidence): readonly NotTested[] {
  const first = new Map<string, number>();
  const seen = { index: false, leader: false, snapshot: false };
  for (const { node, status } of samples)
    for (const { group, decidedIndex, leader = null, snapshotIndex } of status?.groups ?? []) {
      seen.index ||= decidedIndex !== undefined;
      seen.leader ||= leader !== null;
      if (snapshotIndex === undefined || seen.snapshot) continue;
      const key = `${node} ${group}`;
      if (!first.has(key)) first.set(key, snapshotIndex);
      seen.snapshot = snapshotIndex > (first.get(key) ?? 0);
    }
  const hasElection = history.others.some((event) => event.type === "node" && event.what === "leader-change");
  const untaken = seen.snapshot ? [] : [first.size > 0 ? spots.noSnapshot : spots.untoldSnapshots];
  return [
    ...(samples.length > 0 && !seen.index ? [spots.replicas] : []),
    ...(system.clientsRoute === true ? [spots.routing] : []),
    ...(hasElection || system.electsLeaders === false ? [] : [seen.leader ? spots.noElection : spots.untoldElections]),
    ...(snapshots === undefined ? [...untaken, spots.untoldTransfer] : notTestedInLogs(snapshots)),
  ];
}

function notTestedInLogs({ taken, sent }: SnapshotCounts): readonly NotTested[] {
  if (taken === 0) return [spots.noSnapshot, spots.untoldTransfer];
  if (sent === null) return [spots.untoldTransfer];
  return sent === 0 ? [spots.noTransfer] : [];
}
