// Faults that change the load, and harm no node.
//
// A steady load of small writes from quick clients keeps a system on its main path, and repairs many mistakes before
// anyone sees them. These faults lead it off that path, mostly while another fault is on:
//
// - `slow-clients` reaches the code for readers that fall behind, and keeps streams and transactions open.
// - `large-values` fills buffers, splits batches, and stretches catch-ups.
// - `bulk-load` writes megabytes at once, so that data spans several files, and limits of size are reached.
// - `load-pause` leaves the entries of earlier terms as the newest ones, and lets idle timers fire.
//
// The run carries them out (`LoadControl` in `client-control.ts`), and its counts confirm them. Because they are faults
// of the plan, a repeat has them too, the report shows them, and shrinking can remove them.
import { maxLargeValueBytes, minLargeValueBytes, type NodeName } from "../../cluster/index.js";
import { itemAt } from "../../history/index.js";
import { partsOf } from "../../workloads/index.js";
import type { ScheduleLimits } from "../check-schedule.js";
import type { Action } from "./actions.js";
import { minBypassing, type LoadChange, type LoadChangeCounts, type LoadControl } from "./client-control.js";
import { counterIncrease } from "./clients.js";
import { notYet, type Confirmation, type Observation } from "./confirmation.js";
import { defineKind, type TargetedFault } from "./definition.js";
import { oneOf, whole } from "./fields.js";
import type { Sample } from "./observe.js";
import type { PlannedFault } from "./planning.js";
import { alternatives } from "./phrase.js";

/** A slower client would get less than one byte at a time. */
export const minBytesPerS = 20;
/** If the load has written no large value after this time, its workload is taken to have none. */
const firstLargeValueWithinMs = 2_000;

const noCounts: LoadChangeCounts = { affected: 0, unaffected: 0, open: 0, heldBack: 0 };

/** What a confirmation sees of a change of the load. */
interface Seen {
  readonly counts: LoadChangeCounts;
  /** The time since the fault was requested, or since its end was. */
  readonly elapsedMs: number;
  /** How many operations the clients have called in that time. */
  readonly called: number;
  readonly observationMs: number;
}

interface LoadFault {
  readonly begin: (load: LoadControl) => LoadChange;
  /** See `Action.endsWithLoad`. */
  readonly endsWithLoad?: true;
  readonly isOn: (seen: Seen) => Observation;
  readonly isOff: (seen: Seen) => Observation;
}

/**
 * Plans a change of the load that reaches the clients of these nodes. The fault names no target in the history and
 * claims no node, so it neither counts as a fault of a node, nor keeps another fault from one.
 */
function planLoadFault(nodes: readonly NodeName[], { begin, isOn, isOff, ...traits }: LoadFault): PlannedFault {
  let change: LoadChange | undefined;
  const confirmSince = (before: Sample, observationMs: number, judge: (seen: Seen) => Observation): Confirmation => ({
    probes: () => ({ clients: nodes }),
    evaluate(sample) {
      const called = nodes.reduce((sum, node) => sum + counterIncrease(node, "called", before, sample), 0);
      const elapsedMs = sample.startedMs - before.endedMs;
      return judge({ counts: change?.counts ?? noCounts, elapsedMs, called, observationMs });
    },
  });

  const action: Action = {
    async begin(_, control) {
      change = begin(control.clients().load);
    },
    end: async () => change?.end(),
    ...traits,
    callMustSucceed: true,
    probesBefore: { clients: nodes },
    confirmOn: ({ last, observationMs }) => confirmSince(last, observationMs, isOn),
    confirmOff: ({ observationMs }, beforeHeal) => confirmSince(beforeHeal, observationMs, isOff),
  };
  return { type: "planned", targets: [], action: { ...action, nodes: [] } };
}

const problemsOfTarget = ({ target }: Pick<TargetedFault, "target">): readonly string[] =>
  target.by === "all" ? [] : ['it changes the load of all nodes, so give it the target { by: "all" }'];

/** The requests of an election come from the candidates' libraries, so a change of the load would not reach them. */
const problemsOfWorkload = ({ leaseMs }: ScheduleLimits): readonly string[] =>
  leaseMs === undefined ? [] : ["it changes the load, and the candidates of an election make their own requests"];

