// Tests which violations count as the stored failure.
import { expect, test } from "vitest";
import {
  certainByMs,
  damagedByMs,
  describeSymptoms,
  matches,
  signatureOf,
  violationsOfFailure,
  withCause,
  type Signature,
  type Symptom,
} from "./signature.js";

const seen = (name: string) => ({ class: name, checker: "", fingerprint: name, message: "" });
const stored = [seen("lost write"), seen("unavailable")];
const isOf = (signature: Signature) => (one: Symptom) => matches(signature, one);

test("a loss counts under its other classes, but its lesser companions do not", () => {
  const later = ["forked CAS", "stale read", "unavailable", "G2-item"].map(seen);
  expect(later.map(isOf(signatureOf(stored)))).toEqual([true, true, false, false]);
  expect(later.some(isOf(signatureOf([seen("crash")])))).toBe(false);
});

test("a stored site with a key in its route fits the same route with a star, and no other", () => {
  const signature = { classes: ["duplicate effect"], site: "at POST /v2/accounts/k0/charges" };
  const at = (site: string): Symptom => ({
    class: "duplicate effect",
    window: { fromNs: 0, likelyNs: 0, toNs: 1, site },
  });

  const sites = ["/v2/accounts/k0/charges", "/v2/accounts/*/charges", "/v2/accounts/*/refunds", "/v2/*/k0/charges"];
  expect(sites.map((route) => matches(signature, at(`at POST ${route}`)))).toEqual([true, true, false, false]);
});

test("a stale read is no loss if the log or the documentation explains it", () => {
  const counts = isOf(signatureOf(stored));
  expect(counts({ ...seen("stale read"), evidence: "decided-log" })).toBe(false);
  expect(counts({ ...seen("stale read"), documented: { message: "", source: "" } })).toBe(false);
});

test("the user's classes replace the choice, if the run has one of them", () => {
  expect(stored.map(isOf(signatureOf(stored, ["unavailable"])))).toEqual([false, true]);
  expect(() => signatureOf(stored, ["crash"])).toThrow("no such violation");
});

test("fingerprints narrow a signature, and a checker widens it", () => {
  const later = [seen("forked CAS"), { ...seen("crash"), checker: "crashes" }, seen("lost write")];
  expect(later.map(isOf({ ...signatureOf(stored), fingerprints: ["lost write"] }))).toEqual([false, false, true]);
  expect(later.map(isOf({ ...signatureOf(stored), checker: "crashes" }))).toEqual([false, true, false]);
});

test("damage is done by the end of its window, and certain only when it has also been seen", () => {
  const lostEffect = { timeNs: 9e9, window: { fromNs: 1e9, likelyNs: 1e9, toNs: 2e9 } };
  const missingInLog = { timeNs: 1e9, window: { fromNs: 1e9, likelyNs: 1e9, toNs: 20e9 } };

  expect(damagedByMs([lostEffect, missingInLog])).toBe(2000);
  expect(certainByMs([lostEffect, missingInLog])).toBe(9000);
  expect(certainByMs([{ timeNs: null }])).toBe(Infinity);
});

test("a failed assertion is the same failure only under its own id", () => {
  const [one, other] = ["a", "b"].map((id) => ({ class: "assertion", fingerprint: `assertion/assertions/${id}` }));
  const symptoms = [one, other, seen("crash")].flatMap((symptom) => symptom ?? []);
  expect(symptoms.map(isOf(signatureOf(symptoms)))).toEqual([true, false, false]);
});

test("a watcher that misses its first event is another failure than one that misses a later event", () => {
  const symptoms = ["events", "first event"].map((shape) => {
    return { class: "missed event", fingerprint: `missed event/watch/${shape}` };
  });

  expect(symptoms.map(isOf(signatureOf(symptoms)))).toEqual([true, false]);
});

const splitBrain = {
  leaders: [
    { node: "n1", writes: 9 },
    { node: "n2", writes: 9 },
  ],
  fromNs: 1e9,
  toNs: 2e9,
} as const;
const withAndWithoutSplitBrain = [
  { ...seen("lost write"), splitBrain },
  { ...seen("G1a"), splitBrain },
  seen("lost write"),
];

