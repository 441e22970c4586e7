// Judges made histories of systems that recover only in part, and of correct systems that look alike.
import { describe, expect, test } from "vitest";
import { createRandom } from "../../common/index.js";
import { noProcess, type FaultEvent } from "../../history/index.js";
import { nodeEvent } from "../../history/testing/node-events.js";
import { cases } from "../../test/testing/cases.js";
import type { Effect } from "../common/effect.js";
import { damageOf, fullDiskOf, needsOperator } from "../testing/excuses.js";
import { judgeRecoveringRun, restartNs } from "../testing/recovering-run.js";
import type { MadeRequest, RecoveringRunOptions } from "../testing/recovering-run.js";
import { earlyTrial, runnerEvent } from "../testing/small-run.js";

/** What the checker `availability` has found: the last part of each fingerprint, and each cause. */
function findingsIn(options: RecoveringRunOptions): readonly string[] {
  const result = judgeRecoveringRun(options).checkers.find(({ checker }) => checker === "availability");
  if (result === undefined) throw new Error("availability was not checked");
  return [
    ...result.violations.map(({ fingerprint }) => fingerprint.replace("unavailable/availability/", "violation: ")),
    ...result.unknown.map(({ cause }) => `unknown: ${cause}`),
  ];
}

const messagesOf = (options: RecoveringRunOptions) =>
  judgeRecoveringRun(options).violations.map(({ message }) => message);

/** A system that answers these requests with an error once n1 has restarted. */
const refusing = (isRefused: (request: MadeRequest) => boolean, error = "no") => ({
  errorOf: (request: MadeRequest) => (request.age >= 0 && isRefused(request) ? error : null),
});
const isWrite = (request: MadeRequest): boolean => request.function !== "get";

const readOnly = refusing(isWrite, "the segment is full");
const stuckKey = refusing((request) => isWrite(request) && request.key === "k1", "the key is locked");
const unreadableKey = refusing(
  (request) => !isWrite(request) && request.node === "n1" && request.key === "k1",
  "checksum mismatch",
);
const silentNode = refusing(({ node }) => node === "n1", "timed out");
const hangingNode = { ...silentNode, readyAt: Infinity };

