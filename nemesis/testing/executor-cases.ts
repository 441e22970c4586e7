// Executor tests for every real cluster. Each kind of fault is confirmed on and off; a skipped or
// misdirected fault is not. The tests share one three-node cluster, in order.
import { randomUUID } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  capabilitiesOf,
  capabilityNames,
  partOf,
  type Cluster,
  type ClusterOptions,
  type DirectedLink,
  type Links,
} from "../../cluster/index.js";
import { createRandom } from "../../common/index.js";
import { isNightly } from "../../test/testing/cases.js";
import { tinySystem } from "../../test/tiny-system/description.js";
import { parseBuiltIn, problemsOf, systemWith } from "./schedule-limits.js";
import type { ScheduleLimits } from "../check-schedule.js";
import { builtInKinds, definitionOf, needsOf } from "../faults/index.js";
import type { FaultRecord } from "../executors/contract.js";
import { createExecutor } from "../executors/confirming.js";
import { withStubs, type Stubs } from "./stubbed-cluster.js";
import { nodes, timed, partition, faults, resourceFaults, resourceFault, oneForEachAction } from "./executor-faults.js";
import { trialsOfList, type ListedFault } from "../written-list.js";

const groups = [{ group: 0, members: nodes }];
const allStages = ["requested", "confirmed-on", "heal-requested", "confirmed-off"];
const nothing = (): Promise<void> => Promise.resolve();

