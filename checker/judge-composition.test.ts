// How a verdict is composed: its checkers, their input and errors, and the order of violations.
import { describe, expect, test } from "vitest";
import { linearizable } from "./built-in.js";
import type { JudgeInput } from "./judge.js";
import type { HistoryEvent, JsonValue } from "../history/index.js";
import { CertificateMismatch } from "./common/certificate.js";
import { defineModel } from "./models/define-model.js";
import type { NodeDecisions } from "./common/judge-input.js";
import { anyModel } from "./common/model.js";
import { runnerEvent, smallCas, smallGet as get, smallPut as put, smallRun } from "./testing/small-run.js";
import { second, judged, names, reported, reasons, end, valid, simple } from "./testing/judged.js";
import { nodeEvent } from "../history/testing/node-events.js";
import { counter } from "./testing/counter.js";

describe("the checkers", () => {
  const always = ["crash", "stats", "strength", "vacuity"];
  test.each(["register", "cas-register", "kv"])("of a %s look for failed writes that were seen", (model) => {
    expect(names(judged(simple, { checker: linearizable(model) }))).toEqual([
      "linearizability",
      "failed-but-seen",
      ...always,
    ]);
  });

  test("of any other model are the common ones", () => {
    const own = defineModel<number>({ name: "own", initial: () => 0, step: (state) => ({ state }) });
    expect(names(judged(simple, { checker: linearizable(own) }))).toEqual(["linearizability", ...always]);
  });

  test("of a model are skipped if it rejects an operation, or the search threw", () => {
    const refused = judged(smallRun([put("k", 1, 0)]), { checker: linearizable(counter), initial: 0 });
    expect([names(refused), refused.unknown.map(({ code }) => code)]).toEqual([
      ["linearizability", ...always],
      ["malformed"],
    ]);
    const step = (): never => {
      throw new Error("no step");
    };
    const broken = linearizable(defineModel<number>({ name: "register", initial: () => 0, step }));
    expect(names(judged(simple, { checker: broken }))).toEqual(["linearizability", ...always]);
    // An unknown reason of another kind does not silence them.
    const hard = judged(simple, { budget: { configurations: 0 }, engine: "wing-gong" });
    expect(names(hard)).toContain("failed-but-seen");
    expect(hard.unknown.map(({ code }) => code)).toEqual(["budget"]);
  });

  test("of a run depend on what is known of it", () => {
    const run = (more: Partial<JudgeInput>) => names(judged([...simple, end], { mode: "run", ...more })).slice(3, -3);
    const groups = [{ group: 0, members: ["n1"] }];
    const routed = { groups, groupOfKey: () => 0 };
    expect(run({})).toEqual([]);
    expect(run({ ...routed, recoveryBoundMs: 5 })).toEqual(["availability"]);
    expect(run(routed)).toEqual([]);
    expect(run({ groups, recoveryBoundMs: 5 })).toEqual([]);
    expect(run({ groupOfKey: () => 0, recoveryBoundMs: 5 })).toEqual([]);
    expect(run({ ...routed, recoveryBoundMs: 5, interrupted: "Ctrl-C" })).toEqual([]);
    expect(run({ statuses: [] })).toEqual(["agreement", "ballots"]);
    expect(run({ decisions: [] })).toEqual(["agreement"]);
    expect(run({ decisions: [], groups })).toEqual(["agreement"]);
    expect(run({ decisions: [], groupOfKey: () => 0 })).toEqual(["agreement"]);
    expect(run({ decisions: [], ...routed })).toEqual(["agreement", "acknowledged"]);
    // A recorded history is judged for what clients saw, whatever else is given.
    expect(names(judged(simple, { ...routed, statuses: [], decisions: [], recoveryBoundMs: 5 }))).toEqual(
      names(judged(simple)),
    );
    // Without its end there was no quiet phase.
    expect(names(judged(simple, { mode: "run", ...routed, recoveryBoundMs: 5 }))).not.toContain("availability");
  });

  test("each say by name what they found, and nothing else where nothing is wrong", () => {
    const verdict = judged(simple);
    for (const { valid: one, violations, unknown } of verdict.checkers)
      expect([one, violations, unknown]).toEqual([true, [], []]);
    expect(verdict.strength.length).toBeGreaterThan(0);
  });
});

