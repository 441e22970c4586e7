// Tests how runs are counted, and how a failure gets its fingerprints.
import { expect, test } from "vitest";
import type { Signature } from "../signature.js";
import { isHopeless, tallyOf, withFingerprints, type SeedResult } from "./evidence.js";

const ran = (seed: number | null, valid: SeedResult["valid"], ...fingerprints: readonly string[]): SeedResult => {
  const violations = fingerprints.map((fingerprint) => ({ class: "stale read" as const, fingerprint }));
  return { seed, ...(valid === undefined ? {} : { valid }), violations, summary: "" };
};
const byFingerprint: Signature = { classes: ["stale read"], fingerprints: ["get"] };
const byClass: Signature = { classes: ["stale read"] };

test("another failure of the same class, an unknown verdict and a crash are inconclusive", () => {
  const results = [ran(1, false, "get"), ran(2, false, "cas"), ran(3, "unknown"), ran(4, undefined), ran(5, true)];
  expect(tallyOf(results, byFingerprint)).toEqual({ reproduced: 1, clean: 1, other: 1, unknown: 2 });
  const others = Array.from({ length: 40 }, (_, seed) => ran(seed, false, "cas"));
  expect(tallyOf(others, byFingerprint).reproduced).toBe(0);
  expect(isHopeless(tallyOf(others, byFingerprint), 40)).toBe(true);
});

test("the recorded run enters no tally", () => {
  expect(tallyOf([ran(null, false, "get"), ran(null, true)], byFingerprint)).toMatchObject({ reproduced: 0, clean: 0 });
});

test("a record of classes gets the fingerprint of its own schedule, if other seeds show that too", () => {
  const own = ran(null, false, "get");
  expect(withFingerprints(byClass, [ran(1, false, "cas"), ran(2, false, "get"), own]).fingerprints).toEqual(["get"]);
  expect(withFingerprints(byClass, [ran(1, false, "cas"), own]).fingerprints).toEqual(["cas"]);
  expect(withFingerprints(byClass, [ran(1, true)]).fingerprints).toBeUndefined();
});
