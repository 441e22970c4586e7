import { test } from "vitest";
import { expectCheckSays, type CheckedSteps } from "../../formats/testing/check-steps.js";

const transfer = "transfer|{:from 0, :to 1, :amount 2}";

test.each<CheckedSteps>([
  ["bank --initial 20", "1 of 1 reads show the total", 0, [transfer, "read|nil|{0 8, 1 12N}"]],
  ["bank --initial 21", "on line 4: they add up to 20, not 21", 1, [transfer, "read|nil|[8 12]"]],
  ["bank", "pass --initial 20", 2, [transfer, "read|nil|{0 8, 1 12}"]],
  ["bank", "2 of 2 reads", 0, ["read|nil|{0 10, 1 10}", transfer, "read|nil|{0 8, 1 12}"]],
  ["bank", "not 20 as in the read by process 1", 1, [transfer, "read|nil|{0 8, 1 12}", "read|nil|{0 8}"]],
  ["bank", "account 1 has no balance", 1, [transfer, "read|nil|{0 8, 1 nil}"]],
  ['bank --initial {"0":8}', "has no account 5", 1, [transfer, "read|nil|{0 8, 5 0}"]],
  ["bank --initial 0", "account 0 holds -2", 1, [transfer, "read|nil|{0 -2, 1 2}"]],
  ["bank-with-overdraft --initial 0", "1 of 1 reads", 0, [transfer, "read|nil|{0 -2, 1 2}"]],
  ["set-full", "a stale read lacks: 1", 0, ["add|7", "read|nil|#{}", "read|nil|#{7}"]],
  ["set-full", "lost write", 1, ["add|7", "read|nil|#{7}", "read|nil|#{}"]],
  ["set-full", "twice", 1, ["add|7", "read|nil|[7 7]"]],
  ["set-full", "shows no element", 2, ["read|nil|#{}", "add|7"]],
  ["total-queue", "1 duplicated", 0, ["enqueue|7", "dequeue|nil|7", "drain|nil|[7]"]],
  ["total-queue", "only 1 of its 2 acknowledged copies", 1, ["enqueue|7", "enqueue|7", "drain|nil|[7]"]],
  ["total-queue", "Jepsen counts as lost (2)", 2, ["enqueue|7", "enqueue|8", "drain|nil|nil|info"]],
  ["total-queue", "end the test with final reads or a drain", 2, ["enqueue|7"]],
  ["total-queue", "no dequeue returned it", 1, ["enqueue|7", "drain|nil|[]"]],
  ["bank", "no read shows balances", 2, ["read|nil|{}", transfer, "read|nil|{}"]],
  ["bank", "after a successful transfer", 2, ["read|nil|[5 5]", `${transfer}|nil|info`, "read|nil|[5 5]"]],
  ["bank", "an integer for each account", 2, [transfer, "balances|{:accounts 3 :opening 10}|[8 12]"]],
  ["native-set", "✓ valid", 0, ["set-add|7", "set-get|nil|#{7}"]],
  ["lease", "did not rise", 1, ["lease-acquire|{:ttl_ms 9}|2", "lease-acquire|{:ttl_ms 9}|1"]],
])('--model %s says "%s"', expectCheckSays);
