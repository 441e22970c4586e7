// When decided logs count as evidence, and what they show about a key.
import { describe, expect, test } from "vitest";
import type { JsonValue, Operation } from "../../history/index.js";
import { checkAcknowledged } from "./acknowledged.js";
import { decidedLogs } from "./decided-logs.js";
import { logEvidenceOf } from "../explain/log-evidence.js";
import type { LoggedCommand, NodeDecisions } from "../common/judge-input.js";
import { checkLinearizability } from "../linearizability/linearizability.js";
import { cas, get, operations, put } from "../testing/builders.js";
import { historyOf } from "../testing/events-of.js";

const members = ["n1", "n2", "n3"];
const groups = [{ group: 0, members }];

function command(id: string, name: string, input: JsonValue, key: JsonValue = "k"): LoggedCommand {
  return { id, function: name, key, input };
}

/** The hash of each decision stands for all before it. */
function log(node: string, commands: readonly (LoggedCommand | null)[]): NodeDecisions {
  let hash = "";
  const decisions = commands.map((one, index) => {
    hash += `${one?.id ?? "-"};`;
    return { index: index + 1, hash, command: one };
  });
  return { node, group: 0, decisions };
}

function onKey(...nodes: readonly NodeDecisions[]): readonly LoggedCommand[] | null {
  return decidedLogs(nodes, groups, () => 0).onKey("k");
}

const one = command("1/1", "put", 1);
const two = command("1/2", "put", 2);
const swap = command("2/1", "cas", { expected: 1, new: 2 });

/** A put that reports what it replaced. */
const replacing =
  (value: JsonValue, previous: JsonValue, from: number, to: number) =>
  (index: number): Operation => ({
    ...(operations(put(value, from, to))[0] as Operation),
    index,
    output: { previous },
  });

describe("the log used as evidence", () => {
  test("is the longest agreed log, with only the clients' operations on the key", () => {
    const other = command("9/9", "put", 5, "other");
    expect(onKey(log("n1", [null, one]), log("n2", [null, one, other, two]), log("n3", []))).toEqual([one, two]);
  });

  test("a member that stands alone is outvoted, however long its log", () => {
    expect(onKey(log("n1", [two, two, two]), log("n2", [one]), log("n3", [one, two]))).toEqual([one, two]);
  });

  test("is missing without all members, a majority or commands", () => {
    expect(onKey(log("n1", [one]), log("n2", [one]))).toBeNull();
    expect(onKey(log("n1", [one]), log("n2", [two]), log("n3", [swap]))).toBeNull();
    const mute = members.map((node) => ({ node, group: 0, decisions: [{ index: 1, hash: "a" }] }));
    expect(onKey(...mute)).toBeNull();
  });

  const part = (whole: NodeDecisions, from: number, to?: number): NodeDecisions => ({
    ...whole,
    decisions: whole.decisions.slice(from, to),
  });

  test("is put together from the parts that nodes had, also those that have left", () => {
    const commands = [one, two, swap];
    const late = members.map((node) => part(log(node, commands), 2));
    expect(onKey(...late, part(log("n4", commands), 0, 2))).toEqual(commands);
  });

  test("takes no part from a node that disagrees", () => {
    const late = members.map((node) => part(log(node, [one, two, swap]), 1));
    expect(onKey(...late, log("n4", [two, two]))).toBeNull();
  });

  test("with a gap makes no accusation, and says that it could not look", () => {
    const logs = decidedLogs(
      members.map((node) => part(log(node, [one, two]), 1)),
      groups,
      () => 0,
    );
    expect(checkAcknowledged(historyOf(operations(put(1, 0, 10), put(2, 20, 30))), logs).violations).toEqual([]);
    expect(logs.gaps).toEqual([expect.stringContaining("trimmed 1 decision of group 0")]);
  });

  test("shows the loss of a key's last write by a later write to another key", () => {
    const [first, lost, later] = operations(put(1, 0, 10), put(2, 20, 30), put(5, 40, 50)) as [
      Operation,
      Operation,
      Operation,
    ];
    const logs = members.map((node) => log(node, [one, command("9/9", "put", 5, "other")]));
    const result = checkAcknowledged(
      historyOf([first, lost, { ...later, key: "other" }]),
      decidedLogs(logs, groups, () => 0),
    );
    expect(result.violations).toMatchObject([{ class: "lost write", operations: [1] }]);
  });

  test("a number is the same key as its text", () => {
    const logs = decidedLogs(
      members.map((node) => log(node, [command("1/1", "put", 1, "7")])),
      groups,
      () => 0,
    );
    expect(logs.onKey(7)).toHaveLength(1);
  });
});

