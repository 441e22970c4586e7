// A smoke test finds each mistake in a description and gives advice.
import { expect, test } from "vitest";
import { resultOf, unknownReason, type Violation } from "../../checker/index.js";
import { nodeNames, type GroupStatus, type NodeName, type NodeStatus, type StatusSample } from "../../cluster/index.js";
import type { HistoryEvent, JsonValue, Outcome } from "../../history/index.js";
// One test needs the advice for a compose file.
import "../../docker/compose/extension.js";
import { firstIdCause } from "../../extensions/applications/causes.js";
import { moduleAdvice, sourceOf } from "../../plan/index.js";
import { findingsOf, type SmokeTest } from "./findings.js";

const nodes = nodeNames(3);
const [n1, n2, n3] = nodes as [NodeName, NodeName, NodeName];
const second = 1e9;
const ns = (atS: number): number => Math.round(atS * second);

interface Asked {
  readonly atS: number;
  readonly node: NodeName;
  readonly name: string;
  readonly outcome: Outcome;
  readonly output?: JsonValue;
  readonly error?: string;
  readonly tookS?: number;
}

let processes = 0;
function operation({ atS, node, name, outcome, output = null, error, tookS = 0.01 }: Asked): readonly HistoryEvent[] {
  const process = processes++;
  const what = { process, function: name, key: "x" };
  return [
    { type: "invoke", time: ns(atS), thread: 0, node, input: null, ...what },
    { type: outcome, time: ns(atS + tookS), output, ...what, ...(error === undefined ? {} : { error }) },
  ];
}

/** Acts from `atS` for two seconds. */
function fault(number: number, kind: string, target: string, atS: number, bootS = 0.5): readonly HistoryEvent[] {
  const at = (
    stage: "requested" | "confirmed-on" | "heal-requested" | "confirmed-off",
    timeS: number,
  ): HistoryEvent => ({
    type: "fault",
    time: ns(timeS),
    fault: number,
    stage,
    kind,
    spec: { kind },
    targets: [target],
    evidence: stage === "confirmed-on" ? { nodes: { [target]: { state: "exited" } } } : {},
  });
  const healS = atS + 2.1;
  return [
    at("requested", atS),
    at("confirmed-on", atS + 0.1),
    at("heal-requested", healS),
    at("confirmed-off", healS + bootS),
  ];
}

const isDown = (node: NodeName, atS: number): boolean =>
  (node === n1 && atS > 5 && atS < 7.6) || (node === n2 && atS > 10 && atS < 12.6);

/** Ten samples a second of each node; `status` null: no answer. */
function samplesOf(status: (node: NodeName, atS: number) => Partial<NodeStatus> | null): readonly StatusSample[] {
  return nodes.flatMap((node) =>
    Array.from({ length: 200 }, (_, at): StatusSample => {
      const atS = at / 10;
      const reported = status(node, atS);
      return {
        time_ns: atS * second,
        node,
        status:
          reported === null
            ? null
            : { node, ready: true, groups: [{ group: 0, members: nodes, leader: n1 }], ...reported },
        error: reported === null ? "status() threw `field start is missing`" : null,
        process: node === n1 && atS > 7 ? "b" : "a",
        cpu_time_ms: null,
        resident_bytes: null,
      };
    }),
  );
}

const calls: readonly Asked[] = [
  { atS: 1, node: n1, name: "put", outcome: "ok" },
  { atS: 1.1, node: n2, name: "get", outcome: "ok" },
  { atS: 1.2, node: n3, name: "cas", outcome: "ok", output: { status: "ok" } },
  { atS: 1.3, node: n3, name: "cas", outcome: "ok", output: { status: "mismatch" } },
  { atS: 5.05, node: n1, name: "put", outcome: "info", error: "closed" },
  { atS: 5.5, node: n1, name: "get", outcome: "fail", error: "connect ECONNREFUSED" },
];
const faults = [...fault(0, "kill", n1, 5), ...fault(1, "terminate", n2, 10)];

function findingsWith(
  given: Partial<SmokeTest> = {},
  more: readonly Asked[] = [],
  extra: readonly HistoryEvent[] = [],
) {
  const events = [...[...calls, ...more].flatMap(operation), ...faults, ...extra];
  return findingsOf({
    advice: moduleAdvice,
    system: { timing: { electionTimeoutMs: 500, bootTimeoutMs: 10_000 }, functions: ["get", "put", "cas"] },
    nodes,
    operationTimeoutMs: 500,
    bootMs: 800,
    events: events.toSorted((one, other) => ("time" in one ? one.time : 0) - ("time" in other ? other.time : 0)),
    samples: samplesOf((node, atS) => (isDown(node, atS) ? null : {})),
    verdict: { violations: [], unknown: [] },
    ...given,
  });
}
const tried = (...changes: Parameters<typeof findingsWith>) =>
  findingsWith(...changes).map(({ kind, message }) => `${kind}: ${message}`);
