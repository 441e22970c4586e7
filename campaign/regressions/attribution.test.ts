// A violation that cannot be attributed is undecided. End-to-end tests cover simulated runs.
import { expect, test } from "vitest";
import type { Repository } from "../bisect/repository.js";
import { withAttributions } from "./attribution.js";
import type { TrialResult } from "./trial.js";

const violation = { class: "slower", fingerprint: "slower/latency", sentence: "It is slower.", timeNs: null };
const trial = { part: "regressions", name: "a", title: "", file: null, needMs: 0 } as const;
const result: TrialResult = {
  trial: { ...trial, perform: () => Promise.reject(new Error("not run here")) },
  outcome: { kind: "violated", violation, good: null },
  tookMs: 0,
};
const commit = { hash: "0123456789abcdef", author: "A. Tester", date: "", subject: "" };
const limits = { leftMs: 1_000, signal: new AbortController().signal };

test("a violation of a real run is undecided; without a base there is no attribution", async () => {
  // No commit is looked at.
  const base = { repository: {} as Repository, commit };
  const [attributed] = await withAttributions([result], base, limits);
  expect(attributed?.attribution).toMatchObject({
    kind: "undecided",
    sentence: expect.stringMatching(/^undecided: only simulated runs/) as unknown,
  });
  expect((await withAttributions([result], null, limits))[0]?.attribution).toBeNull();
});
