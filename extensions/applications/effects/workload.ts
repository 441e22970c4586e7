// The workload `effects`, for applications that accept a piece of work and carry it out later: outboxes, job queues,
// webhooks and change streams. Clients submit unique ids, and extensions/applications/effects/ judges what became of them.
//
// The effects are the calls that arrive at the outside service (extensions/applications/outside-service/). If the client has the function
// `effects`, they are the ids that it lists, instead of the calls or beside them.
import { anyAnswer } from "../../../checker/index.js";
import { effectsModel } from "./checker.js";
import { problemOfRoutes, promisesOfRoutes, type RouteRules } from "../outside-service/routes.js";
import type { ClientRequest } from "../../../cluster/index.js";
import type { ProviderSettings } from "../outside-service/ledger.js";
import { createRandom, type Random } from "../../../common/index.js";
import { operationsOf, type HistoryEvent, type TimeNs, effectIds, type JsonValue } from "../../../history/index.js";
import {
  burstOption,
  declareFunctions,
  flag,
  generatedWorkload,
  keySuccessors,
  once,
  oneOf,
  pickerOf,
  shapeOptions,
  TaskLoad,
  valueOf,
  withoutStaleReads,
  type LoadContext,
  type OptionDeclaration,
  type Task,
  type TaskSource,
  type WorkloadOptions,
} from "../../../workloads/index.js";
import { webhookFunction } from "../webhooks/events.js";
import { effectsIn } from "./submissions.js";
import { deliveries, type Delivery, type EffectsPromise } from "./events.js";

const isKeyName = (name: JsonValue): boolean => typeof name === "string" && /^[\w-]+$/.test(name);

const keysOption: OptionDeclaration = {
  name: "idempotency_keys",
  default: true,
  meaning:
    "whether the outside service carries out only one call for each [idempotency key](applications.md#idempotency-keys), or further names of such keys",
  problem: (value) =>
    typeof value === "boolean" || isKeyName(value) || (Array.isArray(value) && value.every(isKeyName))
      ? null
      : "is neither true, nor false, nor the name of a header or a field, nor a list of such names",
};
const routesOption: OptionDeclaration = {
  name: "routes",
  default: {},
  meaning:
    "the answers of the outside service, and which of its [routes](applications.md#routes) have effects, promises of their own, or webhooks",
  problem: problemOfRoutes,
};

/** The options that say how the outside service behaves. */
export const providerOptions = [keysOption, routesOption];

const table = [
  oneOf(
    "promise",
    deliveries,
    "how often each accepted id has its effect: `exactly-once`, `at-least-once` or `at-most-once`",
  ),
  flag("ordered", false, "whether the effects of one key come in the order of their submits"),
  flag(
    "exclusive",
    false,
    "whether only [one job of a key](applications.md#one-job-of-a-key-at-a-time) runs at a time",
  ),
  flag("resubmit", false, "whether Minos may submit an id again after an indeterminate answer"),
  ...providerOptions,
  ...shapeOptions,
  burstOption,
];

/** The share of the tasks that list effects, if the client can. Listings are long, and only the last ones must be complete. */
const listingShare = 0.05;
/** After this many accepted ids, a new key replaces the old one, so that listings stay short. */
const maxListedIds = 500;
/** An id is submitted at most this often. */
const maxSubmits = 5;
/** The ids of one run are consecutive, and begin at one of this many places. */
const idBlocks = { count: 300, size: 1_000_000 };

const isListing = ({ functions = [] }: Pick<WorkloadOptions, "functions">): boolean => functions.includes("effects");
const listingOf = (key: JsonValue): ClientRequest => ({ function: "effects", key, input: null });

/** Beside a listing, the calls count only if the test says something about them. `routes` is the option, which may not be checked yet. */
export function sourceOfEffects(functions: readonly string[], routes: unknown = {}): EffectsPromise["source"] {
  if (!isListing({ functions })) return "service";

  const statesPromise = problemOfRoutes(routes) === null && promisesOfRoutes(routes as RouteRules).length > 0;
  return statesPromise || functions.includes(webhookFunction) ? "both" : "client";
}

/** What the workload's options promise, and how the outside service is to behave. */
export function effectsSettingsOf(options: Pick<WorkloadOptions, "own" | "functions">) {
  const routes = valueOf(table, options.own, "routes") as RouteRules;
  const owedRoutes = Object.keys(routes).filter((pattern) => routes[pattern]?.effect === true);
  const { functions = [] } = options;
  const source = sourceOfEffects(functions, routes);
  const routePromises = promisesOfRoutes(routes);
  const promise: EffectsPromise = {
    delivery: valueOf(table, options.own, "promise") as Delivery,
    ordered: valueOf(table, options.own, "ordered") === true,
    ...(valueOf(table, options.own, "exclusive") === true && { exclusive: true }),
    source,
    ...(owedRoutes.length > 0 && source !== "client" && { routes: owedRoutes }),
    ...(routePromises.length > 0 && { route_promises: routePromises }),
    ...(functions.includes(webhookFunction) && { has_webhooks: true }),
  };

  const keys = valueOf(table, options.own, "idempotency_keys") as boolean | string | string[];
  const keyNames = typeof keys === "boolean" ? [] : [keys].flat();
  const provider: ProviderSettings = { honoursKeys: keys !== false, keyNames, routes };
  return { promise, provider };
}

