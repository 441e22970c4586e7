// `--consistency` as the isolation level of the consumers of logs, in `minos check` and in the plan of a run.
import { expect, test } from "vitest";
import type { System } from "../../../cluster/index.js";
import { consistencyOf } from "../../../run/index.js";
import { folderWith } from "../../../cli/testing/perform.js";
import { logTransactions } from "./transaction-workload.js";
// The histories are in Jepsen's format.
import "../../formats/extension.js";

/** Process 1 polls the message of an aborted transaction. */
const abortedRead = `{:process 0 :type :invoke :f :txn :value [[:send :x 1]]}
{:process 0 :type :fail :f :txn :value [[:send :x 1]]}
{:process 0 :type :invoke :f :txn :value [[:send :x 2]]}
{:process 0 :type :ok :f :txn :value [[:send :x [2 2]]]}
{:process 1 :type :invoke :f :txn :value [[:poll]]}
{:process 1 :type :ok :f :txn :value [[:poll {:x [[0 1] [2 2]]}]]}
`;

test.each([
  ["read-committed", 1, "read of a failed write"],
  ["read-uncommitted", 0, "acknowledged message"],
  ["serializable", 2, "not serializable"],
])("an aborted read at %s has the exit code %d", async (level, code, text) => {
  const { minos } = folderWith({ "history.edn": abortedRead });
  const result = await minos("check", "history.edn", "--model", "offset-log", "--consistency", level);
  expect(result.code).toBe(code);
  expect(`${result.out} ${result.err}`.replaceAll(/\s+/g, " ")).toContain(text);
});

test("a run of log-transactions is at read-committed unless it is told otherwise, and refuses other levels", () => {
  const levelOf = (claim?: string, requested?: string) =>
    consistencyOf(logTransactions, { defaults: { consistency: claim } } as System, requested).consistency;

  expect([levelOf(), levelOf("serializable")]).toEqual(["read-committed", "read-committed"]);
  expect([levelOf("read-uncommitted"), levelOf(undefined, "read-uncommitted")]).toEqual([
    "read-uncommitted",
    "read-uncommitted",
  ]);
  expect(() => levelOf(undefined, "linearizable")).toThrow("read-committed and read-uncommitted, and not linearizable");
});