describe("what it says", () => {
  test("an acknowledged put that it lacks was lost, and is named", () => {
    const history = operations(put(1, 0, 10), put(2, 20, 30), get(1, 40, 50));
    expect(logEvidenceOf([one], history, null)).toEqual({ kind: "lost", operation: history[1] });
  });

  test("if it lacks one of two equal puts, the lost one is not named", () => {
    const history = operations(put(1, 0, 10), put(1, 20, 30));
    expect(logEvidenceOf([one, one], history, null)).toEqual({ kind: "lost", operation: null });
    expect(logEvidenceOf([one, { ...one, id: "1/7" }], history, null).kind).toBe("obeyed");
  });

  test("a missing cas was lost only if it answered ok", () => {
    const reported = (status: string) =>
      operations(put(1, 0, 10), cas(1, 2, 20, 30)).map((operation) =>
        operation.function === "cas" ? { ...operation, output: { status } } : operation,
      );
    expect(logEvidenceOf([one], reported("ok"), null).kind).toBe("lost");
    expect(logEvidenceOf([one], reported("mismatch"), null).kind).toBe("obeyed");
  });

  test("an unanswered write may be in it or not", () => {
    const history = operations(put(1, 0, 10), put(2, 20, null));
    expect(logEvidenceOf([one], history, null).kind).toBe("obeyed");
    expect(logEvidenceOf([one, two], history, null).kind).toBe("obeyed");
  });

  test("a request that is logged twice and answered once is legal", () => {
    const history = operations(replacing(1, null, 0, 10), replacing(2, 1, 20, 30), replacing(3, 2, 60, 70));
    const again = [one, two, one, command("1/3", "put", 3)];
    expect(logEvidenceOf(again, history, null)).toEqual({ kind: "obeyed", reads: true });
  });

  test("answers that fit only if the second one took effect too say that it was repeated", () => {
    const history = operations(replacing(1, null, 0, 10), replacing(2, 1, 20, 30), replacing(3, 1, 60, 70));
    expect(logEvidenceOf([one, two, one, command("1/3", "put", 3)], history, null)).toEqual({ kind: "repeated" });
  });

  test("reads that it holds can show a repetition too", () => {
    const history = operations(put(1, 0, 10), put(2, 20, 30), get(1, 60, 70));
    expect(logEvidenceOf([one, two, one, command("3/1", "get", null)], history, null)).toEqual({ kind: "repeated" });
  });

  test("it need not explain reads that it does not contain", () => {
    const history = operations(put(1, 0, 10), put(2, 20, 30), get(1, 60, 70));
    expect(logEvidenceOf([one, two, one], history, null)).toEqual({ kind: "obeyed", reads: false });
  });
});

describe("what comes of it", () => {
  const history = operations(put(1, 0, 10), put(2, 20, 30), get(1, 40, 50), get(1, 60, 70));
  const judged = (commands: readonly LoggedCommand[]) => {
    const result = checkLinearizability(history, "register", { initial: null, logOnKey: () => commands });
    return result.violations.map(({ class: name, evidence }) => [name, evidence]);
  };

  test("the class of a violation follows the log", () => {
    expect(judged([one])).toEqual([["lost write", "decided-log"]]);
    expect(judged([one, two])).toEqual([["stale read", "decided-log"]]);
    const reads = ["4/1", "4/2"].map((id) => command(id, "get", null));
    expect(judged([one, two, one, ...reads])).toEqual([["resurrected write", "decided-log"]]);
  });

  test("an acknowledged write in no log is a violation, and a complete log is valid", () => {
    const acknowledged = (commands: readonly LoggedCommand[]) =>
      checkAcknowledged(
        historyOf(history),
        decidedLogs(
          members.map((node) => log(node, commands)),
          groups,
          () => 0,
        ),
      );
    const reads = ["4/1", "4/2"].map((id) => command(id, "get", null));
    expect(acknowledged([one, two, ...reads]).valid).toBe(true);
    const found = acknowledged([one, ...reads]);
    expect(found.violations).toMatchObject([{ class: "lost write", operations: [1], evidence: "decided-log" }]);
    expect(found.violations[0]?.message).toMatch(
      /^The log that the group decided lacks an acknowledged write of key "k"; the first of them: put 2 by process \d+ was answered at 0\.000 s\.$/,
    );
  });

  test("all candidates among equal writes are named", () => {
    const logs = decidedLogs(
      members.map((node) => log(node, [one, two])),
      groups,
      () => 0,
    );
    const [violation] = checkAcknowledged(
      historyOf(operations(put(1, 0, 10), put(1, 20, 30), put(2, 40, 50))),
      logs,
    ).violations;
    expect(violation?.operations).toEqual([0, 1]);
    expect(violation?.message).toMatch(/lacks an acknowledged write of key "k"; among 2, the first of which: put 1/);
  });

  test("a write that was acknowledged after the known end of the log may be missing", () => {
    const reported = (...commands: readonly LoggedCommand[]) => {
      const logs = decidedLogs(
        members.map((node) => log(node, commands)),
        groups,
        () => 0,
      );
      return checkAcknowledged(historyOf(history), logs).valid;
    };
    // A get that may be the first one, which was asked for at 40, after put 2 was answered; the put
    // of 1 was before.
    expect(reported(one)).toBe(true);
    expect(reported(one, command("4/1", "get", null))).toBe(false);
    // Repetitions of one request are one request.
    const early = operations(get(null, 0, 5), put(2, 20, 30), get(null, 40, 50));
    const gets = (...ids: readonly string[]) =>
      checkAcknowledged(
        historyOf(early),
        decidedLogs(
          members.map((node) =>
            log(
              node,
              ids.map((id) => command(id, "get", null)),
            ),
          ),
          groups,
          () => 0,
        ),
      ).valid;
    expect([gets("4/1"), gets("4/1", "4/1"), gets("4/1", "4/2")]).toEqual([true, true, false]);
  });

  test("an incomplete log proves no violation", () => {
    const partial = decidedLogs([log("n1", [one])], groups, () => 0);
    expect(checkAcknowledged(historyOf(history), partial)).toMatchObject({
      valid: true,
      details: { compared: 0, unknown: 1 },
    });
  });
});
