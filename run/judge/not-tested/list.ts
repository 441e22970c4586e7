// Makes the two lists of a verdict: what the run has tested, and what it has not.
//
// A valid verdict is easily read as "the system is correct". So each verdict says which kinds of bugs the run could not
// have found. Every entry of entries.ts starts on that list. An entry that faults can test leaves it only if each
// service of the system has a witness for it: a fault that would have exposed such a bug (witness.ts). A service is a
// set of nodes that run the same program, and most systems have only one.
import { allowsStaleReads, unknownReason, unmetAssertions, withCommonestError } from "../../../checker/index.js";
import type { FaultSpan, NotTested, UnknownReason, Witness } from "../../../checker/index.js";
import type { System } from "../../../cluster/index.js";
import { runnerEvents, type Operation } from "../../../history/index.js";
import { builtInKinds } from "../../../nemesis/index.js";
import type { Workload } from "../../../workloads/index.js";
import type { SnapshotCounts } from "../../run-record.js";
import {
  entriesOfExtensions,
  entriesOfFaults,
  entriesOfStatuses,
  entriesWithoutFault,
  unseenExitsId,
  type FaultEntry,
} from "./entries.js";
import { whyBypassed } from "./fault-rules.js";
import { warnOfMissingFlushes } from "./flushes.js";
import { hasDataOnDisk } from "./power-cuts.js";
import type { Candidate, Rejection } from "./rule.js";
import { nodesOf, RunFacts, serviceOf, type WitnessInput } from "./run-facts.js";
import { notTestedByStatuses } from "./statuses.js";
import { findProof, isRejection, type Proof } from "./witness.js";

/** Everything that decides the two lists. */
export interface ListInput extends WitnessInput {
  readonly system: WitnessInput["system"] & Pick<System, "electsLeaders" | "claimsDurability">;
  readonly workload: WitnessInput["workload"] & Pick<Workload, "notTested">;
  /** The consistency model that the run requires. */
  readonly consistency?: string | undefined;
  /** The snapshots that the nodes' logs show, if the run has counted them. */
  readonly snapshots?: SnapshotCounts | undefined;
  /** Further entries for the list of what is not tested, which other parts of the judge have found. */
  readonly furtherEntries?: readonly NotTested[];
  /** Set if no fault has shown that the clients talk to these nodes, and not to another copy of the system. */
  readonly mayMissNodes?: boolean;
}

export interface TestedLists {
  readonly tested: readonly Witness[];
  readonly notTested: readonly NotTested[];
  /** Why the run is unknown, if none of its faults has tested anything. Otherwise the list is empty. */
  readonly unknown: readonly UnknownReason[];
  /** Names what the system does that keeps an entry from being tested, and that a user would not expect. */
  readonly warnings: readonly string[];
}

/** The kinds of bugs that the workload's checker cannot see: a message for each id. */
type BlindSpots = Readonly<Record<string, string>>;

/** An entry that a fault can test, with its id. */
type Row = FaultEntry & { readonly id: string };

/** Makes both lists for a run. */
export function testedIn(input: ListInput): TestedLists {
  const facts = new RunFacts(input);
  const blindSpots = blindSpotsOf(input);
  const rows = [...entriesOfFaults()].map(([id, entry]) => ({ ...entry, id }));
  const searches = rows
    .filter((row) => row.applies?.(input) !== false)
    .map((row) => searchWitnesses(row, facts, blindSpots));
  const tested = searches.flatMap(({ witnesses }) => witnesses);

  const notTested: NotTested[] = [];
  for (const { id, remaining } of searches) {
    if (remaining !== null && !(id in blindSpots)) notTested.push(remaining);
  }
  for (const [id, message] of Object.entries(blindSpots)) notTested.push({ id, topic: wordsOf(id), message });
  if (input.mayMissNodes === true) notTested.push(entriesOfStatuses.otherCopy);
  notTested.push(...(input.furtherEntries ?? []), ...beyondFaultsOfExtensions(input), ...unseenExitsIn(input));
  for (const [id, entry] of Object.entries(entriesWithoutFault)) notTested.push({ id, ...entry });
  notTested.push(...notTestedByStatuses(input), ...unmetAssertions(input.history.others));

  // Only a system that denies being durable has no reason to flush. A user who cuts the power of any other wants to know.
  const mustFlush = input.system.claimsDurability !== false;
  const warnings = mustFlush ? warnOfMissingFlushes(facts, (node) => hasDataOnDisk(node, facts)) : [];
  const ofDetours = notTested.some(({ id }) => id === "partitions") ? warnOfDetour(facts) : [];
  return { tested, notTested, unknown: whyNothingTested(facts), warnings: [...warnings, ...ofDetours] };
}

