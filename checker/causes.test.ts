// Provokes every cause of an unknown verdict. The type of the table requires a case for each.
import { expect, test } from "vitest";
import { circumstancesIn, findingsOf } from "./findings.js";
import type { HistoryEvent } from "../history/index.js";
import { linearizable } from "./built-in.js";
import { allCauses, unknownReason, type Cause, type StandardCause } from "./common/causes.js";
import { withoutSymptoms } from "./strength/diagnosis.js";
import { needsOperator } from "./testing/excuses.js";
import { declared, endNs, endingBy, failing, faultsEnding, inLoad, judged, noting } from "./testing/changed-runs.js";
import {
  quietAt,
  restarting,
  run,
  saying,
  servingNothing,
  speeding,
  starving,
  waitedOut,
  withEvent,
  withRequirements,
  type Change,
} from "./testing/changed-runs.js";
import { steadyRun, timedOut } from "./testing/steady-run.js";
import { wholeRun } from "./testing/run-events.js";
import { counter } from "./testing/counter.js";

const readOnlyForGood = steadyRun({
  outcomeOf: ({ function: name, atS }) => (name === "put" && atS > 2 ? ["fail", "read-only"] : "ok"),
});
const pausedNearlyAlways = steadyRun({
  nodes: ["n1"],
  faults: [{ kind: "pause", targets: ["n1"], fromS: 0.2, untilS: 19.5 }],
  outcomeOf: ({ atS }) => (atS > 0.2 && atS < 19.5 ? timedOut : "ok"),
});

type Case = readonly [change: Change, why: RegExp, advice: RegExp];