describe("writes", () => {
  test("a system that serves reads and never accepts a write again is unavailable", () => {
    expect(messagesOf(readOnly)).toEqual([
      'The system accepted no write from 3.001 s on (270 tries in 8.9 s without a fault; 270 ended with "the segment is full"). All faults were healed, and it must recover within 5 s.',
    ]);
  });

  test("the message of a stuck key names it", () => {
    expect(messagesOf(stuckKey)).toEqual([
      expect.stringMatching(
        /^The system accepted no write of key "k1" from 2\.\d+ s on \(6\d tries .*"the key is locked"/,
      ),
    ]);
  });

  test.for<[string, RecoveringRunOptions, string]>([
    ["writes that time out count like errors", { ...readOnly, outcome: "info" }, "writes"],
    ["transactions count as writes", { ...readOnly, write: "transaction" }, "writes"],
    ["a function of a user's workload counts as a write", { ...readOnly, write: "deposit" }, "writes"],
    ["clients that choose their nodes show a stall too", { ...readOnly, clientsRoute: true }, "writes"],
    [
      "a few writes after the restart hide no stall",
      refusing((request) => isWrite(request) && request.age > 1),
      "writes",
    ],
    ["a stuck key is found in transactions", { ...stuckKey, write: "transaction" }, "key-writes"],
    [
      "one stuck group is found beside one that works",
      {
        ...stuckKey,
        groups: [0, 1].map((group) => ({ group, members: ["n1", "n2", "n3"] })),
        groupOfKey: (key) => Number(key === "k1"),
      },
      "writes",
    ],
  ])("%s", ([, options, shape]) => {
    expect(findingsIn(options)).toEqual([`violation: ${shape}`]);
  });

  test.for<[string, RecoveringRunOptions]>([
    ["a system that is read-only for a while", refusing((request) => isWrite(request) && request.age < 4)],
    ["a replica that refuses writes for good", refusing((request) => isWrite(request) && request.node === "n1")],
    ["a stall that the run did not try for the whole bound", { ...readOnly, loadUntil: 4 }],
    ["a client whose writes never worked", { errorOf: (request) => (isWrite(request) ? "denied" : null) }],
    [
      "a key that was never writable",
      { errorOf: (request) => (isWrite(request) && request.key === "k1" ? "bad key" : null) },
    ],
    ["a client that could not send its writes", refusing(isWrite, noProcess)],
  ])("%s is not accused", ([, options]) => {
    expect(findingsIn(options)).toEqual([]);
  });

  test("a function that never works again is suspicious, although another one writes the same keys", () => {
    const stuck = refusing((request) => request.function === "delete");
    expect(findingsIn({ ...stuck, secondWrite: "delete" })).toEqual(["unknown: stopped-working"]);
  });

  test.for<[string, (age: number) => boolean]>([
    ["comes back within the bound", (age) => age >= 0 && age < 4],
    ["never worked", () => true],
    ["was refused in the same way before the fault", (age) => age >= 0 || age === -2.5],
  ])("a function that %s is not suspicious", ([, isRefused]) => {
    const errorOf = (request: MadeRequest) => (request.function === "delete" && isRefused(request.age) ? "no" : null);
    expect(findingsIn({ errorOf, secondWrite: "delete" })).toEqual([]);
  });

  test("a system in which nine writes of ten conflict is not accused", () => {
    for (let seed = 1; seed <= cases(20, 4); seed++) {
      const random = createRandom(seed, "conflicts");
      const conflicting = refusing((request) => isWrite(request) && random.chance(0.9), "aborted");
      expect(findingsIn({ ...conflicting, write: "transaction" })).toEqual([]);
    }
  });

  test("a refusal that the system also gave before any fault, as for a lock that is taken, is only suspicious", () => {
    const isTaken = ({ age }: MadeRequest): boolean => age >= 0 || age === -2.5;
    const errorOf = (request: MadeRequest) => (isWrite(request) && isTaken(request) ? "the lock is taken" : null);
    expect(findingsIn({ errorOf, write: "acquire" })).toEqual(["unknown: stopped-working"]);
  });

  test.for<[string, (request: MadeRequest) => string]>([
    ["names another owner each time", ({ age }) => `the lock is held by client ${Math.round(10 * age) + 100}`],
    ["ends with a line break", () => "the lock is taken\n"],
    ["has no text", () => ""],
  ])("a usual refusal is no violation either if it %s", ([, textOf]) => {
    const isTaken = ({ age }: MadeRequest): boolean => age >= 0 || age === -2.5;
    const errorOf = (request: MadeRequest) => (isWrite(request) && isTaken(request) ? textOf(request) : null);
    expect(findingsIn({ errorOf, write: "acquire" })).toEqual(["unknown: stopped-working"]);
  });

  test.for([
    ["in the late warm-up is no violation", 0.3e9, "unknown: stopped-working"],
    ["only during that trial excuses nothing", 1e9, "violation: writes"],
  ] as const)("after an early restart, a refusal that came %s", ([, trialEndNs, finding]) => {
    const isTaken = ({ age }: MadeRequest): boolean => age >= 0 || age === -2.5;
    const errorOf = (request: MadeRequest) => (isWrite(request) && isTaken(request) ? "the lock is taken" : null);

    expect(findingsIn({ errorOf, write: "acquire", furtherEvents: earlyTrial(trialEndNs) })).toEqual([finding]);
  });

  test.for([
    ["takes no write again is unavailable, however often its followers refuse", "timed out", "violation: writes"],
    ["refuses as it did before any fault is only suspicious", "the lock is taken", "unknown: stopped-working"],
  ] as const)("a leader that serves alone and %s", ([, errorOfLeader, finding]) => {
    const errorOf = (request: MadeRequest): string | null => {
      const isJustBeforeFault = request.age >= -1.5 && request.age < -1;
      if (isJustBeforeFault) return null;
      if (request.node !== "n1") return "standby";
      if (!isWrite(request)) return null;
      if (request.age < -2) return "the lock is taken";
      return request.age >= 0 ? errorOfLeader : null;
    };
    // The made run also sends final reads to the followers, which adds a suspicion of its own after the first finding.
    expect(findingsIn({ errorOf, onlyLeaderServes: true })[0]).toBe(finding);
  });

  test("a stall that began before any fault, as at a quota, is only suspicious", () => {
    const errorOf = (request: MadeRequest) => (isWrite(request) && request.age > -2 ? "quota exceeded" : null);
    expect(findingsIn({ errorOf, outcome: "info" })).toEqual(["unknown: stopped-working"]);
  });
});

describe("writes that answer without an effect", () => {
  const effect: Effect = { did: "moved money", isIn: ({ output }) => output !== false };
  /** After the restart, each transfer answers false if `isDeclined` says so, and otherwise gets an error. */
  const bank = (isDeclined: (request: MadeRequest) => boolean): RecoveringRunOptions => ({
    ...refusing((request) => isWrite(request) && !isDeclined(request), "read-only"),
    outputOf: ({ age }) => age < 0,
    write: "transfer",
    signatures: { transfer: { effect } },
  });
  const isEverySecond = ({ age }: MadeRequest): boolean => Number.isInteger(age);

  test("they do not hide a read-only store, but make it only suspicious", () => {
    expect(findingsIn({ ...bank(isEverySecond), signatures: {} })).toEqual([]);
    expect(findingsIn(bank(isEverySecond))).toEqual(["unknown: stopped-working"]);
  });

  test("a store that gives only errors for the whole bound after the last of them is unavailable", () => {
    expect(findingsIn(bank(({ age }) => age === 1))).toEqual(["violation: writes"]);
  });

  test("a system that declines every write without an error is not accused", () => {
    expect(findingsIn(bank(() => true))).toEqual([]);
  });
});

describe("reads", () => {
  test("a node that serves, but answers an acknowledged key only with errors, is unavailable", () => {
    expect(messagesOf(unreadableKey)).toEqual([
      expect.stringMatching(
        /^Node n1 served other requests, but no read of the written key "k1" from 2\.\d+ s on \(7\d tries in 13\.\d s without a fault; 7\d ended with "checksum mismatch"\)\./,
      ),
    ]);
  });

  test("reads that the client calls indeterminate count too", () => {
    expect(findingsIn({ ...unreadableKey, outcome: "info" })).toEqual(["violation: reads"]);
  });

  test.for<[string, RecoveringRunOptions]>([
    ["a cache that warms up", refusing((request) => !isWrite(request) && request.age < 4)],
    ["a follower that refuses reads by design", { ...silentNode, onlyLeaderServes: true }],
    ["a damaged node", { ...unreadableKey, excuses: [damageOf("n1")] }],
    ["a client whose reads never worked", { errorOf: (request) => (isWrite(request) ? null : "cannot parse") }],
    ["a key without an acknowledged write", { errorOf: ({ key }) => (key === "k1" ? "not found" : null) }],
  ])("%s is not accused", ([, options]) => {
    expect(findingsIn(options)).toEqual([]);
  });

  test("errors that began too late to be tried for the bound are suspicious", () => {
    const late = refusing((request) => !isWrite(request) && request.key === "k1" && request.node === "n1");
    expect(findingsIn({ ...late, recoveryBoundMs: 20_000 })).toEqual(["unknown: stopped-working"]);
  });

  /** The warnings of a run in which n2 answers reads of k1 with this error, until the load overwrites that key. */
  function warningsAfter(error: string) {
    let errors = 0;
    let isLost = true;
    const { warnings } = judgeRecoveringRun({
      errorOf(request) {
        if (request.age < 0 || request.key !== "k1") return null;
        if (isWrite(request)) isLost &&= errors < 3;
        if (isWrite(request) || request.node !== "n2" || !isLost) return null;
        errors += 1;
        return error;
      },
    });
    return warnings;
  }

  test("errors that end with a write of their key give a warning", () => {
    expect(warningsAfter("checksum mismatch")).toContainEqual(
      expect.stringMatching(/no read of key "k1" until the load wrote .*"checksum mismatch"/),
    );
  });

  test("a group that has no leader for a while gives no warning, although its nodes serve another group", () => {
    const members = ["n1", "n2", "n3"];

    const { warnings } = judgeRecoveringRun({
      groups: [0, 1].map((group) => ({ group, members })),
      groupOfKey: (key) => (key === "k1" ? 1 : 0),
      errorOf: ({ key, age }) => (key === "k1" && age >= 0 && age < 2 ? "no leader" : null),
    });

    expect(warnings).not.toContainEqual(expect.stringContaining("until the load wrote"));
  });

  test("reads that the client could not send give no warning about the node", () => {
    const warnings = warningsAfter("the client had no free process: others are starting");

    expect(warnings).not.toContainEqual(expect.stringContaining("until the load wrote"));
  });

  test.for([
    [5_000, "violation: reads"],
    [1_000, "unknown: stopped-working"],
  ] as const)("keys that were written once and failed for %i ms give %s", ([triedMs, finding]) => {
    const detail = { node: "n1", keys: ["once7"], tries: 10, tried_ms: triedMs, error: "checksum mismatch" };
    const furtherEvents = [runnerEvent(restartNs + 9.05e9, "unreadable-keys", detail)];
    expect(findingsIn({ errorOf: () => null, furtherEvents })).toEqual([finding]);
  });
});

describe("starts", () => {
  test("one node of three that never gets ready is unavailable", () => {
    expect(messagesOf(hangingNode)).toEqual([
      'Node n1 did not come back after its restart at 3.000 s, although the first boot took 0.3 s: it ran, never got ready, and served no request (380 tries in 13.9 s without a fault; 380 ended with "timed out"). All faults were healed, and it must recover within 5 s.',
    ]);
  });

  test.for<[string, RecoveringRunOptions, string]>([
    ["a node that only opens its port hangs", silentNode, "violation: start"],
    ["a follower without clients hangs", { ...hangingNode, onlyLeaderServes: true }, "violation: start"],
    [
      "a node hangs behind clients that avoid it",
      { errorOf: () => null, readyAt: Infinity, clientsRoute: true },
      "violation: start",
    ],
    ["the only node hangs, which is one violation", { ...hangingNode, nodes: ["n1"] }, "violation: group"],
    [
      "a node whose first boot was slow may only be slow",
      { ...hangingNode, firstBootMs: 6_000 },
      "unknown: node-not-back",
    ],
    [
      "the only node, as slow as at its first boot, misses the bound without a violation",
      { ...refusing(({ age }) => age < 7), nodes: ["n1"], firstBootMs: 6_000 },
      "unknown: not-settled",
    ],
  ])("%s", ([, options, finding]) => {
    expect(findingsIn(options)).toEqual([finding]);
  });

  test("a leader that returns as a follower, and refuses as the followers always did, is no violation", () => {
    function errorOf({ node, age }: MadeRequest): string | null {
      const leader = age < -1 ? "n1" : "n2";
      return node === leader ? null : `not the leader; ask ${leader}`;
    }
    expect(findingsIn({ errorOf })).toEqual(["unknown: node-not-back"]);
  });

  test.for<[string, number, readonly string[]]>([
    ["just before the end of the run is no symptom", 11, []],
    ["and then is not ready for the whole bound hangs", 5, ["violation: start"]],
  ])("a recovered node that starts again by design %s", ([, startS, findings]) => {
    const furtherEvents = [
      nodeEvent("exited", "worker", startS * 1e9 - 1, { expected: true }),
      nodeEvent("started", "worker", startS * 1e9),
    ];
    const statuses = Array.from({ length: 13 }, (_, atS) => {
      return { timeNs: atS * 1e9, node: "worker", isReady: atS < startS, groups: [] };
    });
    const groups = [{ group: 0, members: ["n1", "n2", "n3", "worker"] }];
    expect(findingsIn({ errorOf: () => null, furtherEvents, statuses, groups })).toEqual(findings);
  });

  test.for<[string, RecoveringRunOptions]>([
    ["a node that replays its log slowly", { ...refusing(({ node, age }) => node === "n1" && age < 8), readyAt: 8 }],
    ["a node that serves although its status says otherwise", { errorOf: () => null, readyAt: Infinity }],
    ["a damaged or removed node", { ...hangingNode, excuses: [damageOf("n1")] }],
    ["a node whose client never worked", { errorOf: ({ node }) => (node === "n1" ? "wrong address" : null) }],
  ])("%s is not accused", ([, options]) => {
    expect(findingsIn(options)).toEqual([]);
  });
});

describe.for([
  ["a read-only system", readOnly, "stopped-working"],
  ["an unreadable key", unreadableKey, "stopped-working"],
  ["a hanging node", hangingNode, "node-not-back"],
] as const)("%s is no violation", ([, options, cause]) => {
  test("if the system may need an operator", () => {
    const verdict = judgeRecoveringRun({ ...options, excuses: [needsOperator] });
    expect([verdict.valid, verdict.unknown[0]?.cause]).toEqual(["unknown", "recovery-not-promised"]);
  });

  test("if another node is damaged", () => {
    expect(findingsIn({ ...options, excuses: [damageOf("n3")] })).toEqual([`unknown: ${cause}`]);
  });

  test("if another node was killed from outside", () => {
    const detail = { unknown: { cause: "killed-from-outside", why: "it got SIGKILL" } };
    const furtherEvents = [nodeEvent("exited", "n3", restartNs + 1, { expected: false, detail })];
    expect(findingsIn({ ...options, furtherEvents })).toEqual([`unknown: ${cause}`]);
  });

  test("if the restarted node starved", () => {
    const furtherEvents = [1, 2, 3, 4, 5, 6].map((seconds) =>
      runnerEvent(restartNs + seconds * 1e9, "node-starved", { node: "n1", waited_ms: 900, ran_ms: 1 }),
    );
    expect(findingsIn({ ...options, furtherEvents })).toEqual(["unknown: nodes-starved"]);
  });
});

test("a full disk excuses a read-only node, but not one that hangs after its restart", () => {
  const untilRestart = { ...fullDiskOf("n1"), to_ns: restartNs };

  expect(findingsIn({ ...readOnly, excuses: [fullDiskOf("n2")] })).toEqual(["unknown: recovery-not-promised"]);
  expect(findingsIn({ ...hangingNode, excuses: [untilRestart] })).toEqual(["violation: start"]);
});

describe("a fault that may still be on after the final heal", () => {
  function ownerAfter(kind: string, more: Partial<RecoveringRunOptions> = {}) {
    const stages = ["requested", "confirmed-on", "heal-requested", "unconfirmed"] as const;
    const fault = stages.map((stage, step): FaultEvent => {
      const spec = { kind, at_ms: 1_000, for_ms: 200 };
      return { type: "fault", time: 1e9 + step * 2e8, fault: 1, stage, kind, spec, targets: ["n4"], evidence: {} };
    });
    const stillOn = runnerEvent(restartNs - 2, "interrupted", "fault 1 may still be on");
    const furtherEvents = [...fault, stillOn, ...(more.furtherEvents ?? [])];
    const { owner, unknown } = judgeRecoveringRun({ errorOf: () => null, ...more, furtherEvents });
    return `${owner}: ${unknown[0]?.cause}`;
  }

  test("is the system's problem if a member never joined", () => {
    expect(ownerAfter("member-replace")).toBe("system: fault-not-ended");
  });

  test("is the machine's problem if a node starved during that join", () => {
    const furtherEvents = [runnerEvent(1.6e9, "node-starved", { node: "n2", waited_ms: 190, ran_ms: 1 })];
    expect(ownerAfter("member-replace", { furtherEvents })).toBe("machine: nodes-starved");
  });

  test("is not the system's problem if a signal came, or if the fault is no change of members", () => {
    expect(ownerAfter("member-replace", { interrupted: "Ctrl-C" })).toBe("machine: cut-short");
    expect(ownerAfter("my-fault")).toBe("machine: cut-short");
  });
});

describe("under a bound that nobody has stated", () => {
  const servingNothing: RecoveringRunOptions = { errorOf: ({ age }) => (age >= 0 ? "still recovering" : null) };

  test.for([
    ["a system that serves nothing", servingNothing],
    ["a read-only system", readOnly],
    ["an unreadable key", unreadableKey],
    ["a hanging node", hangingNode],
  ] as const)("%s is the suspect overdue, with the violation that it would be", ([, options]) => {
    const [violation] = judgeRecoveringRun(options).violations;

    const verdict = judgeRecoveringRun({ ...options, isBoundAssumed: true });

    expect(verdict).toMatchObject({ valid: "unknown", owner: "system" });
    expect(verdict.unknown[0]).toMatchObject({ cause: "overdue", suspected: { fingerprint: violation?.fingerprint } });
    expect(verdict.summary).not.toContain("must recover");
  });

  test("a busy machine still explains an outage", () => {
    const furtherEvents = [1, 2, 3, 4, 5, 6].map((seconds) =>
      runnerEvent(restartNs + seconds * 1e9, "node-starved", { node: "n1", waited_ms: 900, ran_ms: 1 }),
    );

    expect(judgeRecoveringRun({ ...servingNothing, furtherEvents, isBoundAssumed: true }).owner).toBe("machine");
  });
});