/** Registers the tests. By day they try one fault per action, at night all faults and all stubs. */
export function executorCases(name: string, create: (options: ClusterOptions) => Cluster | Promise<Cluster>): void {
  describe(`the nemesis on ${name}`, () => {
    let cluster: Cluster;
    let directory: string;

    beforeAll(async () => {
      directory = await mkdtemp(join(tmpdir(), "minos-nemesis-"));
      const runId = `nemesis-${randomUUID().slice(0, 8)}`;
      cluster = await create({
        system: tinySystem(),
        nodes,
        replication: 3,
        runId,
        directory,
        // Power cuts need other disks than `disk-full`; see `power-cut-cases.ts`.
        prepare: capabilityNames().filter((name) => name !== "power-cut"),
      });
      await cluster.boot(AbortSignal.timeout(60_000));
    });
    afterAll(async () => {
      const report = await cluster.teardown();
      await rm(directory, { recursive: true, force: true });
      expect(report.leftBehind).toEqual([]);
    });

    const capabilities = () => capabilitiesOf(cluster, tinySystem());
    const carryOut = (fault: ListedFault, on: Cluster = cluster) => carryOutAll([fault], on);

    /** On a stubbed cluster the wait for a confirmation is short, because it must be in vain. */
    async function carryOutAll(
      faults: readonly ListedFault[],
      on = cluster,
      confirmMs = on === cluster ? 30_000 : 1_500,
    ) {
      const records: FaultRecord[] = [];
      const nemesis = createExecutor({
        kinds: builtInKinds(),
        cluster: on,
        trials: trialsOfList(faults),
        timeLimitMs: 60_000,
        hooks: { untilServed: async () => true },
        random: createRandom(1, "nemesis"),
        groups: () => groups,
        leaderOf: () => nodes[0] ?? null,
        record: (event) => void records.push(event),
        limits: { confirmMs, bootMs: 10_000 },
      });
      const signal = AbortSignal.timeout(60_000);
      await nemesis.run(signal);
      return { records, stages: records.map(({ stage }) => stage), heal: () => nemesis.finalHeal(signal) };
    }
    const healed = { healed: true, problems: [], linksHealed: true, refused: [] };

    test.each(faults.filter(([fault]) => isNightly || oneForEachAction.includes(fault)))(
      "%s is confirmed on and off, and the cluster is whole afterwards",
      async (_, fault) => {
        const { records, stages, heal } = await carryOut(fault);
        expect(stages, JSON.stringify(records, null, 1)).toEqual(allStages);
        expect(await heal()).toEqual(healed);
      },
    );

    if (!isNightly) return;

    const stagesOf = (records: readonly FaultRecord[], wanted: string) =>
      records.filter(({ stage }) => stage === wanted);
    const incarnationsOf = async (): Promise<readonly (string | null)[]> =>
      Promise.all(nodes.map(async (node) => (await cluster.processes.observe(node)).incarnation));

    test.each(resourceFaults)("%s is confirmed on and off, or refused before the run", async (_, fault) => {
      const needed = needsOf(fault, builtInKinds());
      const name = needed.find((capability) => !capabilities()[capability].able);
      if (name === undefined) {
        const { records, stages, heal } = await carryOut(fault);
        expect(stages, JSON.stringify(records, null, 1)).toEqual(allStages);
        expect(await heal()).toEqual(healed);
        return;
      }
      const limits: ScheduleLimits = {
        system: systemWith({}),
        kinds: builtInKinds(),
        nodes,
        groups,
        timeLimitMs: 60_000,
        operationTimeoutMs: 100,
        electionTimeoutMs: 100,
        capabilities: capabilities(),
      };
      const refused = capabilities()[name];
      const problem = `the cluster cannot do "${name}": ${refused.able ? "" : refused.reason}`;
      expect(problemsOf([fault], limits).join()).toContain(problem);
    });

    test("a CPU quota that was not set is not confirmed", async () => {
      const fault = resourceFault("a CPU quota");
      const { stages, heal } = await carryOut(fault, withStubs(cluster, { resources: { limitCpu: nothing } }));
      expect(stages.slice(0, 2)).toEqual(["requested", "unconfirmed"]);
      expect(await heal()).toEqual(healed);
    });

    test("a skipped start or heal of packet-loss or disk-full is not confirmed", async () => {
      const pairs = [
        ["all packets lost", "packets", "drop"],
        ["a full disk", "resources", "fillDisk"],
      ] as const;
      for (const [name, part, method] of pairs) {
        const fault = resourceFault(name);
        if (!definitionOf(fault, builtInKinds()).needs.every((needed) => capabilities()[needed].able)) continue;
        const { stages, heal } = await carryOut(fault, withStubs(cluster, { [part]: { [method]: nothing } }));
        expect(stages.slice(0, 2), name).toEqual(["requested", "unconfirmed"]);
        expect(await heal(), name).toEqual(healed);
        let calls = 0;
        const once = (...given: readonly unknown[]): Promise<void> => {
          calls += 1;
          const real: unknown = Reflect.get(partOf(cluster, part), method);
          return calls > 1 || typeof real !== "function" ? nothing() : (real(...given) as Promise<void>);
        };
        const unhealed = await carryOut(fault, withStubs(cluster, { [part]: { [method]: once } }));
        expect(unhealed.stages, name).toEqual(["requested", expect.any(String), "heal-requested", "unconfirmed"]);
        await partOf(cluster, "packets").drop([], null);
        await partOf(cluster, "resources").fillDisk(nodes[0] ?? expect.fail("no node"), false);
        await cluster.healEverything();
        expect(await unhealed.heal(), name).toEqual(healed);
      }
    });

    test("a memory limit that was not set, and a plain kill in its place, are not confirmed", async () => {
      const fault = resourceFault("a memory limit");
      const cases: readonly Stubs[] = [
        { resources: { limitMemory: nothing } },
        { resources: { limitMemory: (node, how) => (how === null ? nothing() : cluster.processes.kill(node)) } },
      ];
      for (const stubs of cases) {
        const { stages, heal } = await carryOut(fault, withStubs(cluster, stubs));
        expect(stages.slice(0, 2)).toEqual(["requested", "unconfirmed"]);
        await cluster.healEverything();
        expect(await heal()).toEqual(healed);
      }
    });

    test("a clock that was not changed is not confirmed", async () => {
      for (const name of ["a clock that jumps ahead", "a clock that drifts", "a clock that strobes", "a slow clock"]) {
        const { stages, heal } = await carryOut(resourceFault(name), withStubs(cluster, { clocks: { set: nothing } }));
        expect(stages.slice(0, 2)).toEqual(["requested", "unconfirmed"]);
        expect(await heal()).toEqual(healed);
      }
    });

    test("a restart names the old and the new process", async () => {
      const [before] = await incarnationsOf();
      const { records } = await carryOut({
        kind: "restart",
        how: "kill",
        target: { by: "name", nodes: ["n1"] },
        ...timed,
      });
      const [after] = await incarnationsOf();
      expect(after).not.toBe(before);
      expect(stagesOf(records, "confirmed-on")[0]?.evidence).toMatchObject({
        nodes: { n1: { state: "running", extra: { incarnation: [before, after] } } },
      });
      expect(stagesOf(records, "confirmed-off")[0]?.evidence).toMatchObject({
        nodes: { n1: { state: "running", extra: { incarnation: after, ready: true } } },
      });
    });

    test("a skipped start or heal of slow-close is not confirmed", async () => {
      const { stages } = await carryOut(faultOf("slow close"), withStubs(cluster, { links: { shape: nothing } }));
      expect(stages.slice(0, 2)).toEqual(["requested", "unconfirmed"]);
      const unhealed = await carryOut(faultOf("slow close"), withStubs(cluster, { links: { heal: nothing } }));
      expect(unhealed.stages).toEqual(["requested", expect.any(String), "heal-requested", "unconfirmed"]);
      await cluster.healEverything();
      expect(await unhealed.heal()).toEqual(healed);
    });

    test("a restart that leaves its node down is not confirmed, and the final heal starts it", async () => {
      const { stages, heal } = await carryOut(
        faultOf("restart"),
        withStubs(cluster, { processes: { start: nothing } }),
      );
      expect(stages.slice(0, 2)).toEqual(["requested", "unconfirmed"]);
      await cluster.healEverything();
      expect(await heal()).toEqual(healed);
    });

    test("a crash loop kills the same node each time, and the others keep running", async () => {
      const loop = parseBuiltIn([
        {
          composition: "crash-loop",
          target: { by: "leader", group: 0 },
          at_ms: 0,
          on_ms: 200,
          off_ms: 100,
          times: 3,
        },
      ]);
      const before = await incarnationsOf();
      const { records, heal } = await carryOutAll(loop);
      expect(records.map(({ fault, stage }) => `${fault} ${stage}`)).toEqual(
        [0, 1, 2].flatMap((fault) => allStages.map((stage) => `${fault} ${stage}`)),
      );
      expect(records.map(({ targets }) => targets)).toEqual(records.map(() => ["n1"]));
      for (const { evidence } of stagesOf(records, "confirmed-on"))
        expect(evidence.nodes).toMatchObject({ n1: { state: "exited" } });
      for (const { evidence } of stagesOf(records, "confirmed-off"))
        expect(evidence.nodes).toMatchObject({ n1: { state: "running", extra: { ready: true } } });
      const killed = stagesOf(records, "confirmed-on").map(
        ({ evidence }) => evidence.nodes?.["n1"]?.extra?.["incarnation"],
      );
      expect(new Set(killed).size).toBe(3);
      const after = await incarnationsOf();
      expect(after[0]).not.toBe(before[0]);
      expect(after.slice(1)).toEqual(before.slice(1));
      expect(await heal()).toEqual(healed);
    });

    test("a rolling restart takes every node down once, the next only after the one before is ready again", async () => {
      const roll = parseBuiltIn([
        {
          composition: "rolling-restart",
          kind: "terminate",
          nodes: ["n2", "n3", "n1"],
          at_ms: 0,
          on_ms: 200,
          off_ms: 100,
        },
      ]);
      const before = await incarnationsOf();
      const { records, heal } = await carryOutAll(roll);
      expect(records.map(({ targets, stage }) => `${targets.join()} ${stage}`)).toEqual(
        ["n2", "n3", "n1"].flatMap((node) => allStages.map((stage) => `${node} ${stage}`)),
      );
      for (const { targets, evidence } of stagesOf(records, "confirmed-off"))
        expect(evidence.nodes).toMatchObject({ [targets.join()]: { state: "running", extra: { ready: true } } });
      const after = await incarnationsOf();
      for (const [index, incarnation] of after.entries()) expect(incarnation).not.toBe(before[index]);
      expect(await heal()).toEqual(healed);
    });

    test("latency without its requested byte limit is not confirmed", async () => {
      const shape: Links["shape"] = (links) => partOf(cluster, "links").shape(links, { latencyMs: 150 });
      const { stages, heal } = await carryOut(
        resourceFault("latency and limited data"),
        withStubs(cluster, { links: { shape } }),
      );
      expect(stages.slice(0, 2)).toEqual(["requested", "unconfirmed"]);
      await cluster.healEverything();
      expect(await heal()).toEqual(healed);
    });

    const cases: readonly (readonly [string, string, Stubs])[] = [
      ["a kill", "kill", { processes: { kill: nothing } }],
      ["a pause", "pause", { processes: { pause: nothing } }],
      ["a restart", "restart", { processes: { kill: nothing } }],
      ["a cut by reset", "isolate-leader by reset", { links: { cut: nothing } }],
      ["a cut by drop", "isolate-leader by drop", { links: { cut: nothing } }],
      ["a cut by stall", "isolate-leader by stall", { links: { cut: nothing } }],
      ["latency", "latency", { links: { shape: nothing } }],
      ["a narrow link", "bandwidth", { links: { shape: nothing } }],
      ["slicing", "slicing", { links: { shape: nothing } }],
      ["limited data", "limited data", { links: { shape: nothing } }],
      ["a reset", "a reset", { links: { shape: nothing } }],
    ];
    const faultOf = (wanted: string): ListedFault =>
      faults.find(([kind]) => kind === wanted)?.[1] ?? partition("halves", "drop");

    test.each(cases)("%s that was not done is not confirmed", async (_, kind, stubs) => {
      const { stages, heal } = await carryOut(faultOf(kind), withStubs(cluster, stubs));
      expect(stages.slice(0, 2)).toEqual(["requested", "unconfirmed"]);
      await cluster.healEverything();
      expect(await heal()).toEqual(healed);
    });

    test("a cut of the wrong links is not confirmed", async () => {
      const wrong = (links: readonly DirectedLink[]): DirectedLink[] => [
        ...new Map(
          links.map((link) => {
            const from = nodes[1] ?? link.from;
            const to = nodes[2] ?? link.to;
            return link.from === nodes[0] ? [`${from}>${to}`, { from, to }] : [`${to}>${from}`, { from: to, to: from }];
          }),
        ).values(),
      ];
      const stubbed = withStubs(cluster, {
        links: {
          cut: (links, mode) => partOf(cluster, "links").cut(wrong(links), mode),
          heal: (links) => partOf(cluster, "links").heal(wrong(links)),
        },
      });
      const { stages, heal } = await carryOut(faultOf("isolate-leader by drop"), stubbed);
      expect(stages.slice(0, 2)).toEqual(["requested", "unconfirmed"]);
      await cluster.healEverything();
      expect(await heal()).toEqual(healed);
    });

    test("a heal that was skipped is not confirmed, and the final heal fixes it", async () => {
      const stubbed = withStubs(cluster, { links: { heal: nothing } });
      const { stages, heal } = await carryOutAll([faultOf("isolate-leader by drop")], stubbed, 10_000);
      expect(stages).toEqual(["requested", "confirmed-on", "heal-requested", "unconfirmed"]);
      expect(await heal()).toEqual(healed);
    });
  });
}
