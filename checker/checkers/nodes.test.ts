// The exact results of the ballot, agreement and crash checkers.
import { History } from "../../history/index.js";
import { expect, test } from "vitest";
import type { StatusSample } from "../common/judge-input.js";
import { second } from "../testing/timed-history.js";
import { checkAgreement } from "./agreement.js";
import { checkBallots } from "./ballots.js";
import { checkCrashes } from "./crash.js";
import type { NodeDetails } from "../../history/index.js";
import { nodeEvent } from "../../history/testing/node-events.js";

const status = (time: number, node: string, group: number, fields: object): StatusSample => ({
  timeNs: time * second,
  node,
  groups: [{ group, leader: null, decidedIndex: 0, logHash: "", ...fields }],
});

const atN1 = <What extends "started" | "exited" | "panic">(
  what: What,
  detail: Partial<NodeDetails[What]>,
  expected = false,
) => nodeEvent(what, "n1", 1.5 * second, { expected, detail });

test("ballots: one violation a group of each kind", () => {
  const result = checkBallots([
    status(1, "n1", 0, { leader: "n1", ballot: "7.a" }),
    status(2, "n2", 0, { leader: "n2", ballot: "7.a" }),
    status(3, "n2", 0, { leader: "n2", ballot: "6.a" }),
    status(4, "n1", 0, { leader: "n1", ballot: "6.a" }),
    status(5, "n1", 1, { leader: "n1", ballot: "v2" }),
    status(6, "n1", 1, { leader: "n1", ballot: "v1" }),
    status(7, "n1", 1, { leader: "n1", ballot: "3" }),
    status(8, "n1", 1, { leader: "n1", ballot: "3x" }),
  ]);
  expect(result).toEqual({
    checker: "ballots",
    valid: false,
    violations: [
      {
        class: "replica divergence",
        checker: "ballots",
        message: "In group 0, nodes n1 (at 1.000 s) and n2 (at 2.000 s) both led under ballot 7.a.",
        key: null,
        operations: [],
        timeNs: 2000000000,
        fingerprint: "replica divergence/ballots/two leaders",
      },
      {
        class: "replica divergence",
        checker: "ballots",
        message: "In group 0, node n2 went from ballot 7.a to 6.a (seen at 3.000 s): it broke its promise.",
        key: null,
        operations: [],
        timeNs: 3000000000,
        fingerprint: "replica divergence/ballots/ballot fell",
      },
    ],
    unknown: [],
    details: { samples: 8, reigns: 6 },
  });
});

test("agreement: the first decisions that differ, in each group", () => {
  const result = checkAgreement(
    [
      {
        node: "n1",
        group: 0,
        decisions: [
          { index: 1, hash: "a" },
          { index: 2, hash: "b" },
          { index: 3, hash: "c" },
        ],
      },
      {
        node: "n2",
        group: 0,
        decisions: [
          { index: 3, hash: "z" },
          { index: 2, hash: "y" },
          { index: 1, hash: "a" },
        ],
      },
      { node: "n1", group: 1, decisions: [{ index: 2, hash: "x" }] },
    ],
    [status(2, "n3", 1, { decidedIndex: 5, logHash: "q" }), status(3, "n3", 1, { decidedIndex: 5, logHash: "r" })],
  );
  expect(result).toEqual({
    checker: "agreement",
    valid: false,
    violations: [
      {
        class: "replica divergence",
        checker: "agreement",
        message: "In group 1, node n3 itself gave two logs of the first 5 decisions: q and r (seen at 3.000 s).",
        key: null,
        operations: [],
        timeNs: 3000000000,
        fingerprint: "replica divergence/agreement/log",
      },
      {
        class: "replica divergence",
        checker: "agreement",
        message: "In group 0, nodes n1 and n2 have different logs of the first 2 decisions: b and y.",
        key: null,
        operations: [],
        timeNs: null,
        fingerprint: "replica divergence/agreement/log",
      },
    ],
    unknown: [],
    details: { compared: 3 },
  });
});

