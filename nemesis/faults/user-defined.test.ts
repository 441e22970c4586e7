// A user's fault in whole simulated runs: it is drawn, confirmed, reported and repeated, and a
// mistake in it neither passes nor counts against the system.
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { folderWith } from "../../cli/testing/perform.js";
import { partOf, type Cluster, type NodeName } from "../../cluster/index.js";
import { defineFault, faults, prepare, run, schedule, simulation, store, workloads } from "../../library/index.js";
import type { Active, Nemesis, Run, Test } from "../../library/index.js";
import { storedTest } from "../../plan/prepare.js";
import { nemesisNamed } from "../../plan/names.js";
import { faultsOf, trialsIn } from "../schedule.js";
import "../../system/extension.js";
import "../../extensions/simulation/extension.js";

/** Stops the targets' processes, and looks at their state. */
async function stop({ processes }: Cluster, nodes: readonly NodeName[]): Promise<Active> {
  const are = (wanted: string) => async () =>
    (await Promise.all(nodes.map((node) => processes.observe(node)))).every(({ state }) => state === wanted);
  await Promise.all(nodes.map((node) => processes.pause(node)));
  const heal = () => Promise.all(nodes.map((node) => processes.resume(node)));
  return { seenOn: are("paused"), heal, seenOff: are("running") };
}

const given: unknown[] = [];
const nap = defineFault({
  kind: "nap",
  fields: { depth: { min: 1, max: 1_000 }, place: ["bed", "sofa"] },
  start(cluster, nodes, fields) {
    given.push(fields);
    return stop(cluster, nodes);
  },
});

const system = await store();
const load = { timeLimitMs: 9_500, ratePerS: 10, keys: 1, concurrency: 3 };
const baseTest: Test = { system, on: simulation(), workload: workloads.register, nodes: 3, seed: 1, load };
const options = () => ({ results: folderWith({}).cwd });
const drawnBy = async (nemesis: Nemesis, more: Partial<Test> = {}) =>
  faultsOf((await prepare({ ...baseTest, nemesis, ...more })).plan.nemesis);
const historyOf = ({ directory }: Run): readonly string[] =>
  readFileSync(directory.historyFile, "utf8").split("\n").slice(1);

test("it is mixed with built-in kinds, confirmed, named in the history, and repeated from its plan", async () => {
  const first = await run({ ...baseTest, nemesis: faults("kill", nap) }, options());
  expect(first.verdict.unknown).toEqual([]);
  expect(first.verdict.valid).toBe(true);
  const plan = JSON.parse(readFileSync(first.directory.planFile, "utf8")) as Run["plan"];
  expect(
    faultsOf(plan.nemesis)
      .map(({ kind }) => kind)
      .toSorted(),
  ).toEqual(["kill", "nap"]);
  const [fields] = given as readonly { readonly depth: number; readonly place: string }[];
  expect(faultsOf(plan.nemesis)).toContainEqual(expect.objectContaining(fields));
  const own = historyOf(first).filter((line) => line.includes('"kind":"nap"'));
  expect(own.map((line) => /"stage":"([a-z-]+)"/.exec(line)?.[1]).join()).toBe(
    "requested,confirmed-on,heal-requested,confirmed-off",
  );
  expect(own[0]).toContain(`"title":"nap, depth ${fields?.depth}, place ${fields?.place}"`);
  const again = await run({ ...baseTest, nemesis: schedule(trialsIn(plan.nemesis), nap) }, options());
  const eventsOf = (ran: Run) => historyOf(ran).map((line): unknown => line && JSON.parse(line));
  expect(eventsOf(again)).toEqual(eventsOf(first));
});

test("the seed decides its times, its target and its fields", async () => {
  const drawn = await Promise.all([1, 1, 2].map((seed) => drawnBy(faults(nap), { seed })));
  expect(drawn[0]).toEqual(drawn[1]);
  expect(drawn[0]).not.toEqual(drawn[2]);
  const atLeader = defineFault({ kind: "doze", target: "leader", start: stop });
  expect((await drawnBy(faults(atLeader)))[0]).toMatchObject({ target: { by: "leader", group: 0 } });
  expect(await drawnBy(faults(nap), { nodes: 1, replication: 1 })).not.toEqual([]);
});

test("each seed draws it, however many kinds compete, and a load without room for it is refused", async () => {
  const nemesis = faults("kill", "pause", "partition", nap);
  for (const seed of [1, 2, 3, 4, 5, 6])
    expect((await drawnBy(nemesis, { seed })).map(({ kind }) => kind)).toContain("nap");
  await expect(drawnBy(nemesis, { load: { timeLimitMs: 3_000 } })).rejects.toThrow(
    "too short for a fault: raise --time-limit",
  );
});