describe("the search for a linearization", () => {
  test("receives the engine, the budget and the watcher", () => {
    const engineOf = (engine?: JudgeInput["engine"]) =>
      judged(simple, engine === undefined ? {} : { engine }).checkers[0]?.keys?.[0]?.engine;
    expect([engineOf(), engineOf("wing-gong"), engineOf("configuration-sets")]).toEqual([
      "no-search",
      "wing-gong",
      "configuration-sets",
    ]);
    expect(reasons(judged(simple, { budget: { configurations: 0 }, engine: "wing-gong" }))[0]).toMatch(
      /more than 0 configurations/,
    );
    const heard: number[] = [];
    judged(simple, { budget: { configurations: 0, onVisited: (count) => heard.push(count) }, engine: "wing-gong" });
    expect(heard).not.toEqual([]);
  });

  // Write 1 is seen again after 2 had replaced it, and stays.
  const back = [put("k", 1, 0), put("k", 2, 2), get("k", 1, 4), smallCas("k", 1, 3, 6)];
  const classOf = (repeated: boolean, others: Parameters<typeof smallRun>[1] = []) => {
    const [first, ...rest] = back;
    if (first === undefined) throw new Error("unreachable");
    const attempts = repeated ? { attempts: 2 } : {};
    return reported(judged(smallRun([{ ...first, ...attempts }, ...rest], others, second)))[0];
  };
  test("receives the attempts, to distinguish a repeated write from a lost one", () => {
    expect(classOf(false)).toBe("lost write of k");
    expect(classOf(true)).toBe("resurrected write of k");
  });

  test("receives the leader changes, at which writes get lost", () => {
    const node = (what: "leader-change" | "started", time: number) => nodeEvent(what, "n1", time);
    expect(classOf(true, [node("leader-change", 5 * second)])).toBe("lost write of k");
    expect(classOf(true, [node("started", 5 * second)])).toBe("resurrected write of k");
    expect(classOf(true, [node("leader-change", 60 * second)])).toBe("resurrected write of k");
    expect(classOf(true, [runnerEvent(5 * second, "note", "")])).toBe("resurrected write of k");
  });
});

test("a write that no final read shows is lost only if the system had settled", () => {
  const rows = [put("k", 1, 0), put("k", 2, 2), get("k", 1, 4), get("k", 1, 20, { node: "n2" })];
  const phase: HistoryEvent = { type: "phase", time: 10, phase: "final-read" };
  const classOf = (...others: Parameters<typeof smallRun>[1] & object) => reported(judged(smallRun(rows, others)))[0];
  expect(classOf(phase)).toBe("lost write of k");
  expect(classOf(phase, runnerEvent(9, "not-settled", { nodes: ["n1"], groups: [], waited_ms: 5 }))).toBe(
    "stale read of k",
  );
  expect(classOf()).toBe("stale read of k");
});

