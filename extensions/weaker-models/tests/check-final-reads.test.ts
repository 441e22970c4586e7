// The rule about final reads (docs/models.md#final-reads), on histories that differ in one detail from a total loss.
import { expect, test } from "vitest";
import { folderWith } from "../../../cli/testing/perform.js";
// Some cases are files of other tools, which this extension reads.
import "../../formats/extension.js";

/** `0 w x 1` is a write by process 0, and `0 r x 1` a read. `final` marks a step, and `info` lets it time out. */
function edn(steps: readonly string[], asTransactions: boolean): string {
  const lines = steps.flatMap((step) => {
    const [process, action, key, value, ...flags] = step.split(" ");
    if (process === "nemesis") return [`{:type :info, :process :nemesis, :f :${action}}`];

    const name = action === "w" ? "write" : "read";
    const fields = (shown = "nil") =>
      asTransactions ? `:f :txn, :value [[:${action} :${key} ${shown}]]` : `:f :${name}, :key :${key}, :value ${shown}`;
    const client = `:process ${process}${flags.includes("final") ? ", :final? true" : ""}`;
    return [
      `{:type :invoke, ${client}, ${fields(action === "w" ? value : "nil")}}`,
      `{:type ${flags.includes("info") ? ":info" : ":ok"}, ${client}, ${fields(value)}}`,
    ];
  });
  return `${lines.join("\n")}\n`;
}

const checked = (text: string, ...args: readonly string[]) => folderWith({ h: text }).minos("check", "h", ...args);

const written = ["0 w x 1", "0 r x 1"];

test.each([
  ["an unmarked last read that lacks the write is unknown", [...written, "1 r x nil"], 2],
  ["a marked read that lacks the write is a violation", [...written, "1 r x nil final"], 1],
  ["a stale read is valid if a later one shows the write", [...written, "1 r x nil", "2 r x 1"], 0],
  ["a time-out after the last read hides no loss", [...written, "1 r x nil", "1 r x nil info"], 2],
  ["a stale read before the last write is valid", [...written, "1 r x nil", "0 w x 2"], 0],
  ["a last write hides no loss if no read shows any write", ["0 w x 1", "1 r x nil", "0 w x 2"], 2],
  ["a key without a marked read is not accused", [...written, "0 w y 1", "1 r y nil", "2 r x 1 final"], 2],
  ["a key without a marked read may be right", [...written, "0 w y 1", "1 r y 1", "2 r x 1 final"], 0],
  ["final reads that all time out are unknown", [...written, "1 r x nil final info"], 2],
  ["a loss during a partition is unknown", [...written, "nemesis start-partition", "1 r x nil final"], 2],
])("%s, for registers and for transactions", async (_, steps, code) => {
  expect((await checked(edn(steps, false), "--consistency", "sequential")).code).toBe(code);
  expect((await checked(edn(steps, true), "--consistency", "serializable")).code).toBe(code);
});

test("--convergence off judges the consistency model alone", async () => {
  const steps = [...written, "1 r x nil final"];
  expect((await checked(edn(steps, false), "--consistency", "sequential", "--convergence", "off")).code).toBe(0);
  expect((await checked(edn(steps, true), "--consistency", "serializable", "--convergence", "off")).code).toBe(0);
  expect((await checked(edn(steps, false), "--consistency", "eventual", "--convergence", "off")).code).toBe(2);
});
