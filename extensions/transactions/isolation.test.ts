// Judges small runs of transactions without faults.
import { expect, test } from "vitest";
import { Recorder, type JsonValue, type Outcome } from "../../history/index.js";
import { judge } from "../../checker/judge.js";
import type { WholeRun } from "../../checker/testing/run-events.js";
import { isolation } from "./isolation.js";
import { all, type Checker } from "../../checker/index.js";

/** `r x 1 2, a y 3` reads x as [1, 2] and appends 3 to y. */
function stepsOf(text: string, isAnswer = false): JsonValue {
  return text.split(", ").map((step) => {
    const [action, key = "", ...values] = step.replace(/^(fail|n2) /, "").split(" ");
    return action === "a" ? ["append", key, Number(values[0])] : ["r", key, isAnswer ? values.map(Number) : null];
  });
}

/** The transactions of a round overlap. The last round has the final reads. */
function runOf(rounds: readonly (readonly string[])[], level = "strict-serializable"): WholeRun["input"] {
  let nowNs = 0;
  let clients = 0;
  const about = { model: "list-append", initial: null };
  const header = {
    ...about,
    consistency: level,
    keyed: true,
    plan: "p",
    run: "r",
    build: null,
    concurrency: 99,
    startedAt: "",
  };
  const clock = (): number => {
    nowNs += 1e6;
    return nowNs;
  };
  const recorder = new Recorder({ clock, sink: null, header });
  recorder.record({ type: "phase", phase: "quiet" });
  for (const round of rounds) {
    const phase = round === rounds.at(-1) ? "final-read" : "load";
    const calls = round.map((text) => ({ text, call: { process: clients++, function: "transaction", key: null } }));
    for (const { text, call } of calls)
      recorder.call({
        ...call,
        thread: call.process,
        node: text.startsWith("n2") ? "n2" : "n1",
        input: stepsOf(text),
        phase,
      });
    for (const { text, call } of calls) {
      const type: Outcome = text.startsWith("fail") ? "fail" : "ok";
      recorder.complete({ ...call, type, output: type === "ok" ? stepsOf(text, true) : null, attempts: 1 }, null);
    }
  }
  recorder.record({ type: "phase", phase: "end" });
  const layout = {
    nodes: ["n1"],
    groups: [{ group: 0, members: ["n1"] }],
    groupOfKey: (key: JsonValue) => (key === null ? 1 : 0),
  };
  return {
    mode: "run",
    events: recorder.history.eventList(),
    checker: isolation("planned"),
    initial: null,
    ...layout,
    keys: ["x"],
    recoveryBoundMs: 1000,
  };
}

const conflict = ["r x, a x 1", "fail r x, a x 2"];
const correct = runOf([conflict, ["r x 1"]]);

test("a database that aborts one of two conflicting transactions is valid", () => {
  expect(judge(correct).summary).toBe(
    "Valid: 3 transactions on 1 key satisfy strict-serializable. All other levels hold too.",
  );
});

test.each([
  ["never overlap", [["r x, a x 1"], ["r x 1, a x 2"], ["r x 1 2"]], "no committed transaction"],
  ["overlap on different keys", [["r x, a x 1", "r y, a y 1"], ["r x 1, r y 1"]], "no committed transaction"],
  ["have one step", [["r x", "a x 1"], ["r x 1"]], "no committed transaction"],
  ["commit no write", [["r x, r y", "fail a x 1"], ["r x"]], 'key "x" has no completed write'],
  ["leave a key unread in the end", [conflict, ["r x 1"], ["r y"]], "the final reads are incomplete"],
])("a run whose transactions %s is vacuous", (_, rounds, reason) => {
  expect(judge(runOf(rounds)).summary).toMatch(new RegExp(`^Unknown[^:]*: vacuous: ${reason}`));
});

test("too few contended transactions make a run weak", () => {
  expect(judge({ ...correct, requirements: { contended_transactions: 2 } }).summary).toContain(
    "weak: contended transactions: 1 ",
  );
});

test("the header's level counts unless another is given, and a valid run names what it allowed", () => {
  const run = runOf([["r x, a y 1", "r y, a x 1"], ["r x 1, r y 1"]], "snapshot-isolation");
  expect(judge(run).summary).toMatch(
    /^Valid: .* snapshot-isolation\. .*write skew\. Levels that fail: .* serializable,/,
  );
  expect(judge({ ...run, consistency: "serializable" }).violations).toMatchObject([{ class: "G2-item" }]);
});

test("a missing append is lost even at a level without real time, unless the reads may be stale", () => {
  const lost = judge(runOf([conflict, ["a x 3"], ["a x 4"], ["r x 1 4"]], "serializable"));
  expect(lost.violations).toMatchObject([{ class: "lost write", checker: "durability", operations: [2, 4] }]);
  expect(judge(runOf([conflict, ["a x 3"], ["r x 1"]], "serializable")).summary).toMatch(/^Unknown: .*may be stale/);
});

test.each([
  ["n2", ["r x 1 3, r y 1", "n2 r x 1, r y"]],
  ["n1", ["r x 1, r y 1", "n2 r x 1 3, r y 1"]],
])("an append that only %s lacks is a violation with real time, and unknown without", (node, finalReads) => {
  const rounds = [conflict, ["a x 3"], ["a y 1"], finalReads];
  expect(judge(runOf(rounds)).valid).toBe(false);
  const { valid, summary } = judge(runOf(rounds, "serializable"));
  expect(valid).toBe("unknown");
  expect(summary).toContain(`"x" through ${node} lack client 2's append of 3`);
});

test("no node must show a failed append, and nodes that show all others are valid", () => {
  expect(judge(runOf([conflict, ["r x 1", "n2 r x 1"]], "serializable")).valid).toBe(true);
});

test("an acknowledged transaction must be in the decided log", () => {
  const withLog = (...log: readonly string[]) => {
    const decisions = log.map((id, index) => ({
      index,
      hash: id,
      command: { id, function: "transaction", key: null, input: stepsOf(id) },
    }));
    return judge({ ...correct, decisions: [{ node: "n1", group: 0, decisions }] });
  };
  expect(withLog("r x, a x 1", "r x").valid).toBe(true);
  expect(withLog("r x").violations).toMatchObject([{ checker: "acknowledged", key: "x" }]);
});

test("a client that answers without the steps makes the run unknown", () => {
  const events = correct.events.map((event) => (event.type === "ok" ? { ...event, output: null } : event));
  expect(judge({ ...correct, events })).toMatchObject({ valid: "unknown", unknown: [{ code: "malformed" }] });
});

test("an unknown level is refused at once", () => {
  expect(() => isolation("strict" as never)).toThrow('isolation level "strict" is not one of');
});

const satisfied: Checker = { name: "mine", check: () => ({ valid: true }) };

test("all keeps an isolation level, unless another of its checkers has a different one", () => {
  expect(all(satisfied, isolation("read-committed")).level).toBe("read-committed");
  expect(all(isolation("read-committed"), isolation("planned"))).not.toHaveProperty("level");
});

test("a copy of the checker has no model, by which a stored history could be called valid without its code", () => {
  const checker = isolation("serializable");
  expect(checker.model).toBe("list-append");
  expect({ ...checker, ...satisfied }.model).toBeUndefined();
});
