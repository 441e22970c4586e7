// When details are added to a violation, and whom its legend names.
import { expect, test } from "vitest";
import { casRegister } from "../models/index.js";
import { normaliseRegister } from "../engines/register/normalise.js";
import { get, operations, put } from "../testing/builders.js";
import type { Violation } from "../common/verdict.js";
import { judgeWeaker } from "../../extensions/weaker-models/checker/judge-weaker.js";
import { withDetails } from "./explain-violation.js";

const given = operations(
  put(1, 0, 1e6),
  put(2, 2e6, 3e6),
  get(1, 5e6, 6e6),
  ...Array.from({ length: 300 }, (_, at) => put(10 + at, 7e6 + at, 7e6 + at)),
);
const violation: Violation = {
  class: "stale read",
  checker: "linearizability",
  message: "",
  key: "k",
  operations: [0, 1, 2],
  culprit: 2,
  timeNs: 6e6,
  fingerprint: "",
};

function detailed(more: Partial<Violation> = {}, timeMs = 60_000, isRegister = true): Violation {
  const normal = isRegister ? normaliseRegister(given, 0) : null;
  return withDetails(
    { ...violation, ...more },
    { model: casRegister, initial: 0, operations: given, asked: given, timeMs, normal, judgeWeaker },
  );
}

test("details are added where a second is left and the culprit and the moment are known", () => {
  expect(detailed().explanation?.partials).toHaveLength(2);
  expect(detailed({}, 1_000).explanation).toBeDefined();
  expect(detailed({}, 999)).toEqual(violation);
  expect(detailed({ timeNs: null }).explanation).toBeUndefined();
  const { culprit, ...unknown } = violation;
  expect(culprit).toBe(2);
  const input = { model: casRegister, initial: 0, operations: given, asked: given, timeMs: 1_000, normal: null };
  expect(withDetails(unknown, { ...input, judgeWeaker })).toEqual(unknown);
});

test("staleness is in milliseconds, and only for stale reads of registers", () => {
  expect(detailed().explanation?.stalenessMs).toBe(2);
  expect(detailed({ class: "lost write" }).explanation?.stalenessMs).toBeNull();
  expect(detailed({}, 60_000, false).explanation?.stalenessMs).toBeNull();
});

test("the legend lists every named operation, up to 200", () => {
  const named = (more: Partial<Violation>) => detailed(more).explanation?.legend.map(({ operation }) => operation);
  expect(named({})).toEqual([0, 1, 2]);
  expect(named({ operations: [2], related: [1, 9] })).toEqual([0, 1, 2, 9]);
  const all = given.map(({ index }) => index);
  expect(named({ related: all })).toEqual(all.slice(0, 200));
  expect(detailed().explanation?.legend[2]?.text).toMatch(/^get by process \d+ returned 1, 0\.005 s to 0\.006 s$/);
});