test("a system brings it to --nemesis and to stored plans; without it both are refused", async () => {
  const bringing = { ...system, faults: [nap] };
  const { plan } = await prepare({ ...baseTest, system: bringing, nemesis: nemesisNamed("nap", bringing) });
  expect(faultsOf(plan.nemesis)).toEqual(await drawnBy(faults(nap)));
  expect(await drawnBy(schedule(trialsIn(plan.nemesis)), { system: bringing })).toEqual(faultsOf(plan.nemesis));
  expect(storedTest(plan, bringing).plan).toBe(plan);

  const advice = 'got "nap". If this kind is yours, add it to `faults` of the system, or pass it to schedule()';
  expect(() => nemesisNamed("nap", system)).toThrow('unknown preset, family or kind of fault "nap"');
  expect(() => storedTest(plan, system)).toThrow(advice);
  await expect(run({ system, on: baseTest.on, workload: baseTest.workload, plan }, options())).rejects.toThrow(advice);
  await expect(drawnBy(schedule(trialsIn(plan.nemesis)))).rejects.toThrow(advice);
  await expect(drawnBy(faults("nap"))).rejects.toThrow(advice);
});

describe("the verdict is unknown, and says why, if", () => {
  const never = () => new Promise<never>(() => undefined);
  const fails = (): never => {
    throw new Error("no luck");
  };
  const except = (part: object) => async (cluster: Cluster, nodes: readonly NodeName[]) => ({
    ...(await stop(cluster, nodes)),
    ...part,
  });
  const once = [{ kind: "odd", target: { by: "follower", group: 0 }, at_ms: 100, for_ms: 100, glitch: true }];
  const short = { ...baseTest, load: { ...load, timeLimitMs: 1_000, ratePerS: 2 } };

  test.for([
    ["start throws", fails, "may still be on: start failed: no luck"],
    ["start hangs", never, "start failed: the call took longer than 10000 ms"],
    ["start gives nothing", () => undefined as never, "the result of start: expected { seenOn, heal, seenOff }"],
    ["it is never seen on", except({ seenOn: () => false }), "never confirmed at its target: seenOn gave false"],
    ["seenOn gives something truthy", except({ seenOn: () => [] }), "seenOn failed: expected true, false or"],
    ["seenOn hangs", except({ seenOn: never }), "seenOn failed: the call took longer than 10000 ms"],
    ["heal throws, though it is seen off", except({ heal: fails, seenOff: () => true }), "heal failed: no luck"],
    ["heal hangs", except({ heal: never }), "heal failed: the call took longer than 10000 ms"],
    ["it is never seen off", except({ seenOff: () => false }), "may still be on: seenOff gave false"],
  ] as const)("%s", async ([, start, message]) => {
    const { verdict } = await run(
      { ...short, nemesis: schedule(once, defineFault({ kind: "odd", start })) },
      options(),
    );
    expect(verdict.valid).toBe("unknown");
    expect(verdict.unknown.map((reason) => reason.message).join("\n")).toContain(message);
  });

  test("it stays on and keeps the system from serving", async () => {
    const start = (cluster: Cluster): Active => {
      const links = cluster.nodes.flatMap((from) => cluster.nodes.flatMap((to) => (to === from ? [] : { from, to })));
      // Like a firewall's rule, which the final heal knows nothing of.
      cluster.healEverything = async () => undefined;
      void partOf(cluster, "links").cut(links, "drop");
      return { seenOn: () => true, heal: fails, seenOff: () => false };
    };
    const { verdict } = await run(
      { ...short, nemesis: schedule(once, defineFault({ kind: "odd", start })) },
      options(),
    );
    expect([verdict.valid, verdict.violations]).toEqual(["unknown", []]);
  });
});

test.for([
  [{ kind: "My fault" }, "kind: expected lower-case letters"],
  [{ start: undefined }, "start: expected a function"],
  [{ heal: () => undefined }, "unknown field heal; use kind, fields, target, start"],
  [{ fields: { size: 3 } }, "fields.size: expected { min, max }, or a list of strings"],
  [{ fields: { size: { min: 2, max: 1 } } }, "fields.size: min is above max"],
  [{ fields: { for_ms: ["long"] } }, "fields.for_ms: Minos uses this name"],
  [{ target: "king" }, "target: expected one of leader"],
] as const)("a definition with %j is refused", ([change, message]) => {
  expect(() => defineFault({ kind: "odd", start: stop, ...change } as never)).toThrow(message);
});

test("a wrong field, a taken name and a bare object are refused before anything starts", async () => {
  const deep = { kind: "nap", target: { by: "all" }, at_ms: 0, for_ms: 2_000, depth: 5_000, place: "bed" };
  await expect(drawnBy(schedule([deep], nap))).rejects.toThrow("faults[0].depth: expected at most 1000");
  await expect(drawnBy(faults(defineFault({ kind: "kill", start: stop })))).rejects.toThrow("named kill; rename yours");
  await expect(drawnBy(faults({ kind: "odd", start: stop } as never))).rejects.toThrow("created with defineFault()");
});
