// The three partial connectivity cases of the Omni-Paxos paper (Ng, Haridi, Carbone, EuroSys 2023,
// section 2) and the one-way cuts of a leader, each with 20 seeds of the simulated cluster: the
// group serves again within four heartbeat periods and their replies.
import { expect, test } from "vitest";
import type { CutMode, NodeName } from "../../cluster/index.js";
import { createRandom, type Random } from "../../common/index.js";
import { createSimulatedDriver, World } from "../../extensions/simulation/cluster/index.js";
import { deterministicSystem } from "./runtime/deterministic.js";
import { tickMs, timing } from "./runtime/timing.js";
import { isNightly } from "../../test/testing/cases.js";

const modes: readonly CutMode[] = ["reset", "drop", "stall"];
const cases = Array.from({ length: isNightly ? 20 : 6 }, (_, at) => ({ seed: at + 1, mode: modes[at % 3] ?? "reset" }));

/**
 * Links and disks that are far faster than a heartbeat, so that the bound is one on the election.
 */
const quiet = {
  latencyNs: 1e6,
  tailChance: 0,
  resetEveryMs: 0,
  clientLatencyNs: 1e5,
  fsyncNs: 1e6,
  slowFsyncChance: 0,
  driftPpm: 1_000,
};
const heartbeatMs = timing.heartbeat * tickMs;
/** Each period ends with a tick after the replies. */
const limitMs = 4 * (heartbeatMs + tickMs);

/** A group under load that is led. */
class Group {
  readonly random: Random;
  readonly leader: NodeName;
  readonly others: readonly NodeName[];
  readonly #world: World;
  readonly #mode: CutMode;
  /** When the latest of the operations that were answered had begun. */
  #servedMs = 0;

  constructor(nodes: number, { seed, mode }: (typeof cases)[number]) {
    this.random = createRandom(seed, "partial connectivity");
    this.#mode = mode;
    this.#world = new World({ seed, nodes, replication: nodes, system: deterministicSystem, pinned: quiet });
    for (const name of this.#world.names) this.#world.start(name);
    this.#load();
    this.run(800 + this.random.unit() * heartbeatMs);
    const leader = this.leading();
    if (leader === null) throw new Error("no node came to lead the group");
    this.leader = leader;
    this.others = this.#world.names.filter((name) => name !== leader);
  }

  /** Ballots under which a node has led. */
  get leaderships(): number {
    return this.#world.invariants?.leaderships ?? 0;
  }

  run(ms: number): void {
    const { queue } = this.#world;
    // Virtual time moves from event to event: without this one it could stand still.
    const { timeNs } = queue.after(ms * 1e6, () => undefined);
    this.#world.runUntil(timeNs);
  }

  cut(from: NodeName, to: NodeName): void {
    this.#world.cut({ from, to }, this.#mode);
  }

  /** Both ways between all pairs of these nodes. */
  part(...names: readonly NodeName[]): void {
    for (const from of names) for (const to of names) if (from !== to) this.cut(from, to);
  }

  /**
   * Until an operation that begins after now is answered; Infinity when none is within the limit.
   */
  msToService(): number {
    const beganMs = this.#nowMs;
    while (this.#servedMs <= beganMs && this.#nowMs - beganMs < limitMs) this.run(5);
    return this.#servedMs > beganMs ? this.#nowMs - beganMs : Infinity;
  }

  /** The node that leads under the greatest ballot. */
  leading(): NodeName | null {
    const leaders = this.#world.nodes.flatMap(({ name, node }) => {
      const seen = node?.inspect() ?? null;
      return seen?.leads === true ? [{ name, ballot: seen.ballot[0] ?? 0 }] : [];
    });
    return leaders.toSorted((one, other) => other.ballot - one.ballot)[0]?.name ?? null;
  }

  get #nowMs(): number {
    return this.#world.queue.nowNs / 1e6;
  }

  /** A client a node, which asks again soon after it was answered or gave up. */
  #load(): void {
    const driver = createSimulatedDriver(this.#world);
    const ask = (thread: number, node: NodeName): void => {
      const beganMs = this.#nowMs;
      const done = ({ outcome }: { readonly outcome: string }): void => {
        if (outcome === "ok") this.#servedMs = Math.max(this.#servedMs, beganMs);
        else driver.retire(thread);
        driver.at(driver.now() + 30e6, () => ask(thread, node));
      };
      const operation = { function: "put", key: "k", input: thread };
      driver.invoke({ thread, node, ...operation, timeoutMs: 50 }, { called() {}, returned() {}, done });
    };
    for (const [at, node] of this.#world.names.entries()) ask(at, node);
  }
}

test.each(cases)("quorum loss, $mode, seed $seed: the only node that hears a majority takes over", (one) => {
  const group = new Group(5, one);
  const hub = group.random.pick(group.others);
  group.part(group.leader, ...group.others.filter((name) => name !== hub));
  expect(group.msToService()).toBeLessThan(limitMs);
  expect(group.leading()).toBe(hub);
});

test.each(cases)("constrained election, $mode, seed $seed: it takes over too if it missed the log's end", (one) => {
  const group = new Group(5, one);
  const { leader, others } = group;
  const hub = group.random.pick(others);
  group.part(leader, hub);
  group.run(heartbeatMs / 3);
  const rest = others.filter((name) => name !== hub);
  group.part(...rest);
  for (const name of rest) group.part(leader, name);
  expect(group.msToService()).toBeLessThan(limitMs);
  expect(group.leading()).toBe(hub);
});

test.each(cases)("chained, $mode, seed $seed: the ends of a row of three do not depose each other for ever", (one) => {
  const group = new Group(3, one);
  group.part(group.leader, group.random.pick(group.others));
  expect(group.msToService()).toBeLessThan(limitMs);
  const before = group.leaderships;
  group.run(30 * heartbeatMs);
  expect(group.leaderships - before).toBeLessThanOrEqual(1);
  expect(group.msToService()).toBeLessThan(limitMs);
});

test.each(cases)("a leader that no peer hears is replaced: $mode, seed $seed", (one) => {
  const group = new Group(3, one);
  for (const other of group.others) group.cut(group.leader, other);
  expect(group.msToService()).toBeLessThan(limitMs);
  expect(group.others).toContain(group.leading());
});

test.each(cases)("a leader that hears no peer is replaced: $mode, seed $seed", (one) => {
  const group = new Group(3, one);
  for (const other of group.others) group.cut(other, group.leader);
  expect(group.msToService()).toBeLessThan(limitMs);
  expect(group.others).toContain(group.leading());
});