const groups = (group: (atS: number) => Partial<GroupStatus>) =>
  samplesOf((node, atS) =>
    isDown(node, atS) ? null : { groups: [{ group: 0, members: nodes, leader: n1, ...group(atS) }] },
  );

test("a correct description has no findings", () => {
  expect(tried()).toEqual([]);
});

test("a system that serves nothing for four election timeouts after a fault is named, and one that recovers just in time is not", () => {
  const refused: Asked = { atS: 8, node: n2, name: "get", outcome: "fail", error: "no leader" };

  expect(tried({}, [refused])).toEqual(["missing: no operation succeeded in the 2.5 s after the fault kill"]);
  expect(tried({}, [refused, { atS: 9.5, node: n2, name: "get", outcome: "ok" }])).toEqual([]);
});

test("a status that fails until the system serves again is no mistake, but one that fails afterwards is", () => {
  const samples = samplesOf((node, atS) => (isDown(node, atS) || (node === n2 && atS > 10 && atS < 17) ? null : {}));
  const servedAt = (atS: number): readonly HistoryEvent[] => [
    { type: "runner", what: "trial-end", time: ns(atS), detail: { trial: 2, family: "terminate" } },
  ];

  expect(tried({ samples }, [], servedAt(17))).toEqual([]);
  expect(tried({ samples }, [], servedAt(13))).toEqual([expect.stringMatching(/^wrong: n2 gave no status/)]);
});

test("the exits of a client during different requests are one finding", () => {
  const exitDuring = (name: string) => ({ outcome: "info", reason: `the client exited in ${name}`, count: 1 }) as const;
  const errors = [exitDuring("put"), exitDuring("cas")];

  expect(tried({ verdict: { violations: [], unknown: [], errors } })).toEqual([
    "wrong: the client exited in put (2 times, taken as info)",
  ]);
});

test("a replica without a digest is named", () => {
  const detail = { nodes: [n1, n2], incomplete: "n3 gave no digest: no such table" };
  expect(tried({}, [], [{ type: "runner", time: ns(20), what: "replicas-compared", detail }])).toEqual([
    "missing: not all replicas were compared: n3 gave no digest: no such table",
  ]);
});

test("a status that fails, that does not change after a restart, or comes from a node that is down", () => {
  expect(
    tried({ samples: samplesOf((node, atS) => (isDown(node, atS) || node === n3 ? null : { incarnation: 1 })) }),
  ).toEqual([
    "wrong: `incarnation` of n1 is 1 before and after its restart",
    "wrong: n3 gave no status in 200 of 200 tries, although no fault affected it: status() threw `field start is missing` (200 times)",
  ]);
  expect(tried({ samples: samplesOf((node, atS) => (node === n2 && isDown(node, atS) ? null : {})) })).toEqual([
    "wrong: n1 gave a status while it was stopped",
  ]);
});

test("finds a ballot, a length and a hash that never change", () => {
  const writes = Array.from({ length: 20 }, (_, at): Asked => ({
    atS: 2 + at / 50,
    node: n2,
    name: "put",
    outcome: "ok",
  }));
  const moving = (atS: number) => ({ leader: atS < 6 ? n1 : n2 });
  expect(
    tried({ samples: groups((atS) => ({ ...moving(atS), ballot: "1", decidedIndex: 0, logHash: "" })) }, writes),
  ).toEqual([
    'wrong: `ballot` stayed "1" while the leader changed',
    "wrong: `decidedIndex` stayed 0 while 22 writes were answered",
  ]);
  expect(tried({ samples: groups((atS) => ({ decidedIndex: atS, logHash: "abc" })) })).toEqual([
    "wrong: `logHash` stayed the same while `decidedIndex` grew",
  ]);
  expect(tried({ samples: groups(() => ({ leader: undefined })) })).toEqual(["unused: no status named a `leader`"]);
});