const slowClients = defineKind("slow-clients", {
  fields: { bytes_per_s: whole(minBytesPerS) },
  description:
    "Makes every other client of the target read its answers slowly, and wait longer for them. Such a client " +
    "reads only `bytes_per_s` from each connection. Watchers stay open during the fault. A slow client's " +
    "transaction reads one key twice, which shows whether its snapshot has survived the wait. " +
    "See [slow clients](faults.md#changes-of-the-load).",
  confirmedOn: "a slow client has received an answer",
  confirmedOff: "the clients have read at full speed for a while, and no slow operation is open",
  begins: ({ bytes_per_s }) => `Half of the clients read only ${bytes_per_s} bytes a second`,
  ends: () => "All clients read at full speed again",
  layer: "clients",
  needs: ["break-connections"],
  needsOfSystem: "a client that connects over TCP to the addresses that Minos gives it",
  onlyByName: true,
  problems: (_fault, limits) => problemsOfWorkload(limits),
  phrase: (_, { lasting }) => `let half of the clients read slowly ${lasting}`,
  plan: ({ bytes_per_s }, nodes) =>
    planLoadFault(nodes, {
      begin: (load) => load.slowDown(nodes, bytes_per_s),
      isOn({ counts: { affected, unaffected } }) {
        if (affected > 0) return { confirmed: true, evidence: { extra: { operations_relayed: affected } } };
        const message = "no operation of a slow client succeeded through its relay";
        // A client may answer some operations from its buffer, so a few of them say nothing about its relay.
        return {
          ...notYet({ no_effect: { cause: "relay-bypassed", message } }),
          isFinal: unaffected >= 10 * minBypassing,
        };
      },
      isOff: ({ counts: { affected, open, heldBack }, elapsedMs, observationMs }) => ({
        confirmed: open === 0 && elapsedMs >= observationMs,
        evidence: { extra: { operations_relayed: affected, operations_open: open, times_held_back: heldBack } },
      }),
    }),
  draw: ({ between }) => ({ target: { by: "all" as const }, bytes_per_s: between(20_000, 200) }),
});

/** The size of the largest value that a run may write to this system. */
export const largestValueBytes = ({ system }: Pick<ScheduleLimits, "system">): number =>
  Math.min(system.maxValueBytes ?? 0, maxLargeValueBytes);

function problemsOfSize(bytes: number, { system: { maxValueBytes = Infinity } }: ScheduleLimits): readonly string[] {
  return bytes > maxValueBytes ? [`the system takes values of at most ${maxValueBytes} bytes`] : [];
}

const excludesSmallDisks = { "disk-full": "its disks are so small that large values could fill them for good" };

const largeValues = defineKind("large-values", {
  fields: { bytes: whole(minLargeValueBytes, maxLargeValueBytes) },
  description:
    "Makes the clients write large texts in place of small numbers. The texts have many sizes, up to `bytes`. The history has only a short label for each. See [large values](faults.md#changes-of-the-load).",
  confirmedOn: "the workload has chosen a large value",
  confirmedOff: "the workload chooses only small values again",
  begins: ({ bytes }) => `Values have up to ${bytes} bytes`,
  ends: () => "New values are small again",
  layer: "clients",
  needs: ["large-values"],
  needsOfSystem: "`maxValueBytes`",
  excludes: excludesSmallDisks,
  onlyByName: true,
  problems: (fault, limits) => [
    ...problemsOfTarget(fault),
    ...problemsOfWorkload(limits),
    ...problemsOfSize(fault.bytes, limits),
  ],
  phrase: (faults, { lasting }) =>
    `wrote values of up to ${alternatives(faults.map(({ bytes }) => bytes))} bytes ${lasting}`,
  plan: ({ bytes }, nodes) =>
    planLoadFault(nodes, {
      begin: (load) => load.enlargeValues(bytes),
      isOn({ counts: { affected }, elapsedMs }) {
        if (affected > 0) return { confirmed: true, evidence: { extra: { large_values: affected } } };
        const missing = "the workload wrote no value that may be large";
        return { ...notYet({ missing }), isFinal: elapsedMs >= firstLargeValueWithinMs };
      },
      isOff: ({ counts: { affected } }) => ({ confirmed: true, evidence: { extra: { large_values: affected } } }),
    }),
  // This function does not know the system's limit, so these sizes are modest. A hunt draws larger ones.
  draw: ({ between }) => ({ target: { by: "all" as const }, bytes: between(256, 1_024) }),
});