/** The entries of extensions that apply to the run, and that no kind of fault can test. */
function beyondFaultsOfExtensions(input: ListInput): readonly NotTested[] {
  return entriesOfExtensions()
    .filter(([id, entry]) => !entriesOfFaults().has(id) && entry.applies?.(input) !== false)
    .map(([id, { topic, message, scope }]) => ({ id, topic, message: message + describeScope(scope?.(input) ?? []) }));
}

/** A verdict that is valid under a partition is misleading if the data went around it, so that stands beside it. */
function warnOfDetour(facts: RunFacts): readonly string[] {
  const partitions = facts.input.faults.filter((fault) => entryIdsOf(fault).includes("partitions"));
  const [rejection] = partitions.flatMap((fault) => whyBypassed({ fault, facts }) ?? []);
  return rejection === undefined ? [] : [`A partition does not count as tested, because ${rejection.why}.`];
}

/** The entry for a run in which a supervisor could have hidden a crash. */
function unseenExitsIn({ history }: ListInput): readonly NotTested[] {
  const [first] = runnerEvents(history.others, "exits-unseen");
  if (first === undefined) return [];

  const message = `A worker may have crashed unnoticed. Minos could not see how the processes inside a node end, because ${first.detail.why}.`;
  return [{ id: unseenExitsId, topic: "crashes under a supervisor", isUnknown: true, message }];
}

/** What no checker of registers can see under a consistency model that allows stale reads. */
const blindSpotsOfWeakModels: BlindSpots = {
  "stale-reads": "The consistency model ignores real time, so a stale read may be no violation.",
  "lost-writes": "A write that was lost and then overwritten looks like a stale read, which the model may allow.",
};

function blindSpotsOf({ workload, consistency }: ListInput): BlindSpots {
  const declared = typeof workload.notTested === "function" ? workload.notTested(consistency) : workload.notTested;
  const hasWeakRegisters = allowsStaleReads(consistency) && workload.functions.includes("put");
  return hasWeakRegisters ? { ...blindSpotsOfWeakModels, ...declared } : { ...declared };
}

/** The entries that a fault of this kind can test. A kind of fault that a user has defined tests none. */
const entryIdsOf = ({ kind }: FaultSpan): readonly string[] => builtInKinds().get(kind)?.tests ?? [];

const wordsOf = (id: string): string => id.replaceAll("-", " ");

/** The outcome of the search for the witnesses of one entry. */
interface Search {
  readonly id: string;
  /** At most one witness for each service. */
  readonly witnesses: readonly Witness[];
  /** What stays on the list of what is not tested, or null if the entry leaves it. */
  readonly remaining: NotTested | null;
}

/** Looks for one witness of this entry in each service, and says what remains untested. */
function searchWitnesses(entry: Row, facts: RunFacts, blindSpots: BlindSpots): Search {
  const { system, faults, groups } = facts.input;
  const { id } = entry;
  const isWorkloadBlind = id in blindSpots || (entry.loss !== undefined && "lost-writes" in blindSpots);

  const witnessByService = new Map<string, Witness>();
  // For each service, the sentence that says why its first fault is no witness.
  const firstRejectionByService = new Map<string, string>();
  // For each service, what must change before any fault can be its witness.
  const adviceByService = new Map<string, string>();
  for (const fault of faults) {
    if (!entryIdsOf(fault).includes(id)) continue;

    const nodes = entry.concernsAllNodes === true ? groups.flatMap(({ members }) => members) : nodesOf(fault);
    for (const node of nodes) {
      const service = serviceOf(system, node);
      if (witnessByService.has(service)) continue;

      const candidate = { fault, node, facts };
      const finding: Proof | Rejection = isWorkloadBlind
        ? { why: "the workload would not notice the damage" }
        : findProof(candidate, entry);
      if (!isRejection(finding)) {
        witnessByService.set(service, witnessOf(entry, candidate, finding, service));
        continue;
      }

      if (finding.advice !== undefined) adviceByService.set(service, finding.advice);
      if (!firstRejectionByService.has(service)) {
        firstRejectionByService.set(service, ` Fault ${fault.fault} does not count: ${finding.why}.`);
      }
    }
  }

  const witnesses = [...witnessByService.values()];
  const { services, points } = gapsOf(entry, facts, witnessByService);
  if (services?.length === 0) return { id, witnesses, remaining: null };

  const scope = describeScope(services ?? points.map((point) => `"${point}"`));
  const ofUntestedService = (textByService: ReadonlyMap<string, string>): string | undefined =>
    [...textByService].find(([service]) => !witnessByService.has(service))?.[1];

  const remaining: NotTested = {
    id,
    topic: entry.topic,
    message: entry.message + scope + (ofUntestedService(firstRejectionByService) ?? ""),
    advice: ofUntestedService(adviceByService),
    isPartlyTested: points.length > 0 || undefined,
    services,
  };
  return { id, witnesses, remaining };
}

