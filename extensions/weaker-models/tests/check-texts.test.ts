// Porcupine's key-value histories answer "" for a key that was never written. The weaker models must judge them too.
import { expect, test } from "vitest";
import { folderWith } from "../../../cli/testing/perform.js";
import { unwrapped } from "../../../test/testing/unwrapped.js";
// Some cases are files of other tools, which this extension reads.
import "../../formats/extension.js";

const codes = { get: 0, put: 1, append: 2 } as const;
type OperationRow = readonly [client: number, name: keyof typeof codes, key: string, text: string];

function check(steps: readonly OperationRow[], ...options: readonly string[]) {
  const operations = steps.map(([client, name, key, text], index) => ({
    ClientId: client,
    Input: { Op: codes[name], Key: key, Value: name === "get" ? "" : text },
    Output: { Value: name === "get" ? text : "" },
    Call: 20 * index,
    Return: 20 * index + 10,
  }));
  return folderWith({ "history.json": JSON.stringify(operations) }).minos("check", "history.json", ...options);
}

const eachMissesTheOther: readonly OperationRow[] = [
  [1, "put", "x", "a"],
  [2, "put", "y", "b"],
  [1, "get", "y", ""],
  [2, "get", "x", ""],
];

test("two clients that each read the empty text in place of the other's write are not sequential", async () => {
  const { code, out } = await check(eachMissesTheOther, "--consistency", "sequential");

  expect(code).toBe(1);
  expect(unwrapped(out)).toContain('model register, initial value ""');
});

test("the same history is causal", async () => {
  expect((await check(eachMissesTheOther, "--consistency", "causal", "--convergence", "off")).code).toBe(0);
});

test("a history with appends is no register", async () => {
  const { code, out } = await check([...eachMissesTheOther, [1, "append", "x", "c"]], "--consistency", "sequential");

  expect(code).toBe(2);
  expect(unwrapped(out)).toContain("does not apply to the model kv-append");
});