test("a client that goes to another node, that calls a timed-out write failed, or never answers", () => {
  const passedBy = { code: "infrastructure", cause: "answered-while-down", message: "n1 answered" } as const;
  expect(tried({ verdict: { violations: [], unknown: [passedBy] } })).toEqual(["wrong: n1 answered"]);
  const late: Asked = { atS: 3, node: n2, name: "put", outcome: "fail", error: "request timed out", tookS: 0.5 };
  expect(tried({}, [late])).toEqual(["risky: 1 write ended in `fail` with an error such as `request timed out`"]);
  const reason = "the client gave no answer within its time-out of 500 ms";
  const errors = [{ outcome: "info", reason, count: 4 }] as const;
  expect(tried({ verdict: { violations: [], unknown: [], errors } })).toEqual([
    `wrong: ${reason} (4 times, taken as info)`,
  ]);
});

test.each(["dequeue", "is-empty"])("a %s that times out may be `fail`, because it has taken no message", (name) => {
  expect(tried({}, [{ atS: 3, node: n2, name, outcome: "fail", error: "timeout", tookS: 0.5 }])).toEqual([]);
});

test("finds a `fail` that took effect, and names its error", () => {
  const failed: Asked = { atS: 3, node: n2, name: "put", outcome: "fail", error: "answered 503" };
  const index = 4;
  const violation: Violation = {
    class: "read of a failed write",
    checker: "failed-but-seen",
    message: "get returned 7.",
    key: "x",
    operations: [index],
    timeNs: 0,
    fingerprint: "",
  };
  const [finding] = findingsOf({
    advice: moduleAdvice,
    system: { timing: { electionTimeoutMs: 500, bootTimeoutMs: 10_000 }, functions: [] },
    nodes: [],
    operationTimeoutMs: 500,
    bootMs: 0,
    events: [...calls.slice(0, 4), failed].flatMap(operation),
    samples: [],
    verdict: { violations: [violation], unknown: [] },
  });
  expect(finding).toMatchObject({
    kind: "wrong",
    message: "an operation that the client called failed took effect: get returned 7.",
    advice: expect.stringMatching(/^answer `info` for `answered 503`/) as unknown,
  });
});

test.each([
  ["a refused connection should have failed", "ConnectionRefusedError(111, 'Connection refused')", true],
  ["a time-out is rightly indeterminate", "timed out", false],
])("in a run without a definite failure, %s", (_, error, isAdvised) => {
  const indeterminate: Asked = { atS: 4.5, node: n1, name: "put", outcome: "info", error };
  const events = [...[...calls.slice(0, 3), indeterminate].flatMap(operation), ...faults];

  expect(tried({ events }).includes(`unused: no operation definitely failed, not even after \`${error}\``)).toBe(
    isAdvised,
  );
});

test("outcomes and functions that never occur", () => {
  const events = [...calls.slice(0, 3).flatMap(operation), ...faults];
  expect(tried({ events })).toEqual([
    "unused: no write was indeterminate (`info`), though nodes were stopped",
    "unused: no `cas` ever reported a mismatch",
  ]);
  const functions = ["get", "put", "cas", "append"];
  expect(tried({ system: { timing: { electionTimeoutMs: 500, bootTimeoutMs: 10_000 }, functions } })).toEqual([
    "unused: `append` was never asked for",
  ]);
});

test("a function that was judged beside the workload is not called unused", () => {
  const timing = { electionTimeoutMs: 500, bootTimeoutMs: 10_000 };
  const system = { timing, functions: ["get", "put", "cas", "bucket-list"] };

  expect(findingsWith({ system, functionsBeside: ["bucket-list"] })).toEqual([]);
});

test("an answer beside the workload does not make up for a function that never answers the workload", () => {
  const timing = { electionTimeoutMs: 500, bootTimeoutMs: 10_000 };
  const system = { timing, functions: ["get", "put", "cas", "delete"] };
  const unanswered: Asked = { atS: 5.6, node: n1, name: "delete", outcome: "fail", error: "connect ECONNREFUSED" };

  expect(findingsWith({ system, functionsBeside: ["delete"] }, [unanswered])).toMatchObject([
    { kind: "wrong", message: "no `delete` was ever answered" },
  ]);
});

test("a function that the smoke test has not called comes with a workload that calls it", () => {
  const timing = { electionTimeoutMs: 500, bootTimeoutMs: 10_000 };
  const system = { timing, functions: ["get", "put", "cas", "delete"] };
  const otherWorkloads = [
    { name: "set", functions: ["get", "put", "cas"] },
    { name: "deletes", functions: ["get", "put", "delete"] },
  ];

  expect(findingsWith({ system, otherWorkloads })).toEqual([
    {
      kind: "unused",
      message: "`delete` was never asked for",
      advice: "to test this function, add --workload deletes",
    },
  ]);
});