/** Where an entry still lacks a witness. With neither services nor points, it lacks one everywhere. */
interface Gaps {
  /** The services without a witness. An empty list means that the entry is fully tested. */
  readonly services?: readonly string[];
  /** The crash points that were not tried. A witness at one crash point says nothing about the others. */
  readonly points: readonly string[];
}

function gapsOf(entry: Row, facts: RunFacts, witnessByService: ReadonlyMap<string, Witness>): Gaps {
  if (witnessByService.size === 0) return { points: [] };

  const points = entry.untriedPoints?.(facts) ?? [];
  if (points.length > 0) return { points };

  const { system, groups } = facts.input;
  const services = new Set(groups.flatMap(({ members }) => members.map((node) => serviceOf(system, node))));
  return { services: [...services].filter((service) => !witnessByService.has(service)), points };
}

/** A message names at most this many services or crash points. */
const maxNamedGaps = 8;

function describeScope(gaps: readonly string[]): string {
  if (gaps.length === 0) return "";

  const named = gaps.slice(0, maxNamedGaps).join(", ");
  const rest = gaps.length > maxNamedGaps ? `, and ${gaps.length - maxNamedGaps} more` : "";
  return ` This holds for ${named}${rest}.`;
}

function witnessOf(entry: Row, candidate: Candidate, { write, read }: Proof, service: string): Witness {
  const { fault, kind } = candidate.fault;
  const { node } = candidate;

  const { id, topic = wordsOf(id) } = entry;
  const subject = service === "" ? topic : `${topic} (${service})`;
  const before = write === null ? "" : ` ${describeOperation(write)} was acknowledged,`;
  const after = `${describeOperation(read)} could have shown the damage`;
  const message = `${subject}:${before} fault ${fault} (${kind}) took effect on ${node}, and ${after}.`;
  return { id, service: service || undefined, fault, node, write: write?.index ?? null, read: read.index, message };
}

const describeOperation = ({ function: name, callNs }: Operation): string =>
  `the ${name} at ${(callNs / 1e9).toFixed(3)} s`;

/**
 * Returns the reason why the run is unknown, if none of its faults has tested anything. Otherwise the list is empty,
 * however many entries remain untested.
 */
function whyNothingTested(facts: RunFacts): readonly UnknownReason[] {
  const { history, faults } = facts.input;
  const waitedMs = runnerEvents(history.others, "no-write").at(-1)?.detail.waited_ms;
  if (waitedMs !== undefined) {
    const error = withCommonestError(history.where((index) => history.outcome(index) !== "ok"));
    return [unknownReason("no-write", `no write was acknowledged in ${waitedMs / 1000} s, so no fault began${error}`)];
  }

  let firstRejection: string | undefined;
  for (const fault of faults) {
    const [firstId] = entryIdsOf(fault);
    const entry = firstId === undefined ? undefined : entriesOfFaults().get(firstId);
    for (const node of nodesOf(fault)) {
      const finding = findProof({ fault, node, facts }, entry);
      if (!isRejection(finding) || finding.testedNothing !== true) return [];
      firstRejection ??= `fault ${fault.fault} (${fault.kind}) does not count: ${finding.why}`;
    }
  }

  if (firstRejection === undefined) return [];
  return [unknownReason("faults-tested-nothing", `no fault has tested anything; ${firstRejection}`)];
}
