// Whole runs of the workload `read-write` in virtual time, against replicas that lag by up to 50 ms. They show
// that the load finds what breaks a model between keys or between nodes, and that it accuses no correct store.
// test/replicated-logs/ has the same store with real processes.
import { expect, test } from "vitest";
import { simulation } from "../cluster/index.js";
import type { Driver, JsonValue } from "../../../cluster/index.js";
import { createRandom } from "../../../common/index.js";
import { runnerEvents } from "../../../history/index.js";
import { faults } from "../../../nemesis/index.js";
import { store } from "../../../system/index.js";
import { builtInWorkloads } from "../../../workloads/index.js";
import { verdictOf } from "../../../run/judge/verdict.js";
import { prepare } from "../../../run/prepare/prepare.js";
import type { Test } from "../../../run/prepare/test.js";
import { simulate } from "./simulate.js";
import { deterministicOf } from "../systems.js";
// Some cases rest on the consistency models that this extension judges.
import "../../weaker-models/extension.js";

interface Variant {
  /** Whether each key has a log of its own, or all share one. */
  readonly logs: "per-key" | "one";
  /** Whether the nodes wait for a session's token, ignore it, or hand out none. */
  readonly token: "kept" | "ignored" | "none";
}

interface Write {
  readonly key: JsonValue;
  readonly value: JsonValue;
  /** When each node applies the write. */
  readonly appliedNs: Readonly<Record<string, number>>;
}

/** The nodes differ in their distance. With equal limits, a busy log would keep all of them equally far behind. */
const maxLagNs: Readonly<Record<string, number>> = { n1: 5e6, n2: 25e6, n3: 50e6 };
const nodes = Object.keys(maxLagNs);
const latencyNs = 0.2e6;

/** A driver that answers all operations by itself. A token holds the position that its session has reached in each log. */
function replicatedLogs({ logs, token: tokenUse }: Variant, clock: Driver): Driver {
  const random = createRandom(1, "lag");
  const writesByLog = new Map<JsonValue, Write[]>();

  const invoke: Driver["invoke"] = ({ function: name, key, input, node, sessionToken }, events) => {
    const log = logs === "one" ? "all" : (key as string);
    const writes = writesByLog.get(log) ?? [];
    writesByLog.set(log, writes);
    const token = (sessionToken ?? {}) as Readonly<Record<string, number>>;
    events.called();

    if (name === "put") {
      const appliedAt = (replica: string): number =>
        Math.max(writes.at(-1)?.appliedNs[replica] ?? 0, clock.now() + random.integer(0, maxLagNs[replica] ?? 0));
      const appliedNs = Object.fromEntries(nodes.map((replica) => [replica, appliedAt(replica)]));
      writes.push({ key, value: input, appliedNs });
    }

    const tokenPosition = tokenUse === "ignored" ? undefined : token[log];
    const awaited = name === "put" ? writes.at(-1) : writes[tokenPosition ?? -1];
    clock.at(Math.max(clock.now(), awaited?.appliedNs[node] ?? 0) + latencyNs, () => {
      const isApplied = (write: Write): boolean => (write.appliedNs[node] ?? 0) <= clock.now();
      const value = writes.findLast((write) => write.key === key && isApplied(write))?.value ?? null;
      const newToken = tokenUse === "none" ? null : { ...token, [log]: writes.findLastIndex(isApplied) };
      const output = name === "get" ? value : null;
      events.returned();
      events.done({ outcome: "ok", output, error: null, attempts: 1, systemIndex: null, sessionToken: newToken });
    });
  };
  return { ...clock, invoke };
}

const staleReads = {
  classes: ["stale read", "lost write"],
  breaks: ["linearizable"],
  message: "Reads lag.",
  source: "the manual",
};

async function runOf(variant: Variant, consistency: Test["consistency"], load: Test["load"] = {}) {
  const wrapDriver = (driver: Driver) => replicatedLogs(variant, driver);
  const system = { ...(await store()), wrapDriver, documentedWeaknesses: [staleReads] };
  const prepared = await prepare({
    system,
    on: simulation(),
    workload: builtInWorkloads.readWrite,
    nemesis: faults("none"),
    nodes: nodes.length,
    seed: 1,
    consistency,
    load: { concurrency: 18, timeLimitMs: 3_000, ratePerS: 600, keys: 8, recoveryBoundMs: 2_000, ...load },
  });

  const run = await simulate({ ...prepared, deterministic: await deterministicOf(system) });
  const verdict = verdictOf(run, prepared, run.history, { corruptions: { count: 0 } });
  const moves = runnerEvents(run.history.others, "resumed-session").filter(({ detail }) => detail.moved_from);
  return { verdict, moves, history: run.history, notTested: verdict.notTested?.map(({ id }) => id) };
}

test("a store that replicates each key by itself is sequential for each key", async () => {
  const { verdict } = await runOf({ logs: "per-key", token: "kept" }, "sequential-per-key");

  expect(verdict.summary).toMatch(/^Valid/);
});

test.each(["causal", "sequential"] as const)("that store is not %s, even if no session moves", async (model) => {
  const { verdict } = await runOf({ logs: "per-key", token: "none" }, model);

  expect(verdict.valid).toBe(false);
  expect(verdict.violations[0]?.message).not.toContain("session token");
});

test("a store with one log is causal while its sessions move, and the load keeps its rate", async () => {
  const { verdict, moves, history, notTested } = await runOf({ logs: "one", token: "kept" }, "causal");

  expect(verdict.summary).toMatch(/^Valid/);
  expect(moves.length).toBeGreaterThan(20);
  expect(notTested).not.toContain("moving-sessions");
  expect(Math.abs(history.length - 1_800)).toBeLessThan(200);
});

test("without tokens no session moves, and the verdict lists that as not tested", async () => {
  const { verdict, moves, notTested } = await runOf({ logs: "one", token: "none" }, "causal");

  expect(verdict.summary).toMatch(/^Valid/);
  expect(moves).toEqual([]);
  expect(notTested).toContain("moving-sessions");
});

test("a store that ignores its tokens is caught, and the violation says that the session had moved", async () => {
  const { verdict } = await runOf({ logs: "one", token: "ignored" }, "causal");

  expect(verdict.violations[0]?.message).toMatch(/the session of process \d+ had moved from n\d to n\d/);
});

test("a load on a single key cannot show that a store is causal", async () => {
  const { verdict } = await runOf({ logs: "per-key", token: "kept" }, "causal", { keys: 1, timeLimitMs: 1_000 });

  expect(verdict.valid).toBe("unknown");
  expect(verdict.unknown).toMatchObject([
    { cause: "load-shows-little", message: expect.stringContaining("dependent reads") },
  ]);
});

test("documented stale reads explain a violation of linearizability, but none of a session", async () => {
  const stale = await runOf({ logs: "one", token: "ignored" }, "linearizable", { timeLimitMs: 1_000 });
  const forgetful = await runOf({ logs: "one", token: "ignored" }, "sequential-per-key");

  expect(stale.verdict.violations[0]).toMatchObject({ documented: { source: "the manual" } });
  expect(staleReads.classes).toContain(forgetful.verdict.violations[0]?.class);
  expect(forgetful.verdict.violations[0]).not.toHaveProperty("documented");
});
