// Provokes every cause of an unknown verdict. The type of the table requires a case for each.
import { expect, test } from "vitest";
import { circumstancesIn, findingsOf } from "./findings.js";
import type { FaultEvent, HistoryEvent, JsonValue } from "../history/index.js";
import { linearizable } from "./built-in.js";
import { causes, unknownReason, type Cause } from "./common/causes.js";
import type { Result } from "./common/verdict.js";
import { judge, type JudgeInput } from "./judge.js";
import { withoutSymptoms } from "./strength/diagnosis.js";
import { wholeRun } from "./testing/run-events.js";

const run = wholeRun({ operations: 240, unknownShare: 0 });
const endNs = Math.max(...run.events.map((event) => ("time" in event ? event.time : 0)));
const quietAt = run.events.findIndex((event) => event.type === "phase" && event.phase === "quiet");
type Change = Partial<JudgeInput>;
const judged = (change: Change) => judge({ ...run.input, corruptions: { count: 0 }, ...change });

type Call = Extract<HistoryEvent, { type: "invoke" }>;

/** Ends the chosen operations with an error. The model is left out, because writes are missing now. */
function failing(
  isChosen: (call: Call, at: number) => boolean,
  error: (at: number) => string,
  type: "fail" | "info" = "fail",
) {
  const calls = new Map<number, Call>();
  const renamed = new Map<number, number>();
  const events = run.events.map((event, at): HistoryEvent => {
    if (event.type === "invoke") {
      calls.set(event.process, event);
      // A process is never used again after an indeterminate operation.
      renamed.set(event.process, at);
      return { ...event, process: at };
    }
    if (!("process" in event)) return event;
    const [call, process = 0] = [calls.get(event.process), renamed.get(event.process)];
    const isFailed = call !== undefined && isChosen(call, at);
    return isFailed ? { ...event, process, type, output: null, error: error(at) } : { ...event, process };
  });
  return { events, checker: saying({ valid: true }) };
}

const saying = (result: Result) => ({ name: "own", check: () => result });
const inLoad = (at: number): boolean => at < quietAt;
const noting = (
  what: "proxy-died" | "not-settled" | "dropped-arrivals" | "lag",
  detail: JsonValue,
  timeNs = endNs + 1,
) => ({ type: "runner", time: timeNs, what, detail }) as const;
const withEvent = (...more: readonly HistoryEvent[]) => ({ events: [...run.events, ...more] });
const withFloors = (floors: JudgeInput["floors"]): Change => ({ floors: { ...run.input.floors, ...floors } });

/** Replaces one stage of the faults, and drops their later ones. */
function faultsEnding(at: FaultEvent["stage"], stage: FaultEvent["stage"], evidence: JsonValue): Change {
  const stages = ["requested", "confirmed-on", "heal-requested", "confirmed-off"];
  const events = run.events.flatMap((event) => {
    if (event.type !== "fault" || stages.indexOf(event.stage) < stages.indexOf(at)) return [event];
    return event.stage === at ? [{ ...event, stage, evidence }] : [];
  });
  return { events };
}

/** The run goes on beyond the bound for recovery. */
const waitedOut = <T extends { events: readonly HistoryEvent[] }>(change: T): T => ({
  ...change,
  events: [...change.events, { type: "phase", time: endNs + 6e9, phase: "end" }],
});

const declared = {
  keys: [],
  options: {},
  declared: { functions: ["get", "put", "cas"], reads: ["get"], finalReads: [] },
};

const servingNothing = failing(
  (_, at) => !inLoad(at),
  () => "no leader",
);

/** The run lasts beyond the bound for recovery, and a node waits for a processor in that time. */
function starving<T extends { events: readonly HistoryEvent[] }>(change: T, waitedMs = 900): T {
  const waits = [1, 2, 3, 4, 5, 6].map((s) => noting("lag", { node: "n2", waited_ms: waitedMs }, endNs + s * 1e9));
  return { ...change, events: [...change.events, ...waits] };
}