describe("violations", () => {
  // The first read shows that 77 is not what this client answers for an absent key.
  const nowhere = (key: string, from: number) => [get(key, null, from), get(key, 77, from + 2)];
  const failed = (key: string, from: number) => [put(key, 5, from, { outcome: "fail" }), get(key, 5, from + 2)];
  const lost = (key: string, from: number) => [
    put(key, 1, from),
    put(key, 2, from + 2),
    get(key, 1, from + 4),
    smallCas(key, 1, 3, from + 6),
  ];
  const resurrected = (key: string, from: number) => [put(key, 1, from, { attempts: 2 }), ...lost(key, from).slice(1)];
  const forked = (key: string, from: number) => [
    put(key, 1, from),
    smallCas(key, 1, 2, from + 2),
    smallCas(key, 1, 3, from + 2),
  ];
  const stale = (key: string, from: number) => [
    put(key, 1, from),
    put(key, 2, from + 2),
    get(key, 1, from + 4),
    get(key, 2, from + 6),
  ];
  const crash: HistoryEvent = {
    type: "node",
    time: 90,
    node: "n1",
    what: "exited",
    expected: false,
    detail: { code: 1, signal: null, log_tail: [] },
  };

  const dirty = (key: string, from: number) => [
    put(key, 1, from),
    put(key, 2, from + 2, { outcome: "info" }),
    get(key, 2, from + 4),
    get(key, 1, from + 6),
  ];
  const diverged: Partial<JudgeInput> = {
    mode: "run",
    decisions: ["a", "b"].map((hash) => ({ node: hash, group: 0, decisions: [{ index: 1, hash }] })),
  };

  test("are sorted worst first, then by class, whatever their time", () => {
    const run = smallRun(
      [
        ...stale("s", 0),
        ...dirty("d", 60),
        ...forked("f", 10),
        ...resurrected("r", 20),
        ...lost("l", 30),
        ...failed("x", 40),
        ...nowhere("n", 50),
      ],
      [crash],
    );
    expect(reported(judged([...run, end], diverged))).toEqual([
      "replica divergence of null",
      "value from nowhere of n",
      "read of a failed write of x",
      "lost write of l",
      "resurrected write of r",
      "forked CAS of f",
      "dirty read of d",
      "stale read of s",
      "crash of null",
    ]);
  });

  test("that are equally bad are sorted by number of keys, then by time", () => {
    const run = smallRun([
      ...nowhere("n", 0),
      ...lost("l1", 40),
      ...lost("l2", 20),
      ...stale("s1", 60),
      ...stale("s2", 50),
    ]);
    const verdict = judged(run);
    expect(reported(verdict)).toEqual([
      "lost write of l2",
      "lost write of l1",
      "value from nowhere of n",
      "stale read of s2",
      "stale read of s1",
    ]);
    expect(verdict.summary).toBe(`Violation (and 4 more): lost write. ${verdict.violations[0]?.message}`);
    const single = judged(smallRun(stale("s", 0)));
    expect(single.summary).toBe(`Violation: stale read. ${single.violations[0]?.message}`);
  });

  test("of data come before a group that did not serve, however many groups did not", () => {
    const members = ["n1"];
    const groups = [0, 1, 2].map((group) => ({ group, members }));
    const quiet: HistoryEvent = { type: "phase", time: 30, phase: "quiet" };
    const run = smallRun(
      [...lost("l", 0), ...["a", "b", "c"].map((key) => get(key, null, 40, { outcome: "info" }))],
      [quiet],
    );
    const groupOfKey = (key: JsonValue): number => ["a", "b", "c"].indexOf(String(key));
    const verdict = judged([...run, end], { mode: "run", groups, groupOfKey, recoveryBoundMs: 1 });
    expect(verdict.violations.map((violation) => violation.class)).toEqual([
      "lost write",
      "unavailable",
      "unavailable",
      "unavailable",
    ]);
  });

  test("with a proof are not repeated, and other checkers cover what the search missed", () => {
    const run = smallRun(failed("x", 0));
    const verdict = judged(run);
    expect(reported(verdict)).toEqual(["read of a failed write of x"]);
    expect(verdict.violations[0]?.checker).toBe("linearizability");
    expect(verdict.checkers.find(({ checker }) => checker === "failed-but-seen")?.valid).toBe(false);
    const unjudged = judged(run, { budget: { configurations: 0 }, engine: "wing-gong" });
    expect(reported(unjudged)).toEqual(["read of a failed write of x"]);
    expect([unjudged.valid, unjudged.violations[0]?.checker]).toEqual([false, "failed-but-seen"]);
    // The same class on another key, and another class on the same key, do not stand for it.
    const two = judged(
      smallRun([...failed("x", 0), put("y", 5, 0, { outcome: "fail" }), get("y", 77, 2), get("y", 5, 4)]),
    );
    expect(reported(two)).toContain("value from nowhere of y");
    expect(reported(two).filter((one) => one === "read of a failed write of y")).toHaveLength(1);
  });

  test("with evidence from the log come first", () => {
    const log = (node: string): NodeDecisions => ({
      node,
      group: 0,
      decisions: [{ index: 1, hash: "a", command: { id: "1", function: "put", key: "l", input: 1 } }],
    });
    const members = ["n1", "n2", "n3"];
    const input: Partial<JudgeInput> = {
      mode: "run",
      groups: [
        { group: 0, members },
        { group: 1, members },
      ],
      groupOfKey: (key) => (key === "l" ? 0 : 1),
      decisions: members.map(log),
    };
    const run = [...smallRun([...stale("s1", 0), ...stale("s2", 10), ...stale("s3", 20), ...lost("l", 30)]), end];
    const verdict = judged(run, input);
    expect(verdict.violations[0]).toMatchObject({ class: "lost write", key: "l", evidence: "decided-log" });
    expect(judged(run, { ...input, decisions: [] }).violations[0]).not.toHaveProperty("evidence");
  });

  test("outrank every unknown reason", () => {
    const verdict = judged(smallRun(stale("s", 0), [runnerEvent(50, "interrupted", "SIGINT")]));
    expect([verdict.valid, verdict.unknown.map(({ code }) => code)]).toEqual([false, ["interrupted"]]);
    expect(verdict.summary).toMatch(/^Violation: stale read\. /);
  });
});

