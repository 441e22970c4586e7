// Tests which violations count as the stored failure.
import { expect, test } from "vitest";
import { firstSeenMs, sameFailure } from "./same-failure.js";

const seen = (name: string) => ({ class: name, checker: "", fingerprint: name, sentence: "" });
const stored = [seen("lost write"), seen("unavailable")];

test("a loss counts under its other classes, but its lesser companions do not", () => {
  const later = ["forked CAS", "stale read", "unavailable", "G2-item"].map(seen);
  expect(later.map(sameFailure(stored).matches)).toEqual([true, true, false, false]);
  expect(later.some(sameFailure([seen("crash")]).matches)).toBe(false);
});

test("a stale read is no loss if the log or the documentation explains it", () => {
  const { matches } = sameFailure(stored);
  expect(matches({ ...seen("stale read"), evidence: "decided-log" })).toBe(false);
  expect(matches({ ...seen("stale read"), documented: { sentence: "", source: "" } })).toBe(false);
});

test("the user's classes replace the choice, if the run has one of them", () => {
  expect(stored.map(sameFailure(stored, ["unavailable"]).matches)).toEqual([false, true]);
  expect(() => sameFailure(stored, ["crash"])).toThrow("no such violation");
});

test("a loss has the time at which it was seen, not that of its write", () => {
  const written = { checker: "acknowledged", timeNs: 1e9 };
  expect(firstSeenMs([written, { checker: "linearizability", timeNs: 4e9 }])).toBe(4000);
  expect(firstSeenMs([written, { checker: "agreement", timeNs: null }])).toBe(Infinity);
});
