// A trace shares the clock of its history, so that the report finds the messages of an operation.
import { expect, test } from "vitest";
import { Journal } from "./journal.js";

test("events of the load have exactly the history's times, and those of the boot lie before them", () => {
  const journal = new Journal(() => 5);
  const note = (): void => journal.note({ what: "start", node: "n0", text: "started" });
  let nowNs = 0;
  note();
  journal.useClock(() => nowNs);
  nowNs = 7_000_000_001;
  note();
  const [, boot, load] = journal
    .text()
    .trimEnd()
    .split("\n")
    .map((line) => (JSON.parse(line) as { time_ns: number }).time_ns);
  expect(boot).toBeLessThanOrEqual(0);
  expect(load).toBe(7_000_000_001);
});

test("the trace masks a credential in a node's log", () => {
  const journal = new Journal(() => 0);
  journal.noteLogLine("n0", "using --password=made-up-21");
  expect(journal.text()).toContain("using --password=***");
});
