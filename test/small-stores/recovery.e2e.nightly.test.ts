// A store that recovers only in part is unavailable. A store that recovers slowly, but in full, is valid.
import { expect, test } from "vitest";
import { describeWithPowerCuts } from "../../cluster/local/testing/require-power-cuts.js";
import { lenientPlan } from "../testing/minos.js";
import { asLocalProcess, runSmallStore, smallStoreFile } from "./small-stores.js";

/** The options of a short run that kills one node. */
function killing(node: string): readonly string[] {
  const kill = { kind: "kill", target: { by: "name", nodes: [node] }, at_ms: 1_500, for_ms: 300, glitch: true };
  return lenientPlan({ time_limit_ms: 4_000, faults: [kill] });
}

const pacedRestart = {
  kind: "restart",
  how: "kill",
  target: { by: "name", nodes: ["n1"] },
  at_ms: 0,
  for_ms: 1,
  glitch: true,
  paced: true,
};

async function violationsOf(args: readonly string[]): Promise<readonly string[]> {
  const { violations } = await runSmallStore(args);
  return violations.map(({ fingerprint, message }) => `${fingerprint}: ${message}`);
}

test("a store that never accepts a write again is unavailable", async () => {
  // One restart in six finds a full segment, and the store then stays stuck. Three runs in a million miss that.
  const faults = Array.from({ length: 70 }, () => pacedRestart);
  expect(await violationsOf([...asLocalProcess("read_only_for_good"), ...lenientPlan({ faults })])).toEqual([
    expect.stringMatching(/^unavailable\/availability\/writes: The system accepted no write .*the segment is full/),
  ]);
});

test("a store that never accepts a write of one key again is unavailable", async () => {
  // On a busy machine, each of many keys gets so few writes that their failures could be chance.
  const fewKeys = ["--keys", "2"];

  expect(await violationsOf([...asLocalProcess("stuck_key"), ...killing("n1"), ...fewKeys])).toEqual([
    expect.stringMatching(/^unavailable\/availability\/key-writes: .* of key .*the key is locked/),
  ]);
});

describeWithPowerCuts("a store that answers its lost values with errors", () => {
  test("is unavailable, although the load would overwrite them", async () => {
    const powerCuts = ["--nemesis", "power-cut", "--time-limit", "15s"];
    expect(await violationsOf([...asLocalProcess("unreadable"), ...powerCuts])).toEqual([
      expect.stringMatching(/^unavailable\/availability\/reads: Node n1 .*checksum mismatch/),
    ]);
  });
});

test("a store that cannot read the keys that were written only once is unavailable", async () => {
  const plan = lenientPlan({ faults: [pacedRestart] });
  expect(await violationsOf([...asLocalProcess("loses_cold_keys"), ...plan])).toEqual([
    expect.stringMatching(/^unavailable\/availability\/reads: Node n1 .*once\d.*the index has no such block/),
  ]);
});

test("one node of three that hangs while it starts is unavailable", async () => {
  const system = ["--system", smallStoreFile("hanging-replica.mjs"), "--nodes", "3", "--recovery-bound", "3s"];
  expect(await violationsOf([...system, ...killing("n2")])).toEqual([
    expect.stringMatching(/^unavailable\/availability\/start: Node n2 did not come back .* never got ready/),
  ]);
});

test("the only node, which opens its port and hangs, is unavailable", async () => {
  expect(await violationsOf([...asLocalProcess("hangs_at_start"), ...killing("n1")])).toEqual([
    expect.stringMatching(/^unavailable\/availability\/group: .*Node n1 did not come back/),
  ]);
});

test("a store that replays slowly, is read-only at first and warms up its cache is valid", async () => {
  const { valid, violations, unknown } = await runSmallStore([
    ...asLocalProcess("recovers_in_steps"),
    ...killing("n1"),
  ]);
  expect({ valid, violations, unknown }).toEqual({ valid: true, violations: [], unknown: [] });
});