describe("corruptions of the history", () => {
  test("are as many as are asked for, and none where something is wrong or undecided", () => {
    const figures = (more: Partial<JudgeInput>, events = simple) =>
      judged(events, more)
        .strength.flatMap((measure) => (measure.subject === null ? [measure] : []))
        .filter(({ id }) => id === "corruptions_judged")
        .map(({ value, sample }) => [value, sample?.of, sample?.seed]);
    expect(figures({ corruptions: { count: 7, seed: 3 } })).toEqual([[7, 7, 3]]);
    expect(figures({ corruptions: { count: 7 } })).toEqual([[7, 7, 1]]);
    expect(figures({ corruptions: {} })).toEqual([[1000, 1000, 1]]);
    expect(figures({ corruptions: { count: 0 } })).toEqual([]);
    const wrong = judged(smallRun([...valid, get("l", 7, 9)]), { corruptions: { count: 7 } });
    expect(wrong.strength.map(({ id }) => id)).toEqual(judged(simple).strength.map(({ id }) => id));
  });
});

test("a checker that throws is named, finds nothing, and leaves the others' findings alone", () => {
  const quiet: HistoryEvent = { type: "phase", time: 50, phase: "quiet" };
  const verdict = judged([...simple, quiet, end], {
    mode: "run",
    finalReads: false,
    groups: [{ group: 0, members: ["n1"] }],
    groupOfKey: () => {
      throw new Error("no group");
    },
    recoveryBoundMs: 5,
    decisions: [],
    // What a status file may hold that was cut short.
    statuses: [null] as readonly unknown[] as NonNullable<JudgeInput["statuses"]>,
  });
  expect(verdict.violations).toEqual([]);
  expect(verdict.unknown.map(({ code }) => code)).toEqual(Array.from({ length: 5 }, () => "checker-threw"));
  expect(reasons(verdict).map((one) => /the ([\w-]+) checker threw: ./.exec(one)?.[1])).toEqual([
    "availability",
    "catch-up",
    "agreement",
    "ballots",
    "acknowledged",
  ]);
  expect(reasons(verdict)[0]).toBe("checker-threw: the availability checker threw: no group");
  expect(verdict.checkers[0]?.valid).toBe(true);
});

test("a rejected certificate is rethrown, because no verdict is reliable then", () => {
  const broken = anyModel<number>({
    name: "broken",
    initial: () => 0,
    step: (state) => ({ state: state + 1 }),
    identify: () => {
      throw new CertificateMismatch("two and two are five");
    },
    validate: () => null,
    isRead: () => false,
  });
  expect(() => judged(simple, { checker: linearizable(broken) })).toThrow(CertificateMismatch);
});
