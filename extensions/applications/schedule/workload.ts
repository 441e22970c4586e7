// The workload `schedule`, for work that an application starts by itself in each period, as cron does.
//
// Nothing is submitted. The load only asks whether the nodes are up, so that the run knows when they have recovered, and
// lists the ticks if the client can. Otherwise the ticks arrive at the outside service. extensions/applications/schedule/ judges them.
import { anyAnswer } from "../../../checker/index.js";
import { oncePerPeriod } from "./schedule.js";
import { schedulerFunction, ticksFunction } from "./ticks.js";
import type { ClientRequest } from "../../../cluster/index.js";
import { type JsonValue } from "../../../history/index.js";
import {
  declareFunctions,
  generatedWorkload,
  once,
  oneOf,
  shapeOptions,
  TaskLoad,
  valueOf,
  wholeNumber,
  withoutStaleReads,
  type WorkloadOptions,
} from "../../../workloads/index.js";
import { providerOptions } from "../effects/workload.js";
import { dueMsOf } from "./events.js";

const table = [
  wholeNumber("period_ms", 1_000, [100, 600_000], "the period of the schedule"),
  oneOf(
    "promise",
    ["at-most-once", "exactly-once", "at-least-once"],
    "how often the work of each period is done: `at-most-once`, `exactly-once` or `at-least-once`",
  ),
  ...providerOptions,
  ...shapeOptions,
];

/** The share of the operations that list the ticks, if the client can. */
const listingShare = 0.1;

const isListing = ({ functions = [] }: WorkloadOptions): boolean => functions.includes(ticksFunction);

const inputOf = ({ own }: WorkloadOptions): JsonValue => ({
  period_ms: valueOf(table, own, "period_ms"),
  promise: valueOf(table, own, "promise"),
});

const listingsOf = (keys: readonly JsonValue[], options: WorkloadOptions): readonly ClientRequest[] =>
  isListing(options) ? keys.map((key) => ({ function: ticksFunction, key, input: inputOf(options) })) : [];

// To the rest of Minos, `scheduler` is no read, because a system counts as recovered only when it has taken a write.
const declared = declareFunctions({
  [schedulerFunction]: { effect: anyAnswer },
  [ticksFunction]: {
    reads: true,
    effect: anyAnswer,
    answer: (output) =>
      output === null || (Array.isArray(output) && output.every((entry: JsonValue) => dueMsOf(entry) !== null))
        ? null
        : "but ticks answers with a list of times, in seconds or milliseconds since 1970, or in ISO 8601",
  },
});

const onlyWatches = "the application starts its work by itself, and the clients only watch";

export const schedule = generatedWorkload(
  {
    name: "schedule",
    listing: { place: 200 },
    description:
      "An application starts some work by itself in each period. [That work](applications.md#once-in-each-period) must not be " +
      "done twice, and must go on after each fault.",
    checker: oncePerPeriod,
    ...declared,
    functions: [schedulerFunction],
    overwrites: [],
    keepsToKeys: false,
    awaitsTicks: true,
    prefers: { keys: 1 },
    readsOf: listingsOf,
    notTested: {
      "lost-writes": "The clients write nothing, so a loss shows only if it repeats or skips a period.",
      "stale-reads": "Ticks may come late, so no read is required to be fresh.",
    },
    requirementsBeyond: {
      mean_concurrency: onlyWatches,
      reads_after_fault: onlyWatches,
      ...withoutStaleReads(onlyWatches),
    },
  },
  table,
  (context) => {
    const { keys, options } = context;
    const taskOf = (name: string) => () => once(name, inputOf(options), keys[0] ?? null);
    const reads = isListing(options) ? [ticksFunction] : [];
    const source = () => ({ write: taskOf(schedulerFunction), read: taskOf(reads[0] ?? schedulerFunction) });

    return {
      load: new TaskLoad(source, context, "schedule", isListing(options) ? listingShare : 0, 1),
      declared: { functions: [schedulerFunction, ...reads], reads, finalReads: listingsOf(keys, options) },
    };
  },
);
