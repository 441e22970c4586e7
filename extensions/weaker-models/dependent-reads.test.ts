// Counts the dependent reads of histories with a few operations, each of which follows the one before.
import { expect, test } from "vitest";
import { History, type HistoryEvent } from "../../history/index.js";
import { dependentReads } from "./dependent-reads.js";

/** Reads steps such as "0 put x 1", which give the session, the function, the key and the value. */
function historyOf(steps: string): History {
  const events = steps.split(", ").flatMap((step, index): HistoryEvent[] => {
    const [session, name = "", key = "", value] = step.split(" ");
    const common = { process: index, function: name, key };
    const input = name === "put" ? Number(value) : null;
    const output = name === "get" ? Number(value) : null;
    return [
      { type: "invoke", time: 2 * index, ...common, session: Number(session), thread: 0, node: null, input },
      { type: "ok", time: 2 * index + 1, ...common, output },
    ];
  });
  return History.of(events);
}

test.each([
  ["a read of the data after its flag counts", "0 put x 1, 0 put y 2, 1 get y 2, 1 get x 1", 1],
  ["a read of the question after its answer counts", "0 put x 1, 1 get x 1, 1 put y 2, 2 get y 2, 2 get x 1", 1],
  ["a session that reads its own writes shows nothing", "0 put x 1, 0 put y 2, 0 get y 2, 0 get x 1", 0],
  ["independent writes show nothing", "0 put x 1, 1 put y 2, 2 get y 2, 2 get x 1", 0],
  ["a read of an unrelated key shows nothing", "0 put x 1, 0 put y 2, 1 get y 2, 1 get z 0", 0],
  ["a reader that misses the flag shows nothing", "0 put x 1, 0 put y 2, 1 get y 0, 1 get x 1", 0],
  ["a reader whose session ends in between shows nothing", "0 put x 1, 0 put y 2, 1 get y 2, 2 get x 1", 0],
  ["a single key shows nothing", "0 put x 1, 0 put x 2, 1 get x 2, 1 get x 2", 0],
])("%s", (_, steps, count) => {
  expect(dependentReads(historyOf(steps))).toBe(count);
});
