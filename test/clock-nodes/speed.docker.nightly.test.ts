// One faster clock for all nodes, on each backend: it outlasts restarts and power cuts, takes faults of clocks, and
// lets no correct store of leases look wrong.
import { setTimeout as elapse } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { nodeName, nodeNames, partOf, type Backend, type NodeName, type System } from "../../cluster/index.js";
import { local } from "../../cluster/local/backend.js";
import { docker } from "../../docker/backend.js";
import { describeWithCompose, writeProject } from "../../docker/compose/testing/tiny-project.js";
import { fieldOf } from "../../history/index.js";
import { compose } from "../../library/index.js";
import { faults, schedule } from "../../nemesis/index.js";
import { highestSpeed, prepare, run } from "../../run/index.js";
import { builtInWorkloads } from "../../workloads/index.js";
import { lenientRequirements, temporaryFolder } from "../testing/minos.js";
import { tinySystem } from "../tiny-system/description.js";
import { changeClock, python, systemOf, validAndConfirmed, traced } from "./one-node.js";
import { mutex } from "../../extensions/objects/workloads/mutex.js";

const speed = 4;
const n1 = nodeName("n1");
const n2 = nodeName("n2");
const size = { nodes: 2, replication: 2 };

async function composed(more: Parameters<typeof writeProject>[3] = {}) {
  const file = await writeProject(temporaryFolder(), tinySystem(), nodeNames(2), more);
  return compose({ file, system: tinySystem() });
}

async function bootFast(parts: { readonly system: System; readonly on: Backend }) {
  const test = { ...parts, ...size, speed, workload: builtInWorkloads.register, nemesis: faults("none") };
  const { system, on, plan } = await prepare(test);
  const identity = { runId: `speed-${process.pid}-${Date.now()}`, directory: temporaryFolder() };
  const options = { ...identity, system, plan, nodes: nodeNames(2), replication: 2 };

  const cluster = await on.create({ ...options, prepare: ["power-cut"] });
  onTestFinished(async () => expect((await cluster.teardown()).leftBehind).toEqual([]));
  await cluster.boot(AbortSignal.timeout(60_000));
  return cluster;
}

await describeWithCompose("a faster clock", () => {
  test.for([
    ["local", async () => ({ system: tinySystem(), on: local() })],
    ["docker", async () => ({ system: tinySystem(), on: docker() })],
    ["compose", composed],
  ] as const)("on %s, all nodes agree on it, also after a kill and a power cut", async ([, partsOf]) => {
    const cluster = await bootFast(await partsOf());
    const readClocks = async (node: NodeName) => {
      const clock = fieldOf((await cluster.status(node, AbortSignal.timeout(5_000))).extra, "clock");
      return { wallMs: Number(fieldOf(clock, "wallMs")), monotonicMs: Number(fieldOf(clock, "monotonicMs")) };
    };
    const restart = async (end: () => Promise<unknown>): Promise<void> => {
      await end();
      await expect.poll(async () => (await cluster.processes.observe(n1)).state).toBe("exited");
      await cluster.processes.start(n1);
      await expect.poll(() => readClocks(n1).catch(() => null), { timeout: 20_000 }).not.toBeNull();
    };
    /** The time of day never goes back from one reading to the next, whichever node gives it. */
    const expectAgreement = async (): Promise<void> => {
      const timesMs: number[] = [];
      for (const node of [n2, n1, n2]) timesMs.push((await readClocks(node)).wallMs);
      expect(timesMs).toEqual(timesMs.toSorted((one, other) => one - other));
    };

    const first = await readClocks(n1);
    await elapse(500);
    const second = await readClocks(n1);
    expect(second.wallMs - first.wallMs).toBeGreaterThan(0.95 * speed * 500);
    expect(second.monotonicMs - first.monotonicMs).toBeGreaterThan(0.95 * speed * 500);
    await expectAgreement();

    await restart(() => cluster.processes.kill(n1));
    expect((await readClocks(n1)).monotonicMs).toBeGreaterThan(second.monotonicMs);
    await expectAgreement();

    await restart(() => partOf(cluster, "power").cut(n1, { hangMs: 0, flush: false }));
    await expectAgreement();
  });

  test("a compose file with a service that is no node keeps speed 1, unless it states a higher one", async () => {
    const highestOf = async (extension: object) => {
      const parts = await composed({ "x-minos": { exclude: ["n2"], ...extension } });
      return highestSpeed({ ...parts, plan: { nodes: 1, replication: 1 } });
    };

    expect(await highestOf({})).toMatchObject({ factor: 1, why: expect.stringContaining("n2 would keep") as string });
    expect(await highestOf({ max_speed: 3 })).toMatchObject({ factor: 3, isPromised: true });
  });

  test.for([
    { kind: "clock-jump", offset_ms: -86_400_000 },
    { kind: "clock-rate", rate: 0.5 },
  ] as const)("$kind is confirmed on top of it", async (fault) => {
    expect(await changeClock(python(), local(), fault, speed)).toEqual(validAndConfirmed);
  });

  test("a node that cannot follow it is refused with the reason", async () => {
    const running = changeClock(traced(python()), local(), { kind: "pause" }, speed);
    await expect(running).rejects.toThrow("the highest speed is 1: on n1, tracer.py starts a tracer");
  });

  test("a correct store of leases is valid, although its leases end after a quarter of their time", async () => {
    const functions = ["lease-acquire", "fenced-write", "lease-release"];
    const { verdict } = await run(
      {
        system: { ...systemOf(python()), functions, maxSpeed: speed },
        on: local(),
        workload: mutex,
        nemesis: schedule([{ kind: "pause", target: { by: "all" }, at_ms: 1_000, for_ms: 700, glitch: true }]),
        nodes: 1,
        speed,
        load: { timeLimitMs: 5_000, ratePerS: 60, keys: 1, operationTimeoutMs: 5_000, options: { stall_every: 4 } },
        requirements: lenientRequirements,
      },
      { results: temporaryFolder() },
    );

    expect([verdict.valid, verdict.speed?.by], verdict.summary).toEqual([true, "clock"]);
  });
});