test("a split brain counts under any class, and a plain loss does not count for it", () => {
  expect(withAndWithoutSplitBrain.map(isOf(signatureOf(withAndWithoutSplitBrain)))).toEqual([true, true, false]);
});

test.each([
  ["a plain loss", signatureOf(stored)],
  ["a class that the user names", signatureOf(withAndWithoutSplitBrain, ["lost write"])],
])("%s counts with and without a split brain", (_, signature) => {
  expect(withAndWithoutSplitBrain.map(isOf(signature))).toEqual([true, false, true]);
});

const ofModel = (name: Symptom["class"], model: string): Symptom => ({
  class: name,
  window: { fromNs: 0, likelyNs: 0, toNs: 1, object: { model, writes: [] } },
});

test("a diverged replica and a wrong answer repeat each other only if their objects have the same model", () => {
  const ofAnswer = signatureOf([ofModel("wrong answer", "stream")]);
  const ofReplica = signatureOf([ofModel("replica divergence", "stream")]);

  expect(matches(ofAnswer, ofModel("replica divergence", "stream"))).toBe(true);
  expect(matches(ofAnswer, ofModel("replica divergence", "consumer"))).toBe(false);
  expect(matches(ofReplica, ofModel("wrong answer", "stream"))).toBe(true);
  expect(matches(ofReplica, ofModel("wrong answer", "consumer"))).toBe(false);
});

test("a frequent wrong answer that the hunt has run past does not repeat a diverged replica of that run", () => {
  const frequent = { ...ofModel("wrong answer", "stream"), wasFoundBefore: true } as const;

  const signature = signatureOf([ofModel("replica divergence", "stream"), frequent]);

  expect(matches(signature, ofModel("replica divergence", "stream"))).toBe(true);
  expect(matches(signature, ofModel("wrong answer", "stream"))).toBe(false);
});

test("a lost write that came with a diverged replica still repeats it once its cause is known", () => {
  const shape = signatureOf([ofModel("replica divergence", "stream"), { class: "lost write" }]);

  const signature = withCause(shape, { within: [], before: [] });

  expect(matches(signature, { class: "lost write" })).toBe(true);
  expect(describeSymptoms(signature)).toEqual(["wrong answer or replica divergence of the model stream", "lost write"]);
});

test("a wrong answer from an earlier state is the same failure as lost data anywhere, and any other wrong answer is not", () => {
  const answerOf = (model: string, more: { undoneWrites?: number } = {}): Symptom => ({
    class: "wrong answer",
    window: { fromNs: 0, likelyNs: 0, toNs: 1, object: { model, writes: [], ...more } },
  });
  const rolledBack = answerOf("stream", { undoneWrites: 3 });
  const others = [seen("lost write"), answerOf("consumer", { undoneWrites: 1 }), answerOf("consumer")];

  expect(others.map(isOf(signatureOf([rolledBack])))).toEqual([true, true, false]);
  expect(others.map(isOf(signatureOf([seen("lost write")])))).toEqual([true, true, false]);
  expect(others.map(isOf(signatureOf([answerOf("stream")])))).toEqual([false, false, false]);
});

test("a wrong answer that the hunt had found before is no symptom of the stall in the same run", () => {
  const violations: readonly Symptom[] = [seen("unavailable"), { ...seen("wrong answer"), wasFoundBefore: true }];

  expect(signatureOf(violations).classes).toEqual(["unavailable"]);
  expect(signatureOf(violations.slice(1)).classes).toEqual(["wrong answer"]);
});

test("a wrong answer that the hunt had found before does not date a new one that looks alike", () => {
  const fresh = seen("wrong answer");
  const old: Symptom = { ...fresh, wasFoundBefore: true };

  expect(violationsOfFailure(signatureOf([fresh, old]), [fresh, old])).toEqual([fresh]);
  expect(violationsOfFailure(signatureOf([old]), [old])).toEqual([old]);
});
