// Tests freezing on a fake cluster: all nodes pause at once, nothing changes meanwhile, and a
// time-out or interrupt releases them.
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { Cluster, NodeName, ProcessObservation } from "../../../cluster/index.js";
import { nodeNames } from "../../../cluster/index.js";
import { eventually, inVirtualTime } from "../../../test/testing/clock.js";
import type { FrozenReport } from "../../frozen-report.js";
import { Freeze } from "./freeze.js";

const [n1, n2, n3] = nodeNames(3) as [NodeName, NodeName, NodeName];
let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "minos-freeze-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

interface Made {
  readonly cluster: Cluster;
  readonly states: Map<NodeName, ProcessObservation["state"]>;
  readonly calls: string[];
}

function madeUp(states: Made["states"], stubborn: NodeName | null = null): Made {
  const calls: string[] = [];
  const cluster: Partial<Cluster> = {
    nodes: [n1, n2, n3],
    processes: {
      start: () => expect.fail("started"),
      terminate: () => expect.fail("terminated"),
      async pause(node) {
        calls.push(`pause ${node}`);
        if (states.get(node) !== "running") throw new Error(`${node} does not run`);
        if (node === stubborn) throw new Error("unable to freeze");
        states.set(node, "paused");
      },
      async resume(node) {
        calls.push(`resume ${node}`);
        states.set(node, "running");
      },
      async kill(node) {
        calls.push(`kill ${node}`);
      },
      async observe(node) {
        return { state: states.get(node) } as ProcessObservation;
      },
    },
    inspection: {
      attachLine: async (node) => `attach ${node}`,
      copyData: async (node, to) => {
        if (node === n3) throw new Error("no data");
        mkdirSync(to, { recursive: true });
        writeFileSync(join(to, "log"), `data of ${node}`);
      },
    },
  };
  return { cluster: cluster as Cluster, states, calls };
}

const running = (): Made["states"] => new Map([n1, n2, n3].map((node) => [node, "running"]));

function freezeOf(made: Made, waitMs: number, signal = new AbortController().signal, notes: string[] = []): Freeze {
  return new Freeze({
    cluster: made.cluster,
    directory,
    waitMs,
    signal,
    statusOf: () => null,
    note: (text) => void notes.push(text),
  });
}

const stored = (): FrozenReport =>
  JSON.parse(readFileSync(join(directory, "frozen", "frozen.json"), "utf8")) as FrozenReport;

test("every node is paused, copied, given an attach line, and resumed after the release", async () => {
  const made = madeUp(running());
  const notes: string[] = [];
  const report = await freezeOf(made, 0, undefined, notes).begin();
  expect(made.calls).toEqual(["pause n1", "pause n2", "pause n3", "resume n1", "resume n2", "resume n3"]);
  expect(report.nodes.map(({ node, state, attach, data }) => [node, state, attach, data])).toEqual([
    ["n1", "paused", "attach n1", join("frozen", "n1", "data")],
    ["n2", "paused", "attach n2", join("frozen", "n2", "data")],
    ["n3", "paused", "attach n3", null],
  ]);
  expect(report).toMatchObject({ released: "nobody waits" });
  expect(report.all_paused_after_ms).toBe(Math.max(...report.nodes.map((node) => node.confirmed_after_ms ?? Infinity)));
  expect(readFileSync(join(directory, "frozen", "n2", "data", "log"), "utf8")).toBe("data of n2");
  expect(existsSync(join(directory, "frozen", "n3", "status.json"))).toBe(true);
  expect(notes).toContain("frozen: n3  attach n3; its data could not be copied: no data");
  expect(stored()).toEqual(report);
});

test("if pausing is slow, all nodes are halted first, and that time is reported", async () => {
  const made = madeUp(running());
  const pauseMs = 60;
  const processes: Cluster["processes"] = {
    ...made.cluster.processes,
    async suspendNow(node) {
      made.calls.push(`hold ${node}`);
      return node !== n3;
    },
    async pause(node) {
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
      await made.cluster.processes.pause(node);
    },
  };
  const cluster = { ...made.cluster, processes };
  const { nodes } = await inVirtualTime(freezeOf({ ...made, cluster }, 0).begin());
  expect(made.calls.slice(0, 6)).toEqual(["hold n1", "hold n2", "hold n3", "pause n1", "pause n2", "pause n3"]);
  expect(nodes.map(({ state }) => state)).toEqual(["paused", "paused", "paused"]);
  const [first = pauseMs, , last = 0] = nodes.map(({ confirmed_after_ms: ms }) => ms ?? undefined);
  expect(first).toBeLessThan(last);
  expect(last).toBeGreaterThanOrEqual(pauseMs);
});

test("a node that was down stays down; one that a fault had paused counts as paused", async () => {
  const made = madeUp(
    new Map([
      [n1, "exited"],
      [n2, "paused"],
      [n3, "running"],
    ]),
  );
  const { nodes, all_paused_after_ms: ms } = await freezeOf(made, 0).begin();
  expect(nodes.map(({ state }) => state)).toEqual(["down", "paused", "paused"]);
  expect(ms).not.toBeNull();
  expect(made.calls.filter((call) => call.startsWith("resume"))).toEqual(["resume n2", "resume n3"]);
});

test("a node that cannot be paused is named, even if it was halted, and there is no total time", async () => {
  const made = madeUp(running(), n2);
  const cluster: Cluster = { ...made.cluster, processes: { ...made.cluster.processes, suspendNow: async () => true } };
  const { nodes, all_paused_after_ms: ms } = await inVirtualTime(freezeOf({ ...made, cluster }, 0).begin());
  expect(nodes.map(({ state, problem }) => [state, problem])).toEqual([
    ["paused", null],
    ["not paused", "unable to freeze"],
    ["paused", "its data could not be copied: no data"],
  ]);
  expect(ms).toBeNull();
});

test("a freeze blocks changes and stops timers and the clock; Ctrl-C ends it", async () => {
  const made = madeUp(running());
  const asked = new AbortController();
  const freeze = freezeOf(made, 3_600_000, asked.signal);
  const guarded = freeze.guarded(made.cluster);
  await guarded.processes.kill(n1);
  const done = freeze.begin();
  await expect(guarded.processes.kill(n1)).rejects.toThrow("Minos has frozen the cluster");
  await expect(guarded.processes.observe(n1)).resolves.toMatchObject({ state: "paused" });
  let over = false;
  const timer = freeze.delay(1, new AbortController().signal).then(() => {
    over = true;
  });
  const before = freeze.nowMs();
  await eventually(() => existsSync(join(directory, "frozen", "frozen.json")));
  await vi.advanceTimersByTimeAsync(60_000);
  expect(stored().released).toBeNull();
  expect(over).toBe(false);
  expect(freeze.nowMs()).toBe(before);
  asked.abort();
  await guarded.processes.kill(n2);
  expect(await done).toMatchObject({ released: "asked to" });
  await inVirtualTime(timer);
  expect(made.calls.filter((call) => call.startsWith("kill"))).toEqual(["kill n1", "kill n2"]);
});

test("it ends by itself after its time, and happens once", async () => {
  const made = madeUp(running());
  const freeze = freezeOf(made, 20);
  const [first, second] = await inVirtualTime(Promise.all([freeze.begin(), freeze.begin()]));
  expect(first).toBe(second);
  expect(first).toMatchObject({ released: "the time was over" });
  expect(made.calls.filter((call) => call === "pause n1")).toHaveLength(1);
});
