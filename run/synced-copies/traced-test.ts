// Changes a test so that it counts synced copies. Its clients send tagged values (tags.ts), strace follows each node
// from the end of the boot until the teardown (tracer.ts), and a checker reports the counts (finding.ts).
import { resolve } from "node:path";
import type { Result } from "../../checker/index.js";
import { UsageError, messageOf } from "../../common/index.js";
import { requireBooted, steadyUnixMs, type Backend, type Cluster, type System } from "../../cluster/index.js";
import { faults } from "../../nemesis/index.js";
import type { CompleteTest } from "../index.js";
import { checkerName, countCopies, notCounted, resultOfCopies } from "./finding.js";
import { taggableFunctions, Tags } from "./tags.js";
import { requireStrace, trace, type EndTrace } from "./tracer.js";

/** The load of a traced run is small, because strace slows nodes down, and its files can grow by megabytes a second. */
const defaults = { timeLimitMs: 10_000, ratePerS: 30 };
const maxLoad = { timeLimitMs: 120_000, ratePerS: 200 };
/**
 * The counts are dropped if the wall clock, which strace reads, has moved by more than this against the steady clock
 * (`steadyUnixMs`), which gives the times of the writes. The two sets of times could then not be compared.
 */
const clockToleranceMs = 0.2;

/**
 * The test without faults, and with a finding about synced copies. Its backend must start processes
 * on this machine, and it can make one run at a time. Throws UsageError.
 */
export function withSyncedCopies(test: CompleteTest): CompleteTest {
  const { system, on, workload, nemesis = faults("none") } = test;
  const { timeLimitMs = defaults.timeLimitMs, ratePerS = defaults.ratePerS } = test.load ?? {};

  if (nemesis.name !== "none" || (test.nemesis === undefined && workload.ownFaults != null))
    throw new UsageError("--synced-copies needs a run without faults", "use --nemesis none");
  const untaggable = workload.functions.find((name) => !taggableFunctions.includes(name));
  if (untaggable !== undefined)
    throw new UsageError(
      `--synced-copies replaces each written value with a text that it can find on the disks, and cannot do that for the function ${untaggable}`,
      `choose a workload that calls only ${taggableFunctions.join(", ")}`,
    );
  if (ratePerS === "max" || ratePerS > maxLoad.ratePerS || timeLimitMs > maxLoad.timeLimitMs)
    throw new UsageError(
      "--synced-copies: the trace of this load could fill the disk",
      `use at most --rate ${maxLoad.ratePerS} and --time-limit ${maxLoad.timeLimitMs / 1000}s`,
    );

  // Each run of the test gets new tags when its cluster has booted.
  let tags = new Tags(system.initialValue);
  const newTags = (): Tags => {
    tags = new Tags(system.initialValue);
    return tags;
  };
  const backend: Backend = {
    ...on,
    create: async (options) => traced(await on.create(options), options.directory, newTags),
    assertMachineSuffices(size) {
      on.assertMachineSuffices?.(size);
      requireStrace();
    },
  };
  const load = { ...test.load, timeLimitMs, ratePerS };
  return { ...test, nemesis, load, on: backend, system: tagged(system, () => tags) };
}

/** The same system, whose clients send tagged values. */
function tagged(system: System, tags: () => Tags): System {
  const wrapDriver: System["wrapDriver"] = (driver, load) => {
    const inner = tags().around(driver);
    return system.wrapDriver?.(inner, load) ?? inner;
  };
  const read = system.decisions?.bind(system);
  if (read === undefined) return { ...system, wrapDriver };

  // The checkers compare the decided log with the history, so its commands need their original values too.
  const decisions: typeof read = async (...args) => {
    const page = await read(...args);
    return page.map((decision) =>
      decision.command ? { ...decision, command: tags().restored(decision.command) } : decision,
    );
  };
  return { ...system, wrapDriver, decisions };
}

/** Traces the nodes from the end of the boot until the teardown. */
function traced(cluster: Cluster, directory: string, newTags: () => Tags): Cluster {
  const boot = cluster.boot.bind(cluster);
  const teardown = cluster.teardown.bind(cluster);
  // For each traced node, the function that ends its trace.
  const ends: EndTrace[] = [];
  // Set at the end of the boot: the tags of this run, and what `wallClockAheadMs` gave then.
  let begun: { readonly tags: Tags; readonly aheadMs: number } | null = null;
  let result = notCounted("the nodes were not traced");

  return Object.assign(cluster, {
    checker: { name: checkerName, check: () => withUnknownReason(result, begun?.tags.foreign ?? null) },
    async boot(signal) {
      const report = await boot(signal);
      const pids = requireBooted(cluster.processes.pids, "processes on this machine");
      begun = { tags: newTags(), aheadMs: wallClockAheadMs() };
      for (const node of cluster.nodes)
        ends.push(await trace(resolve(directory, "nodes", node), () => pids(node, "search")));
      return report;
    },
    async teardown() {
      if (begun !== null && ends.length > 0) result = await findingOf(ends.splice(0), begun.tags, begun.aheadMs);
      return teardown();
    },
  } satisfies Partial<Cluster>);
}

/** Ends all traces, and counts the copies. `aheadMs` is what `wallClockAheadMs` gave when the traces began. */
async function findingOf(ends: readonly EndTrace[], { writes }: Tags, aheadMs: number): Promise<Result> {
  const traces = await Promise.all(ends.map((end) => end().catch(messageOf)));
  const trouble = traces.find((result) => typeof result === "string");
  if (trouble !== undefined) return notCounted(trouble);
  if (Math.abs(wallClockAheadMs() - aheadMs) > clockToleranceMs) return notCounted("the machine's clock jumped");

  const disks = traces.filter((result) => typeof result !== "string");
  return resultOfCopies(countCopies(writes, disks, aheadMs));
}

/**
 * Makes the result unknown if the system has returned a `foreign` value, which no client sent. Such an answer was
 * recorded as indeterminate, so no checker has judged it.
 */
function withUnknownReason(result: Result, foreign: string | null): Result {
  if (foreign === null) return result;
  const message = `--synced-copies sends texts as values, and the system returned ${foreign.slice(0, 80)}, which no client sent`;
  const advice =
    "run without --synced-copies, to see whether the system fails only because it cannot store texts as values";
  return { ...result, valid: "unknown", unknown: [{ code: "vacuous", message, advice }] };
}

/**
 * How far the wall clock, which strace reads, is ahead of `steadyUnixMs`. `Date.now` has only whole milliseconds, so
 * one reading gives only a lower and an upper bound. The loop narrows them until it has read just before and just after
 * a change of the millisecond.
 */
function wallClockAheadMs(): number {
  let minMs = -Infinity;
  let maxMs = Infinity;
  for (let polls = 0; polls < 1e6 && maxMs - minMs > clockToleranceMs / 10; polls++) {
    const beforeMs = steadyUnixMs();
    const wallMs = Date.now();
    const afterMs = steadyUnixMs();
    minMs = Math.max(minMs, wallMs - afterMs);
    maxMs = Math.min(maxMs, wallMs + 1 - beforeMs);
  }
  return maxMs;
}