test("missing or empty ballots and hashes, and unobserved processes, prove nothing", () => {
  const silent = [undefined, ""].flatMap((nothing) => [
    status(1, "n1", 0, { leader: "n1", leads: true, ballot: nothing, decidedIndex: 5, logHash: "a" }),
    status(2, "n2", 0, { leader: "n2", leads: true, ballot: nothing, decidedIndex: 5, logHash: nothing }),
    status(3, "n3", 0, { leader: "n3", ballot: nothing, decidedIndex: undefined, logHash: "b" }),
  ]);
  expect(checkBallots(silent)).toMatchObject({ valid: true, details: { samples: 0 } });
  expect(checkAgreement([], silent).violations).toEqual([]);
  const leads = (incarnation: number | string | undefined) => ({
    ...status(1, "n1", 0, { leader: "n1", leads: true, ballot: "1" }),
    incarnation,
  });
  expect(checkBallots([leads(1), leads(undefined), leads("812.7")]).valid).toBe(true);
  expect(checkBallots([leads("812.7"), leads("813.9")]).valid).toBe(false);
});

test("agreement: a status and a log", () => {
  const result = checkAgreement(
    [{ node: "n1", group: 0, decisions: [{ index: 1, hash: "b" }] }],
    [status(2, "n2", 0, { decidedIndex: 1, logHash: "a" })],
  );
  expect(result).toEqual({
    checker: "agreement",
    valid: false,
    violations: [
      {
        class: "replica divergence",
        checker: "agreement",
        message: "In group 0, nodes n2 and n1 have different logs of the first 1 decision: a and b (seen at 2.000 s).",
        key: null,
        operations: [],
        timeNs: 2000000000,
        fingerprint: "replica divergence/agreement/log",
      },
    ],
    unknown: [],
    details: { compared: 1 },
  });
});

test("agreement: equal logs, and those of other groups", () => {
  const result = checkAgreement(
    [
      { node: "n1", group: 0, decisions: [{ index: 1, hash: "a" }] },
      { node: "n2", group: 0, decisions: [{ index: 1, hash: "a" }] },
      { node: "n2", group: 1, decisions: [{ index: 1, hash: "c" }] },
    ],
    [],
  );
  expect(result).toEqual({ checker: "agreement", valid: true, violations: [], unknown: [], details: { compared: 1 } });
});

test("crash: how it ended, or what it said", () => {
  const result = checkCrashes(
    History.of([
      atN1("exited", { signal: "SIGSEGV" }),
      atN1("exited", { code: 3 }),
      atN1("exited", {}),
      atN1("exited", { code: 0 }, true),
      atN1("started", {}),
      atN1("panic", { line: "x".repeat(205) }),
      atN1("panic", { line: "boom" }),
      atN1("panic", {}),
      { type: "phase", time: 2e9, phase: "quiet" },
    ]),
  );
  expect(result).toEqual({
    checker: "crash",
    valid: false,
    violations: [
      {
        class: "crash",
        checker: "crash",
        message: "Node n1 exited at 1.500 s by SIGSEGV, which was not requested.",
        key: null,
        operations: [],
        timeNs: 1500000000,
        fingerprint: "crash/crash/exited",
      },
      {
        class: "crash",
        checker: "crash",
        message: "Node n1 exited at 1.500 s with code 3, which was not requested.",
        key: null,
        operations: [],
        timeNs: 1500000000,
        fingerprint: "crash/crash/exited",
      },
      {
        class: "crash",
        checker: "crash",
        message: "Node n1 exited at 1.500 s, which was not requested.",
        key: null,
        operations: [],
        timeNs: 1500000000,
        fingerprint: "crash/crash/exited",
      },
      {
        class: "crash",
        checker: "crash",
        message:
          "Node n1 panicked at 1.500 s: xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx.",
        logLine: "x".repeat(200),
        key: null,
        operations: [],
        timeNs: 1500000000,
        fingerprint: expect.stringMatching(/^crash\/crash\/panic \w{6}$/),
      },
      {
        class: "crash",
        checker: "crash",
        message: "Node n1 panicked at 1.500 s: boom.",
        logLine: "boom",
        key: null,
        operations: [],
        timeNs: 1500000000,
        fingerprint: expect.stringMatching(/^crash\/crash\/panic \w{6}$/),
      },
      {
        class: "crash",
        checker: "crash",
        message: "Node n1 panicked at 1.500 s.",
        key: null,
        operations: [],
        timeNs: 1500000000,
        fingerprint: "crash/crash/panic",
      },
    ],
    unknown: [],
  });
});

test("crash: none", () => {
  const result = checkCrashes(History.of([atN1("exited", { code: 0 }, true)]));
  expect(result).toEqual({ checker: "crash", valid: true, violations: [], unknown: [] });
});
