// Which clusters get the faults that aim at the protocols between peers.
import { expect, test } from "vitest";
import { drawn, limitsOf, unable } from "../testing/schedule-limits.js";

const hunt = { ...limitsOf(3, 3, 600_000), seed: 1, nemesis: "explore" };

const seeds = Array.from({ length: 20 }, (_, index) => index + 1);
const seedsWithHolds = (nodes: number): readonly number[] =>
  seeds.filter((seed) =>
    drawn({ ...hunt, ...limitsOf(nodes, nodes, 60_000), seed }).some(({ kind }) => kind === "hold-threads"),
  );

test("replicated peers get late messages", () => {
  expect(drawn(hunt).map(({ kind }) => kind)).toContain("late-messages");
});

test("some runs of a cluster hold threads, and most runs of a single node do", () => {
  const { length: ofCluster } = seedsWithHolds(3);

  expect(ofCluster).toBeGreaterThan(2);
  expect(ofCluster).toBeLessThan(12);
  expect(seedsWithHolds(1).length).toBeGreaterThan(14);
});

test("services that are no peers get the same trials as if neither fault were possible", () => {
  const capabilities = { ...unable("hold-threads"), "late-messages": unable("late-messages")["late-messages"] };
  const withHolds = { ...hunt, seed: seedsWithHolds(3)[0] ?? expect.fail("no seed holds threads") };

  expect(drawn({ ...withHolds, hasReplicatedPeers: false })).toEqual(drawn({ ...withHolds, capabilities }));
});
