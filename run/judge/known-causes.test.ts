// Shows which unknown runs an entry in a list of known bugs explains.
import { join } from "node:path";
import { expect, test } from "vitest";
import { notJudged, unknownReason, type Verdict } from "../../checker/index.js";
import { folderWith } from "../../cli/testing/perform.js";
import { knownBugsOf } from "../prepare/known-bugs.js";
import { withKnownCause } from "./known-causes.js";

const link = "https://example.org/7";
const tested = { system: { name: "toy", version: "3.9" }, plan: {} } as Parameters<typeof knownBugsOf>[0];

const stuck: Verdict = {
  ...notJudged(unknownReason("not-settled", "group 0 accepted no write"), {}),
  errors: [{ outcome: "fail", reason: "error: segment … is full", count: 80 }],
};

function marked(fields: object, loggedS: readonly number[] = [], verdict = stuck): Verdict {
  const entry = { title: "full", link, system: "toy", versions: ["3.9"], causes: ["not-settled"], ...fields };
  const file = join(folderWith({ "bugs.yaml": JSON.stringify([entry]) }).cwd, "bugs.yaml");
  const bugs = knownBugsOf(tested, file).map((bug) => ({ ...bug, loggedNs: loggedS.map((atS) => atS * 1e9) }));
  return withKnownCause(verdict, bugs);
}

test("a run with a listed cause names the bug, and stays unknown", () => {
  expect(marked({})).toMatchObject({
    valid: "unknown",
    unknown: [{ cause: "not-settled", known: { title: "full", link, isAccepted: true } }],
    summary: expect.stringContaining(`Known bug: full (${link}). Unknown`),
  });
});

test.each<[string, object, readonly number[], boolean]>([
  ["another cause", { causes: ["node-not-back"] }, [], false],
  ["an error that the clients got", { error: "segment * is full" }, [], true],
  ["another error", { error: "checksum mismatch" }, [], false],
  ["a line that a node logged", { log: "switching to read-only" }, [7], true],
  ["a line that no node logged", { log: "switching to read-only" }, [], false],
  ["a line that also came during the boot", { log: "switching to read-only" }, [-1, 7], false],
])("an entry with %s explains the run or not", (_, fields, loggedS, isKnown) => {
  expect(marked(fields, loggedS).unknown[0]?.known !== undefined).toBe(isKnown);
});

test("an entry does not explain a run in which its cause is only a further reason", () => {
  const unknown = [unknownReason("node-not-back", "n1 did not come back"), ...stuck.unknown];
  expect(marked({}, [], { ...stuck, unknown }).unknown).toEqual(unknown);
});

const hanging = unknownReason("node-not-back", "n1 did not come back");
const readOnly = unknownReason("stopped-working", "group 1 accepted no write");

test("an entry does not hide a second suspicion that it does not name", () => {
  const verdict = { ...stuck, unknown: [hanging, readOnly] };

  const { unknown, summary } = marked({ causes: ["node-not-back"] }, [], verdict);
  expect(unknown).toEqual(verdict.unknown);
  expect(summary).toContain('The known bug "full" does not explain the further cause stopped-working.');

  const withBoth = marked({ causes: ["node-not-back", "stopped-working"] }, [], verdict);
  expect(withBoth.unknown[0]?.known?.isAccepted).toBe(true);
});

test("an entry also explains the waits that its symptom has made fail", () => {
  const waits = [unknownReason("fault-not-ended", "n1 was not ready"), ...stuck.unknown];
  const unknown = [hanging, ...waits, unknownReason("too-short", "too few operations")];
  expect(marked({ causes: ["node-not-back"] }, [], { ...stuck, unknown }).unknown[0]?.known?.isAccepted).toBe(true);
});