/**
 * The number before the first id. An application that remembers an id from an earlier run rightly ignores it, and that
 * would look like a loss. So if it may have old data, the ids do not follow from the seed, and may begin anywhere.
 */
function idsBeginAfter({ runPrefix }: WorkloadOptions, random: Random): number {
  const ofSeed = random.integer(0, idBlocks.count - 1) * idBlocks.size;
  if (runPrefix === undefined) return effectIds.min + ofSeed;
  return createRandom(runPrefix).integer(effectIds.min, effectIds.max - idBlocks.size);
}

type Submit = ClientRequest & { readonly key: string };

/** Creates the tasks of one run. `finalKeys` gains each key that gets an id. */
function submitter({ keys, options }: LoadContext, finalKeys: Set<JsonValue>, random: Random): TaskSource {
  const inUse = [...keys];
  const pick = pickerOf(options);
  const successorOf = keySuccessors(keys, options);
  const acceptedCounts = new Map<string, number>();
  const mayResubmit = valueOf(table, options.own, "resubmit") === true;
  /** The ids whose outcome is still open. The next free thread takes one, because the first one's node may be down. */
  const undecided: { readonly submit: Submit; readonly tries: number }[] = [];
  let lastId = idsBeginAfter(options, random);

  function noteAccepted(key: string): void {
    const count = (acceptedCounts.get(key) ?? 0) + 1;
    acceptedCounts.set(key, count);
    finalKeys.add(key);
    if (isListing(options) && count === maxListedIds) inUse[inUse.indexOf(key)] = successorOf(key);
  }

  const taskOf = (submit: Submit, tries: number): Task => ({
    first: submit,
    after({ outcome }) {
      // A refusal decides nothing if an earlier submit of the id was indeterminate.
      const isUndecided = outcome === "info" || (outcome === "fail" && tries > 1);
      if (outcome === "ok") noteAccepted(submit.key);
      else if (isUndecided && mayResubmit && tries < maxSubmits) undecided.push({ submit, tries });
      return null;
    },
  });

  function write(): Task {
    const earlier = undecided.shift();
    if (earlier !== undefined) return taskOf(earlier.submit, earlier.tries + 1);

    lastId += 1;
    return taskOf({ function: "submit", key: pick(random, inUse), input: lastId }, 1);
  }

  const list = (key: JsonValue): Task => once("effects", null, key ?? pick(random, inUse));
  return { write, read: isListing(options) ? list : write };
}

/** A row of a query, or a name with the id in it, is the client's mistake, and must not be blamed on the application. */
const isId = (entry: JsonValue): boolean =>
  typeof entry === "number" || (typeof entry === "string" && /^\d+$/.test(entry));

const declared = declareFunctions({
  submit: { effect: anyAnswer },
  settled: {
    reads: true,
    effect: anyAnswer,
    answer: (output) => (typeof output === "boolean" ? null : "but settled answers true or false"),
  },
  effects: {
    reads: true,
    effect: anyAnswer,
    answer: (output) =>
      output === null || (Array.isArray(output) && output.every(isId))
        ? null
        : 'but effects answers with a list of bare ids, such as "ok":[1100000042,1100000045]',
  },
});

export const effects = generatedWorkload(
  {
    name: "effects",
    listing: { place: 190 },
    description:
      "Clients submit unique ids to an application. For each id, the application must cause [an " +
      "effect](applications.md), such as a charge or a job that runs.",
    checker: effectsModel.checker,
    ...declared,
    functions: ["submit"],
    createsKeys: true,
    awaitsEffects: true,
    workDoneTimesIn: effectTimesIn,
    prefers: { keys: 4 },
    readsOf: (keys, options) => (isListing(options) ? keys.map(listingOf) : []),
    notTested: { "stale-reads": "effects may come late, so no read is required to be fresh" },
    requirementsBeyond: {
      mean_concurrency: "each id is judged by itself",
      reads_after_fault: "the effects are judged at the end, whenever they arrive",
      ...withoutStaleReads(),
    },
  },
  table,
  (context) => {
    const { keys, options, numberOption } = context;
    const finalKeys = new Set<JsonValue>(keys);
    const source = (random: Random): TaskSource => submitter(context, finalKeys, random);
    const reads = isListing(options) ? ["effects"] : [];

    return {
      load: new TaskLoad(source, context, "effects", isListing(options) ? listingShare : 0, numberOption("burst")),
      keys: () => [...finalKeys],
      declared: {
        functions: ["submit", ...reads],
        reads,
        get finalReads() {
          return isListing(options) ? [...finalKeys].map(listingOf) : [];
        },
      },
    };
  },
);

/** When each id of a history was first seen to have an effect. */
function effectTimesIn(events: readonly HistoryEvent[]): readonly TimeNs[] {
  const timesNs = new Map<string, TimeNs>();
  for (const { occurrences, listing } of effectsIn(operationsOf(events), events).sequences) {
    for (const { id, call } of occurrences)
      timesNs.set(id, Math.min(timesNs.get(id) ?? Infinity, call?.timeNs ?? listing?.returnNs ?? 0));
  }
  return [...timesNs.values()];
}
