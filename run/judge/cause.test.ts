// What the repeats of a failure show about its cause, and which further violations fit it.
import { expect, test } from "vitest";
import type { CauseWindow } from "../../checker/index.js";
import { commonConditions, isSameConditionOrFile } from "./cause.js";
import { matches, signatureOf, withCause, type Symptom } from "./signature.js";

const lossWith = (window: Partial<CauseWindow>): Symptom => ({
  class: "lost effect",
  checker: "effects",
  window: { fromNs: 0, likelyNs: 0, toNs: 1, ...window },
});

test("a cause has only the conditions that every failure had", () => {
  const recorded = { within: ["pause", "kill", "broken request COMMIT"], before: ["partition", "pause", "kill"] };
  const repeat = { within: ["kill", "broken request COMMIT", "broken request SELECT"], before: ["partition", "kill"] };

  expect(commonConditions([recorded, repeat])).toEqual({
    within: ["kill", "broken request COMMIT"],
    before: ["partition"],
  });
});

test("no cause is claimed if one of the failures has not listed its conditions", () => {
  expect(commonConditions([undefined, { within: ["kill"], before: ["kill"] }])).toBeUndefined();
});

test("a needed fault fits only within the window, unless the cause had it earlier too", () => {
  const shape = signatureOf([lossWith({})]);
  const afterEarlierKill = lossWith({ conditions: { within: ["pause"], before: ["kill", "pause"] } });

  expect(matches(withCause(shape, { within: ["kill"], before: [] }), afterEarlierKill)).toBe(false);
  expect(matches(withCause(shape, { within: ["pause"], before: ["kill"] }), afterEarlierKill)).toBe(true);
});

test("shrinking does not take an id that was lost at another statement, or at none, for the same failure", () => {
  const signature = signatureOf([lossWith({ requests: ["COMMIT", "SELECT orders"] })]);

  const fits = [["COMMIT"], ["DELETE jobs"], []].map((requests) => matches(signature, lossWith({ requests })));

  expect(fits).toEqual([true, false, false]);
});

test("a failed assertion is the same bug under any faults", () => {
  const assertion = { class: "assertion", fingerprint: "assertion/assertions/one-leader" };

  const signature = withCause(signatureOf([assertion]), { within: ["kill"], before: [] });

  expect(matches(signature, assertion)).toBe(true);
});

test("a crash at another call on the same file fits a cause, but one at another file or another failed call does not", () => {
  const fitsCause = (cause: readonly string[], within: readonly string[]): boolean =>
    matches(
      withCause(signatureOf([lossWith({})]), { within: cause, before: [] }),
      lossWith({ conditions: { within, before: within } }),
    );

  expect(fitsCause(["fault at rename snapshot"], ["fault at sync snapshot.tmp"])).toBe(true);
  expect(fitsCause(["fault at rename snapshot"], ["fault at sync log.#"])).toBe(false);
  expect(fitsCause(["fault at log raft became leader"], ["fault at log raft restored snapshot"])).toBe(false);
  expect(fitsCause(["error at sync log.#"], ["error at write log.#"])).toBe(false);
});

test("the sync of a folder is like a crash point at a file that is renamed there, and like no other", () => {
  const isLikeSyncOfFolder = (name: string): boolean => isSameConditionOrFile(name, "fault at sync snap");

  expect(isLikeSyncOfFolder("fault at rename snap/db")).toBe(true);
  expect(isLikeSyncOfFolder("fault at write snap/db.tmp")).toBe(true);
  expect(isLikeSyncOfFolder("fault at write snap/log")).toBe(false);
  expect(isLikeSyncOfFolder("fault at rename wal/#.wal")).toBe(false);
});

test("a failed open of a file is like a failed read of it, but not like that of another file, nor like a failed write", () => {
  const isLikeFailedRead = (name: string): boolean => isSameConditionOrFile("error at read log.#", name);

  expect(isLikeFailedRead("error at open log.#")).toBe(true);
  expect(isLikeFailedRead("error at open snapshot")).toBe(false);
  expect(isLikeFailedRead("error at write log.#")).toBe(false);
  expect(isLikeFailedRead("fault at open log.#")).toBe(false);
});

test("a failure with a site is the same bug under any faults, and another bug at any other site", () => {
  const signature = withCause(signatureOf([lossWith({ site: "INSERT", requests: ["INSERT"] })]), {
    within: ["lost-answers"],
    before: [],
  });
  const conditions = { within: ["kill"], before: ["kill"] };

  const fits = [{ site: "INSERT" }, { site: "SELECT" }, {}].map((place) =>
    matches(signature, lossWith({ ...place, conditions })),
  );

  expect(fits).toEqual([true, false, false]);
});
