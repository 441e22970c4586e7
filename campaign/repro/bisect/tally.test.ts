// Tests how runs are counted, and how a failure gets its fingerprints.
import { expect, test } from "vitest";
import type { Failure } from "./failure.js";
import { isBad, isHopeless, tallyOf, withFingerprints, type SeedResult } from "./tally.js";

const ran = (seed: number | null, valid: SeedResult["valid"], ...fingerprints: readonly string[]): SeedResult => {
  const violations = fingerprints.map((fingerprint) => ({ class: "stale read" as const, fingerprint }));
  return { seed, ...(valid === undefined ? {} : { valid }), violations, summary: "" };
};
const byFingerprint: Failure = { classes: ["stale read"], fingerprints: ["get"] };
const byClass: Failure = { classes: ["stale read"], fingerprints: null };

test("another failure of the same class, an unknown verdict and a crash are inconclusive", () => {
  const results = [ran(1, false, "get"), ran(2, false, "cas"), ran(3, "unknown"), ran(4, undefined), ran(5, true)];
  expect(tallyOf(results, byFingerprint)).toEqual({ shown: 1, silent: 1, other: 1, unknown: 2, recorded: null });
  const others = Array.from({ length: 40 }, (_, seed) => ran(seed, false, "cas"));
  expect(isBad(tallyOf(others, byFingerprint))).toBe(false);
  expect(isHopeless(tallyOf(others, byFingerprint), 40)).toBe(true);
});

test("the recorded schedule makes a commit bad by showing it, and not good by its silence", () => {
  expect(isBad(tallyOf([ran(null, false, "get")], byFingerprint))).toBe(true);
  expect(tallyOf([ran(null, true)], byFingerprint)).toMatchObject({ silent: 0, recorded: false });
});

test("a record of classes gets the fingerprint of its own schedule, if other seeds show that too", () => {
  const own = ran(null, false, "get");
  expect(withFingerprints(byClass, [ran(1, false, "cas"), ran(2, false, "get"), own]).fingerprints).toEqual(["get"]);
  expect(withFingerprints(byClass, [ran(1, false, "cas"), own]).fingerprints).toEqual(["cas"]);
  expect(withFingerprints(byClass, [ran(1, true)]).fingerprints).toBeNull();
});