// An extension tests its own causes, and missing-extension.test.ts tests the one that stops all judging.
const cases: Record<Exclude<StandardCause, "missing-extension">, Case> = {
  "needs-normal-speed": [
    speeding(waitedOut(servingNothing)),
    /at speed 4, this need not be the system's fault/,
    /--speed 1/,
  ],
  "test-failed": [withEvent(noting("proxy-died", "exit 137")), /proxy died/, /doctor shows which part of the test/],
  "disk-full": [endingBy("disk-full"), /n1 exited .* because of this/, /df -i/],
  "out-of-memory": [endingBy("out-of-memory"), /n1 exited/, /free memory/],
  "killed-from-outside": [endingBy("killed-from-outside"), /n1 exited/, /who sent the signal/],
  "unexplained-end": [endingBy("unexplained-end"), /n1 exited/, /last words/],
  "unjudged-violation": [
    {
      events: [
        ...wholeRun({ operations: 240 }).events.filter((event) => event.type !== "phase" || event.phase !== "end"),
        noting("live-violation", { key: null, message: "The replicas differ." }, 2 * endNs),
      ],
    },
    /killed after a check saw this: The replicas differ/,
    /repeat the run/,
  ],
  "call-interrupted": [endingBy("call-interrupted"), /n1 exited/, /SA_RESTART/],
  "state-not-reset": [
    {
      events: [
        ...wholeRun({ operations: 240, bug: "stale-reads" }).events,
        noting(
          "not-reset",
          { node: "n1", state: "boot-id", access: "read", why: "no mount", cut_ms_ago: 1e9 },
          2 * endNs,
        ),
      ],
    },
    /n1 read the boot id, which Minos could not reset \(no mount\)/,
    /let Minos reset that state/,
  ],
  "may-rely-on-old-file": [
    {
      events: [
        ...wholeRun({ operations: 240, bug: "stale-reads" }).events,
        noting(
          "not-reset",
          {
            node: "n1",
            state: "shared-memory",
            path: "/run/a/mark",
            access: "unobservable",
            why: "shared",
            cut_ms_ago: 1e9,
          },
          2 * endNs,
        ),
      ],
    },
    /n1 may have read the shared memory \/run\/a\/mark/,
    /in its data directory/,
  ],
  "may-be-caught": [endingBy("may-be-caught"), /n1 exited/, /crash_patterns/],
  "may-be-a-job": [endingBy("may-be-a-job"), /n1 exited/, /x-minos\.exclude/],
  "may-exit-by-design": [endingBy("may-exit-by-design"), /n1 exited/, /x-minos\.may_exit/],
  "recovery-not-promised": [
    { ...waitedOut(servingNothing), excuses: [needsOperator] },
    /served no request.*"no leader", but all its members were down/,
    /leave that fault out/,
  ],
  "node-not-back": [
    restarting(
      failing(
        ({ node }, at) => !inLoad(at) && node === "n1",
        () => "refused",
      ),
    ),
    /n1 did not come back after its restart at .*: it runs.*"refused"/,
    /why that node/,
  ],
  overdue: [
    withEvent(noting("stalled", { of: "replica", node: "n2", began_ns: 0, bound_ms: 1_000, is_bound_assumed: true })),
    /the replica on n2 stayed at one position/,
    /--recovery-bound/,
  ],
  "stopped-working": [
    { ...readOnlyForGood, requirements: { completed_operations: 1000 } },
    /accepted no write from .* ended with "read-only"/,
    /why the system no longer serves/,
  ],
  "no-quorum": [
    { ...pausedNearlyAlways, requirements: { max_info_share: 0.1 } },
    /for 9\d % of the load, the faults left no quorum/,
    /fewer or shorter ones/,
  ],
  "log-cut": [
    { interrupted: "the log of n2 was cut", interruptedBy: "log" },
    /the log of n2 was cut/,
    /lower its log level/,
  ],
  "cut-short": [{ interrupted: "Ctrl-C" }, /Ctrl-C/, /what ended the run early/],
  "client-broke-contract": [
    waitedOut(
      failing(
        () => true,
        () => "the client threw `no such method`",
      ),
    ),
    /the client threw `no such method` \(\d+ of/,
    /correct the client/,
  ],
  "checker-failed": [{ checker: saying({ valid: false }) }, /own checker returned/, /correct the checker/],
  "model-does-not-fit": [
    { checker: saying({ valid: "unknown", unknown: [{ code: "not-applicable", message: "a value came twice" }] }) },
    /twice/,
    /model fits/,
  ],
  "runner-starved": [withRequirements({ max_runner_lag_ms: 2 }), /runner lag/, /give Minos more processor time/],
  "nodes-starved": [
    starving(servingNothing),
    /n2 starved.*The system served no request/,
    /give the nodes more processor/,
  ],
  "operations-time-out": [
    failing(
      (_, at) => inLoad(at) && at % 5 > 0,
      () => "timed out after 1000 ms",
      "info",
    ),
    /did not succeed; \d+ ended with "timed out after 1000 ms"/,
    /--operation-timeout/,
  ],
  "operations-fail": [
    failing(
      (_, at) => inLoad(at) && at % 5 > 0,
      (at) => `no table in request ${at}`,
    ),
    /did not succeed; \d+ ended with "no table in request …"/,
    /cause of that error/,
  ],
  "no-write": [
    { checker: saying({ valid: "unknown", unknown: [unknownReason("no-write", "no write was acknowledged")] }) },
    /no write/,
    /before it takes writes/,
  ],
  "faults-tested-nothing": [
    { checker: saying({ valid: "unknown", unknown: [unknownReason("faults-tested-nothing", "no fault has tested")] }) },
    /no fault/,
    /its volume/,
  ],
  "relay-bypassed": [
    faultsEnding("confirmed-on", "unconfirmed", {
      no_effect: { cause: "relay-bypassed", message: "its library dials others" },
    }),
    /no fault affected a connection that the clients use: its library dials others/,
    /dial only the addresses that it is given/,
  ],
  "links-unused": [
    faultsEnding("confirmed-on", "unconfirmed", { links: { n1: { unused: true } } }),
    /no fault affected a link that the system uses/,
    /bypass the proxies/,
  ],
  "no-leader-known": [
    faultsEnding("requested", "void", {
      no_effect: { cause: "no-leader", message: "group 0 has no leader that its members agree on" },
    }),
    /skipped: group 0 has no leader/,
    /`status` name the same leader/,
  ],
  "fault-not-ended": [
    faultsEnding("confirmed-off", "unconfirmed", { nodes: { n1: { not_ready: "refused" } } }),
    /n1 was not ready/,
    /did not come back/,
  ],
  "not-settled": [
    withEvent(noting("not-settled", { nodes: ["n2"], groups: [], waited_ms: 5000 })),
    /n2 had not recovered/,
    /--recovery-bound/,
  ],
  "fault-unconfirmed": [faultsEnding("confirmed-on", "unconfirmed", {}), /never confirmed/, /which faults work/],
  "answered-while-down": [
    {
      events: run.events.map((event) =>
        event.type === "fault" && event.kind === "kill"
          ? { ...event, evidence: { nodes: { n1: { state: "exited" } } } as const }
          : event,
      ),
    },
    /succeeded while their node was down/,
    /"routes": true.*clientsRoute/,
  ],
  "function-fails": [
    {
      ...failing(
        (call) => call.function === "cas",
        () => "no such command",
      ),
      setup: declared,
    },
    /no cas succeeded; \d+ ended with "no such command"/,
    /correct that function/,
  ],
  "node-serves-little": [
    failing(
      ({ node }) => node === "n2",
      () => "not the leader",
    ),
    /n2 got \d+ operations; \d+ ended with "not the leader"/,
    /onlyLeaderServes/,
  ],
  "indeterminate-operations": [
    failing(
      (_, at) => inLoad(at) && at % 3 === 0,
      () => "connection refused",
      "info",
    ),
    /indeterminate operations.* ended with "connection refused"/,
    /answer `fail`/,
  ],
  "final-reads-missing": [
    failing(
      ({ node }, at) => !inLoad(at) && node === "n3",
      () => "still loading",
    ),
    /through n3.* ended with "still loading"/,
    /final reads/,
  ],
  "clients-busy": [
    { ...withEvent(noting("dropped-arrivals", { count: 5000 })), ...withRequirements({ completed_operations: 1000 }) },
    /5000 of \d+ operations were never sent/,
    /lower --rate/,
  ],
  "runner-busy": [
    {
      ...withEvent(
        noting("dropped-arrivals", { count: 5000 }),
        noting("runner-load", { lag_p99_ms: 1, busy_share: 0.97 }),
      ),
      ...withRequirements({ completed_operations: 1000 }),
    },
    /Minos itself was the limit: it was busy for 97 % of the load, and it sent \d+ of 5\d+ operations/,
    /--rate max/,
  ],
  "keys-untouched": [{ keys: ["k0", "k9"], finalReads: false }, /"k9" has no completed write/, /lower --keys/],
  "no-observation": [
    { events: run.events.filter((event) => !("process" in event)), keys: [], groups: [] },
    /nothing to judge/,
    /reads what it writes/,
  ],
  "leader-kept": [withRequirements({ leaders_deposed: 1 }), /deposed a leader: 0/, /longer than an election/],
  "faults-met-no-load": [
    withRequirements({ called_during_fault: 500 }),
    /invoked during a fault/,
    /more load on each fault/,
  ],
  "load-shows-little": [withRequirements({ mean_concurrency: 50 }), /concurrency/, /overlap on the same key/],
  "too-short": [withRequirements({ completed_operations: 1000 }), /completed operations/, /raise --time-limit/],
  "checker-limit": [{ budget: { configurations: 1 }, engine: "wing-gong" }, /budget ran out/, /--checker-time/],
  "old-version": [
    {
      ...faultsEnding("confirmed-off", "unconfirmed", {}),
      others: [
        saying({ valid: "unknown", unknown: [{ code: "vacuous", cause: "old-version", message: "n1 runs 1.0" }] }),
      ],
    },
    /n1 runs 1.0/,
    /runningVersion/,
  ],
  "checker-unsatisfied": [
    { checker: saying({ valid: "unknown", unknown: [{ code: "vacuous", message: "no transfer crossed groups" }] }) },
    /no transfer/,
    /something that the checker needs/,
  ],
};

function expectFirst(cause: string, [change, why, advice]: Case): void {
  const { valid, unknown, summary } = judged(change);
  expect([valid, unknown[0]?.cause]).toEqual(["unknown", cause]);
  expect(summary).toMatch(why);
  expect(unknown[0]?.advice).toMatch(advice);
}

test.each(Object.entries(cases))("%s comes first, with advice that names it", (cause, provoked) => {
  expectFirst(cause, provoked);
});

test.each<[string, Cause, Case]>([
  ["a socket that was not reset", "state-not-reset", [endingBy("state-not-reset"), /n1 exited/, /SO_REUSEADDR/]],
  [
    "an answer of the wrong form",
    "model-does-not-fit",
    [{ checker: linearizable(counter) }, /put|cas/, /match the model/],
  ],
  [
    "a fault without a target",
    "fault-unconfirmed",
    [
      faultsEnding("requested", "void", { no_effect: { cause: "no-target", message: "n1: not running" } }),
      /skipped: n1: not running/,
      /aim the fault/,
    ],
  ],
  [
    "a lack of reads after writes",
    "load-shows-little",
    [
      { ...withRequirements({ exposing_read_share: 1.1 }), corruptions: { count: 10 } },
      /detect a stale value/,
      /reads follow a write/,
    ],
  ],
])("%s also has the cause %s, with advice that fits it", (_, cause, provoked) => {
  expectFirst(cause, provoked);
});

test("only causes that a longer run removes advise one", () => {
  const longer = [...allCauses()].filter(([, { advice }]) => advice.includes("--time-limit"));
  expect(longer.map(([cause]) => cause)).toEqual(["no-quorum", "keys-untouched", "no-observation", "too-short"]);
});

test("errors alone leave a run valid that has shown enough", () => {
  const change = failing(
    (_, at) => inLoad(at) && at % 3 > 0,
    () => "the client threw `aborted`",
  );
  expect(judged({ ...change, requirements: {} }).valid).toBe(true);
});

test("a run whose every cas fails is not valid", () => {
  const change = failing(
    (call) => call.function === "cas",
    () => "no such command",
  );
  expect(judged(change).unknown).toContainEqual(
    expect.objectContaining({ cause: "function-fails", message: expect.stringContaining("no cas succeeded") }),
  );
});

test.each([
  ["connection refused", false],
  ["the client exited (code 1) without an answer to `open`", "unknown"],
  ["the client had no free process: a new one was still connecting to the node", "unknown"],
])("if all operations after the faults end with `%s`, the verdict is %s", (error, valid) => {
  const change = failing(
    (_, at) => !inLoad(at),
    () => error,
  );
  expect(judged(waitedOut(change)).valid).toBe(valid);
});

test("one garbled answer makes a run unknown, but does not hide a wrong one", () => {
  const garbled = (events: readonly HistoryEvent[]): readonly HistoryEvent[] => {
    const call = { time: 1e15, process: 5e6, function: "get", key: "k0" };
    return [
      ...events,
      { ...call, type: "invoke", thread: 0, node: "n1", input: null },
      { ...call, time: 1e15 + 1, type: "info", output: null, error: "the client answered `outcome: 200`" },
    ];
  };
  expect(judged({ events: garbled(run.events) }).unknown[0]?.cause).toBe("client-broke-contract");
  expect(judged({ events: garbled(wholeRun({ bug: "stale-reads" }).events) }).valid).toBe(false);
  // The client that garbles its answers may also have garbled this value.
  const misread = run.events.map((event) =>
    event.type === "ok" && event.function === "get" ? { ...event, output: "QQ==" } : event,
  );
  expect([judged({ events: misread }).valid, judged({ events: garbled(misread) }).valid]).toEqual([false, "unknown"]);
});

test.each<[string, (at: number) => string, string]>([
  ["nothing", () => "stream not found", "stream not found"],
  ["an address", (at) => `no route to ${at % 4 < 2 ? "[::1]" : "127.0.0.1"}:${at}`, "no route to …:…"],
  [
    "a UUID",
    (at) => `lease ${at.toString(16).padStart(8, "a")}-abcd-${at % 4 < 2 ? "beef" : "4e21"}-a716-446655440000 is gone`,
    "lease … is gone",
  ],
  ["a random id", (at) => `no responder for _INBOX.Xk${at}q${"zyxw".slice(at % 4)}Rt`, "no responder for _INBOX.…"],
])("an unavailable group names its commonest error, whose repeats differ in %s", (_, error, shown) => {
  const { violations } = judged(
    waitedOut(
      failing(
        (__, at) => !inLoad(at),
        (at) => (at === quietAt + 3 ? "rare" : error(at)),
      ),
    ),
  );
  expect(violations[0]?.message).toMatch(/^The system served no request.*\(12 operations tried; 1[12] ended with/);
  expect(violations[0]?.message).toContain(`ended with "${shown}"`);
});

test("starved nodes are the cause of a run that did not settle, and leave a good run valid", () => {
  const unsettled = withEvent(noting("not-settled", { nodes: ["n2"], groups: [], waited_ms: 5000 }));
  expect(judged(starving({ events: unsettled.events })).unknown[0]?.cause).toBe("nodes-starved");
  expect(judged(starving({ events: run.events })).valid).toBe(true);
});

test("repeated final reads at a stuck node are not taken for a load that fails", () => {
  const tries = Array.from({ length: 1_000 }, (_, at): HistoryEvent[] => {
    const call = { time: endNs + 2 * at, process: 5e6, function: "get", key: "k0" };
    return [
      { ...call, type: "invoke", thread: 0, node: "n2", input: null, phase: "final-read" },
      { ...call, time: call.time + 1, type: "fail", output: null, error: "starting up" },
    ];
  });
  const gaveUp = noting("not-settled", { nodes: ["n2"], groups: [], waited_ms: 5000 }, endNs + 1e6);
  expect(judged(withEvent(...tries.flat(), gaveUp)).unknown.map(({ cause }) => cause)).toEqual(["not-settled"]);
});

test("a cause does not make a run weak that has no test-strength requirements", () => {
  const { unknown } = judged({
    ...failing(
      (_, at) => at > 20,
      () => "timed out",
    ),
    requirements: {},
  });
  expect(unknown[0]?.cause).toBe("operations-time-out");
  expect(unknown.map(({ code }) => code)).not.toContain("weak");
});

test("an unavailable system names the node that did not come back, and is unknown after a full disk", () => {
  const { events, checker } = restarting(waitedOut(servingNothing));
  expect(judged({ events, checker }).summary).toMatch(/unavailable\..* Node n1 did not come back/);
  const full = {
    type: "runner",
    time: endNs + 6e9,
    what: "outside-cause",
    detail: { cause: "disk-full", why: "no room" },
  } as const;
  expect(judged({ events: [...events, full], checker }).unknown[0]?.cause).toBe("disk-full");
});

test("starved nodes never hide a wrong answer", () => {
  const { events } = wholeRun({ operations: 240, bug: "stale-reads" });
  const endedNs = Math.max(...events.map((event) => ("time" in event ? event.time : 0)));
  const always = noting("node-starved", { node: "n2", waited_ms: 1e6, ran_ms: 1 }, endedNs + 6e9);
  expect(judged({ events: [...events, always] }).violations[0]?.class).toBe("stale read");
});

test("a short wait, or one under a fault on that node, does not explain an unavailable group", () => {
  expect(judged(starving(servingNothing, 300)).violations[0]?.class).toBe("unavailable");
  const limit = {
    type: "fault",
    time: endNs + 1,
    fault: 2,
    stage: "requested",
    kind: "limit-cpu",
    spec: { kind: "limit-cpu" },
  } as const;
  const events = [...servingNothing.events, { ...limit, targets: ["n2"], evidence: {} }];
  expect(judged(starving({ ...servingNothing, events })).violations[0]?.class).toBe("unavailable");
});

test.each<[string, Change]>([
  [
    "leaves many operations open",
    failing(
      (_, at) => inLoad(at) && at % 3 === 0,
      () => "the client gave no answer",
      "info",
    ),
  ],
  ["does not say when it calls", { interrupted: "it never called `hooks.called()`", interruptedBy: "client" }],
])("a client that %s is named as the cause", (_, change) => {
  expect(withoutSymptoms(judged(change).unknown).map(({ cause }) => cause)).toEqual(["client-broke-contract"]);
});

test.each(["client", "log", undefined] as const)(
  "a stored history knows what cut its run short: %s",
  (interruptedBy) => {
    const run = { interrupted: "a client or something else", interruptedBy };
    expect(circumstancesIn(findingsOf(judged(run), [], run))).toMatchObject(run);
  },
);

test.each(["unexplained-end", "may-exit-by-design", "may-be-caught", "may-be-a-job"] as const)(
  "a run in which a node has ended with the cause %s stays the system's, although Minos has cut it short",
  (cause) => {
    const { unknown, owner } = judged({ ...endingBy(cause), interrupted: "n1 has ended" });

    expect(unknown.map((reason) => reason.cause).slice(0, 2)).toEqual([cause, "cut-short"]);
    expect(owner).toBe("system");
  },
);
