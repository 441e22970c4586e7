// Dates the violation of a rule in a history in which each of six trials has a sale, a read and a checkpoint.
import { expect, test } from "vitest";
import { Recorder } from "../../../history/index.js";
import { withTimes } from "./rule-judgement.js";

/** The checkpoint of trial N is at N seconds. From trial 4 on, the reads answer "damaged". */
function recordedHistory() {
  let nowNs = 0;
  const header = {
    model: "rule",
    initial: null,
    keyed: true,
    plan: "",
    run: "",
    build: null,
    concurrency: 1,
    startedAt: "",
  };
  const recorder = new Recorder({ clock: () => nowNs, sink: null, header });

  for (let trial = 1; trial <= 6; trial += 1) {
    for (const name of ["book", "tickets"]) {
      nowNs += 1e8;
      const operation = { process: 0, function: name, key: "k0" };
      recorder.call({ ...operation, thread: 0, node: "n1", input: null, intended: 0, phase: "load" });
      recorder.complete({ ...operation, type: "ok", output: trial < 4 ? "intact" : "damaged" });
    }
    nowNs = trial * 1e9;
    recorder.record({ type: "runner", what: "checkpoint", detail: { began_ns: nowNs, first_read: 2 * trial - 1 } });
  }
  return recorder.history;
}

const ofFirstSale = [{ class: "missing ticket", message: "The first sale has no ticket.", operations: [0] }];

test("a rule that judges only final reads is dated by the first checkpoint at which it fails", async () => {
  const dated = await withTimes(ofFirstSale, recordedHistory(), async (operations) =>
    operations.some(({ phase, output }) => phase === "final-read" && output === "damaged") ? ofFirstSale : [],
  );

  expect(dated).toMatchObject([{ held_ns: 3e9, broken_ns: 4e9 }]);
});

test("a rule that gives no further judgement keeps its violation, with the whole run as its window", async () => {
  expect(await withTimes(ofFirstSale, recordedHistory(), async () => null)).toMatchObject([
    { held_ns: 0, broken_ns: 6e9 },
  ]);
});