/** A workload that reads beyond its own keys would take the bulk writes for values that nobody has written. */
function problemsOfBulkWrites({ workload }: ScheduleLimits): readonly string[] {
  const keepsToKeys = workload === undefined || partsOf(workload).every((part) => part.keepsToKeys === true);
  return keepsToKeys ? [] : ["it writes further keys, so it needs a workload that keeps to its own"];
}

const bulkLoad = defineKind("bulk-load", {
  fields: { writes: whole(1, 100_000), keys: whole(1, 100_000), bytes: whole(minLargeValueBytes, maxLargeValueBytes) },
  description:
    "Writes much data through the target, as fast as the system takes it. Up to `writes` puts of `bytes` each go in turn to `keys` keys, which no workload uses. A sample of them gets keys of its own, which Minos reads back. See [bulk loads](faults.md#changes-of-the-load).",
  confirmedOn: "the system has acknowledged such a put",
  confirmedOff: "no such put is open",
  begins: ({ writes, bytes }) => `Further clients write up to ${writes} values of ${bytes} bytes`,
  ends: () => "The bulk load has ended",
  layer: "clients",
  needs: ["large-values", "put-keys"],
  needsOfSystem: "`maxValueBytes`, and the function `put`",
  excludes: excludesSmallDisks,
  onlyByName: true,
  problems: ({ bytes }, limits) => [...problemsOfBulkWrites(limits), ...problemsOfSize(bytes, limits)],
  phrase: (_, { lasting }) => `wrote much data to further keys ${lasting}`,
  plan: ({ writes, keys, bytes }, nodes) =>
    planLoadFault(nodes, {
      begin: (load) => load.writeInBulk(itemAt(nodes, 0), { writes, keys, bytes }),
      isOn: ({ counts: { affected } }) =>
        affected > 0
          ? { confirmed: true, evidence: { extra: { acknowledged: affected } } }
          : notYet({ missing: "the system acknowledged none of the puts" }),
      isOff: ({ counts: { affected, open } }) => ({
        confirmed: open === 0,
        evidence: { extra: { acknowledged: affected } },
      }),
    }),
  draw: ({ target, between }) => ({ target: target(["leader"]), writes: between(200, 2_000), keys: 200, bytes: 1_024 }),
});

const loadPause = defineKind("load-pause", {
  fields: { of: oneOf(["writes", "all"]) },
  description:
    "Holds back the clients' writes, or all their operations. With `of: writes`, the clients only read. With `of: all`, they send nothing, but keep their connections open.",
  confirmedOn: "such operations have been held back for a while",
  confirmedOff: "a client has begun an operation again",
  title: ({ of }) => (of === "writes" ? "only reads" : "idle"),
  begins: ({ of }) => (of === "writes" ? "The clients stop writing" : "The clients stop sending"),
  ends: () => "The load goes on",
  layer: "clients",
  needs: [],
  onlyByName: true,
  problems: (fault, limits) => [...problemsOfTarget(fault), ...problemsOfWorkload(limits)],
  phrase: (faults, { lasting }) =>
    `sent no ${faults.every(({ of }) => of === "writes") ? "writes" : "requests"} ${lasting}`,
  plan: ({ of }, nodes) =>
    planLoadFault(nodes, {
      begin: (load) => load.pause(of),
      endsWithLoad: true,
      isOn: ({ elapsedMs, observationMs, called }) => ({
        confirmed: elapsedMs >= observationMs,
        evidence: { extra: { called } },
      }),
      isOff: ({ called }) => ({ confirmed: called > 0, evidence: { extra: { called } } }),
    }),
  draw: ({ random }) => ({ target: { by: "all" as const }, of: random.pick(["writes", "all"] as const) }),
});

export const loadFaults = [slowClients, largeValues, bulkLoad, loadPause] as const;