const cases: Record<Cause, readonly [change: Change, why: RegExp, advice: RegExp]> = {
  "test-failed": [withEvent(noting("proxy-died", "exit 137")), /proxy died/, /doctor shows which part of the test/],
  "not-simulated": [
    {
      interrupted: "n0 needs net",
      checker: saying({ valid: "unknown", unknown: [unknownReason("not-simulated", "n0 needs net")] }),
    },
    /needs net/,
    /in real time/,
  ],
  "cut-short": [{ interrupted: "Ctrl-C" }, /Ctrl-C/, /what cut the run short/],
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
  "answers-malformed": [{ checker: linearizable("set") }, /put|cas/, /forms of the model/],
  "model-does-not-fit": [
    { checker: saying({ valid: "unknown", unknown: [{ code: "not-applicable", sentence: "a value came twice" }] }) },
    /twice/,
    /model fits/,
  ],
  "runner-starved": [withFloors({ max_runner_lag_ms: 2 }), /runner lag/, /give Minos a free processor/],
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
  "links-unused": [
    faultsEnding("confirmed-on", "unconfirmed", { unused_links: ["n1"] }),
    /no fault affected a link that the system uses/,
    /bypass the proxies/,
  ],
  "no-leader-known": [
    faultsEnding("requested", "void", {
      reason: "group 0 has no leader that its members agree on",
      cause: "no-leader",
    }),
    /skipped: group 0 has no leader/,
    /`status` name the same leader/,
  ],
  "fault-not-ended": [
    faultsEnding("confirmed-off", "unconfirmed", { not_ready: { n1: "refused" } }),
    /n1 was not ready/,
    /did not come back/,
  ],
  "not-settled": [
    withEvent(noting("not-settled", { nodes: ["n2"], groups: [], waited_ms: 5000 })),
    /n2 answered nothing/,
    /--recovery-bound/,
  ],
  "fault-unconfirmed": [faultsEnding("confirmed-on", "unconfirmed", null), /never confirmed/, /which faults work/],
  "fault-not-begun": [
    faultsEnding("requested", "void", { reason: "n1: not running" }),
    /skipped: n1: not running/,
    /aim the fault/,
  ],
  "answered-while-down": [
    {
      events: run.events.map((event) =>
        event.type === "fault" && event.kind === "kill" ? { ...event, evidence: { n1: { state: "exited" } } } : event,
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
  "unknown-outcomes": [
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
    { ...withEvent(noting("dropped-arrivals", { count: 5000 })), ...withFloors({ completed_operations: 1000 }) },
    /5000 of \d+ operations were never sent/,
    /lower --rate/,
  ],
  "runner-busy": [
    {
      ...withEvent(noting("dropped-arrivals", { count: 5000 }), noting("lag", { busy_share: 0.97 })),
      ...withFloors({ completed_operations: 1000 }),
    },
    /Minos itself was the limit: it was busy for 97 % of the load, and it sent \d+ of 5\d+ operations/,
    /--rate max/,
  ],
  "keys-untouched": [{ keys: ["k0", "k9"], finalReads: false }, /"k9" has no completed write/, /lower --keys/],
  "no-observation": [
    { events: run.events.filter((event) => !("process" in event)), keys: [], groups: [] },
    /nothing to judge/,
    /read what it writes/,
  ],
  "leader-kept": [withFloors({ leaders_deposed: 1 }), /deposed a leader: 0/, /longer than an election/],
  "faults-met-no-load": [withFloors({ called_during_fault: 500 }), /invoked during a fault/, /more load on each fault/],
  "no-contention": [withFloors({ mean_concurrency: 50 }), /concurrency/, /meet on a key/],
  "reads-show-little": [
    { ...withFloors({ exposing_read_share: 1.1 }), corruptions: { count: 10 } },
    /detect a stale value/,
    /reads follow a write/,
  ],
  "too-short": [withFloors({ completed_operations: 1000 }), /completed operations/, /raise --time-limit/],
  "checker-limit": [{ budget: { configurations: 1 }, engine: "wing-gong" }, /budget ran out/, /--checker-time/],
  "old-version": [
    {
      ...faultsEnding("confirmed-off", "unconfirmed", null),
      others: [
        saying({ valid: "unknown", unknown: [{ code: "vacuous", cause: "old-version", sentence: "n1 runs 1.0" }] }),
      ],
    },
    /n1 runs 1.0/,
    /runningVersion/,
  ],
  "checker-unsatisfied": [
    { checker: saying({ valid: "unknown", unknown: [{ code: "vacuous", sentence: "no transfer crossed groups" }] }) },
    /no transfer/,
    /checker sees what it asks for/,
  ],
};

test.each(Object.entries(cases))("%s comes first, with advice that names it", (cause, [change, why, advice]) => {
  const { valid, unknown, summary } = judged(change);
  expect([valid, unknown[0]?.cause]).toEqual(["unknown", cause]);
  expect(summary).toMatch(why);
  expect(unknown[0]?.advice).toMatch(advice);
});

test("only causes that a longer run removes advise one", () => {
  const longer = Object.entries(causes).filter(([, [, , advice]]) => advice.includes("--time-limit"));
  expect(longer.map(([cause]) => cause)).toEqual(["keys-untouched", "no-observation", "too-short"]);
});

test("errors alone leave a run valid that has shown enough", () => {
  const change = failing(
    (_, at) => inLoad(at) && at % 3 > 0,
    () => "the client threw `aborted`",
  );
  expect(judged({ ...change, floors: {} }).valid).toBe(true);
});

test("a run whose every cas fails is not valid", () => {
  const change = failing(
    (call) => call.function === "cas",
    () => "no such command",
  );
  expect(judged(change).unknown).toContainEqual(
    expect.objectContaining({ cause: "function-fails", sentence: expect.stringContaining("no cas succeeded") }),
  );
});

test.each([
  ["connection refused", false],
  ["the client exited (code 1) without an answer to `open`", "unknown"],
  ["the client had no free process: it has not answered open yet", "unknown"],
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
  expect(violations[0]?.sentence).toMatch(/^The system served no request.*\(12 operations tried; 1[12] ended with/);
  expect(violations[0]?.sentence).toContain(`ended with "${shown}"`);
});

test("starved nodes are the cause of a run that did not settle, and leave a good run valid", () => {
  const unsettled = withEvent(noting("not-settled", { nodes: ["n2"], groups: [], waited_ms: 5000 }));
  expect(judged(starving({ events: unsettled.events })).unknown[0]?.cause).toBe("nodes-starved");
  expect(judged(starving({ events: run.events })).valid).toBe(true);
});

test("a cause does not make a run weak that has no test-strength requirements", () => {
  const { unknown } = judged({
    ...failing(
      (_, at) => at > 20,
      () => "timed out",
    ),
    floors: {},
  });
  expect(unknown[0]?.cause).toBe("operations-time-out");
  expect(unknown.map(({ code }) => code)).not.toContain("weak");
});

test("starved nodes never hide a wrong answer", () => {
  const { events } = wholeRun({ operations: 240, bug: "stale-reads" });
  const endedNs = Math.max(...events.map((event) => ("time" in event ? event.time : 0)));
  const always = noting("lag", { node: "n2", waited_ms: 1e6 }, endedNs + 6e9);
  expect(judged({ events: [...events, always] }).violations[0]?.class).toBe("stale read");
});

test("a short wait, or one under a fault on that node, does not explain an unavailable group", () => {
  expect(judged(starving(servingNothing, 300)).violations[0]?.class).toBe("unavailable");
  const limit = { type: "fault", time: endNs + 1, fault: 2, stage: "requested", kind: "limit-cpu", spec: {} } as const;
  const events = [...servingNothing.events, { ...limit, targets: ["n2"], evidence: null }];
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
  ["does not say when it calls", { interrupted: "it never called `hooks.called()`", interruptedByClient: true }],
])("a client that %s is named as the cause", (_, change) => {
  expect(withoutSymptoms(judged(change).unknown).map(({ cause }) => cause)).toEqual(["client-broke-contract"]);
});

test.each([true, false])("a stored history knows whether a client cut its run short: %s", (interruptedByClient) => {
  const run = { interrupted: "a client or something else", interruptedByClient };
  expect(circumstancesIn(findingsOf(judged(run), [], run))).toMatchObject(run);
});
