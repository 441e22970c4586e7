// Drives a real workload in virtual time, against nodes that serve or refuse as the test says.
import { expect, test } from "vitest";
import { nodeNames } from "../../cluster/index.js";
import { allWorkloads, type PlannedOperation } from "../../workloads/index.js";
import { withBackOff } from "./back-off.js";

interface Scene {
  readonly ratePerS: number;
  readonly timeLimitMs: number;
  readonly nodes?: number;
  /** Default: only the first node serves. */
  readonly serves?: (node: number, nowMs: number) => boolean;
  /** How long a served operation takes. A refusal takes 0.2 ms. */
  readonly takesMs?: number;
  readonly loop?: "closed";
  readonly backsOff?: false;
}

/** Returns the node and the time of each operation. Throws if the load stands still or spins. */
function play({ ratePerS, timeLimitMs, takesMs = 1, serves = (node) => node === 0, ...scene }: Scene) {
  const nodes = nodeNames(scene.nodes ?? 3);
  const concurrency = 5 * nodes.length;
  const shape = { nodes, concurrency, ratePerS, timeLimitMs, keys: 4, operationTimeoutMs: 1_000 };
  const own = scene.loop === undefined ? {} : { loop: scene.loop };
  const groups = [{ group: 0, members: nodes }];
  const { load: whole } =
    allWorkloads()
      .get("register")
      ?.create({ ...shape, groups, groupOfKey: () => 0, own }, 1) ?? {};
  if (whole === undefined) throw new Error("no such workload");
  const load = scene.backsOff === false ? whole : withBackOff(whole, { nodes, ratePerS });
  const open = new Map<number, { operation: PlannedOperation; endsMs: number; isServed: boolean }>();
  const sent: { node: number; atMs: number }[] = [];
  for (let nowMs = 0; ;) {
    const freeThreads = [...Array(concurrency).keys()].filter((thread) => !open.has(thread));
    const step = freeThreads.length === 0 ? null : load.next({ nowMs, freeThreads });
    if (step?.type === "done") return sent;
    if (step?.type === "operation") {
      const node = step.operation.thread % nodes.length;
      const isServed = serves(node, nowMs);
      sent.push({ node, atMs: nowMs });
      open.set(step.operation.thread, { ...step, isServed, endsMs: nowMs + (isServed ? takesMs : 0.2) });
      continue;
    }
    const untilMs = step?.untilMs ?? Infinity;
    if (untilMs <= nowMs) throw new Error(`at ${nowMs} ms, the load waits until ${untilMs} ms`);
    nowMs = Math.min(untilMs, ...[...open.values()].map(({ endsMs }) => endsMs));
    if (nowMs === Infinity) throw new Error("the load waits for nothing");
    for (const [thread, { operation, endsMs, isServed }] of open) {
      if (endsMs > nowMs) continue;
      open.delete(thread);
      const output = operation.function === "cas" ? { status: "not-found", observed: null } : null;
      const reply = { output, error: null, attempts: 1, systemIndex: null };
      load.update({ nowMs, operation, reply: { ...reply, outcome: isServed ? "ok" : "fail" } });
    }
  }
}

const shareOf = (node: number, sent: ReturnType<typeof play>): number =>
  sent.filter((one) => one.node === node).length / sent.length;

test.each<Scene>([
  { ratePerS: 100, timeLimitMs: 10_000 },
  { ratePerS: 100, timeLimitMs: 10_000, nodes: 5 },
  { ratePerS: 100, timeLimitMs: 10_000, takesMs: 60 },
  { ratePerS: 20_000, timeLimitMs: 600, takesMs: 3 },
  { ratePerS: Infinity, timeLimitMs: 200 },
  { ratePerS: Infinity, timeLimitMs: 200, nodes: 5 },
  { ratePerS: Infinity, timeLimitMs: 2_000, takesMs: 10 },
])("the node that serves gets most operations, and each other node a twentieth: %o", (scene) => {
  const sent = play(scene);
  expect(shareOf(0, sent)).toBeGreaterThan(0.55);
  for (let node = 1; node < (scene.nodes ?? 3); node++) expect(shareOf(node, sent)).toBeGreaterThan(0.05);
});

test("a load whose threads have their own times does not spin, and the node that serves keeps its rate", () => {
  const sent = play({ ratePerS: 300, timeLimitMs: 3_000, loop: "closed" });
  expect(sent.filter(({ node }) => node === 0).length).toBeGreaterThan(250);
  expect(shareOf(0, sent)).toBeGreaterThan(0.45);
});

test.each([100, Infinity])("a very slow leader takes no operations from the others, at the rate %d", (ratePerS) => {
  const sent = play({ ratePerS, timeLimitMs: 5_000, takesMs: 500 });
  for (const node of [1, 2]) expect(shareOf(node, sent)).toBeGreaterThan(0.05);
});

test.each([
  ["no node", false],
  ["every node", true],
])("nothing is withheld at a given rate while %s serves", (_, isServed) => {
  const scene = { ratePerS: 100, timeLimitMs: 3_000, serves: () => isServed };
  expect(play(scene)).toEqual(play({ ...scene, backsOff: false }));
});

test("at a low rate, a new leader gets its share of the load as soon as the old one refuses", () => {
  const afterChange = [100_000, 130_000, 160_000, 190_000].flatMap((changeMs) =>
    play({
      ratePerS: 2,
      timeLimitMs: changeMs + 3_000,
      serves: (node, nowMs) => node === 0 && nowMs < changeMs,
    }).filter(({ atMs }) => atMs >= changeMs + 250),
  );
  expect(shareOf(0, afterChange)).toBeLessThan(0.55);
});

test("without a rate, nodes that all refuse get about one operation in 20 ms each", () => {
  const sent = play({ ratePerS: Infinity, timeLimitMs: 2_000, serves: () => false });
  const late = sent.filter(({ atMs }) => atMs >= 1_000);
  expect(late.length).toBeGreaterThan(140);
  expect(late.length).toBeLessThan(160);
});

test("a new leader gets load, and a deposed one keeps its own while it accepts it", () => {
  const serves = (node: number, nowMs: number): boolean => node === 0 || (node === 1 && nowMs >= 2_000);
  const late = play({ ratePerS: 200, timeLimitMs: 5_000, serves }).filter(({ atMs }) => atMs >= 2_500);
  for (const node of [0, 1]) expect(shareOf(node, late)).toBeGreaterThan(0.35);
});