test("times that are declared too short", () => {
  const change: HistoryEvent = {
    type: "node",
    time: ns(9),
    node: n2,
    what: "leader-change",
    expected: true,
    detail: { group: 0, from: n1, to: n2 },
  };
  expect(tried({ bootMs: 6_000 }, [], [change])).toEqual([
    "missing: the leader changed once, and `electsLeaders` is not true",
    "missing: a node took up to 6.0 s to get ready, and `timing.bootTimeoutMs` is 10.0 s",
    "missing: the next leader came 3.9 s after a fault, and `timing.electionTimeoutMs` is 0.5 s",
  ]);
});

test("a write that timed out before it was sent may fail", () => {
  const error = "not sent: connect timed out";
  expect(tried({}, [{ atS: 3, node: n2, name: "put", outcome: "fail", error, tookS: 0.5 }])).toEqual([]);
});

test("advice for a compose file and a client command names their settings, and no field of a module", () => {
  const passedBy = { code: "infrastructure", cause: "answered-while-down", message: "n1 answered" } as const;
  const timedOut: Asked = { atS: 3, node: n2, name: "put", outcome: "fail", error: "timed out", tookS: 0.5 };
  const events = [...[...calls, timedOut].flatMap(operation), ...faults];
  const text = JSON.stringify(
    findingsOf({
      advice: { ...moduleAdvice, ...sourceOf({ compose: "compose.yaml", client: "python3 client.py" }).advice },
      system: { timing: { electionTimeoutMs: 500, bootTimeoutMs: 1_000 }, functions: ["get"], electsLeaders: false },
      nodes,
      operationTimeoutMs: 500,
      bootMs: 800,
      events: events.toSorted((one, other) => ("time" in one ? one.time : 0) - ("time" in other ? other.time : 0)),
      samples: [],
      verdict: { violations: [], unknown: [passedBy] },
    }),
  );
  for (const fragment of ["x-minos.boot_timeout", "routes", "answer `info`", "has no `status`"])
    expect(text).toContain(fragment);
  expect(text).not.toMatch(/timing\.|`connect`|`invoke`/);
});

const crash: Violation = {
  class: "crash",
  checker: "crash",
  message: "n3 died.",
  key: null,
  operations: [],
  timeNs: ns(15),
  fingerprint: "",
};
const exitOfN3 = (code: number): HistoryEvent => ({
  type: "node",
  time: ns(15),
  node: n3,
  what: "exited",
  expected: false,
  detail: { code, signal: null, log_tail: [] },
});

test("faults that never began are no mistake of the user", () => {
  const evidence = { no_effect: { cause: "load-ended", message: "load ended before it could start" } } as const;
  const skipped = ["pause", "partition"].map((kind, index): HistoryEvent => ({
    type: "fault",
    time: ns(16),
    fault: 2 + index,
    stage: "void",
    kind,
    spec: { kind },
    targets: [],
    evidence,
  }));

  expect(findingsWith({}, [], skipped)).toMatchObject([
    { kind: "missing", message: "Minos did not try pause, partition: load ended before it could start" },
  ]);
});

test("what a crash leaves behind is not blamed on the description", () => {
  const samples = samplesOf((node, atS) => (isDown(node, atS) || (node === n3 && atS > 15) ? null : {}));

  const findings = findingsWith({ samples, verdict: { violations: [crash], unknown: [] } }, [], [exitOfN3(1)]);

  expect(findings).toMatchObject([
    { kind: "risky", message: expect.stringMatching(/^n3 gave no status/) },
    { kind: "risky", message: "n3 ended though no fault had stopped it" },
  ]);
});

test("a node that ends with success is a mistake in the description, although the run calls it a crash", () => {
  const findings = findingsWith({ verdict: { violations: [crash], unknown: [] } }, [], [exitOfN3(0)]);

  expect(findings).toMatchObject([{ kind: "wrong", message: "n3 ended though no fault had stopped it" }]);
});

test("replicas that differ are not blamed on a status that shows no flaw", () => {
  const divergence = { ...crash, class: "replica divergence", checker: "agreement" };

  expect(findingsWith({ verdict: { violations: [divergence], unknown: [] } })).toMatchObject([{ kind: "risky" }]);
});

test("a refused provider is named beside the mistake that it causes", () => {
  const warnings = ["Minos refused connections to pay.example:443; add it to outside"];
  const verdict = {
    violations: [],
    unknown: [unknownReason(firstIdCause.name, "no call was seen")],
    checkers: [{ ...resultOf("refused-connections", []), warnings, warnsOfSetup: true as const }],
  };

  expect(tried({ verdict })).toEqual([
    "wrong: no call was seen",
    "missing: Minos refused connections to pay.example:443",
  ]);
});
