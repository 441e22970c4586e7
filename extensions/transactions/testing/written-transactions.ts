// A short notation for transactions in tests.
import type { MicroOperation } from "../../../history/index.js";
import type { RecordedTransaction } from "../check-transactions.js";

/**
 * Reads transactions such as `a x 1, r y 1 2 | c0 3-4 fail: w x 1 v7`. Before the colon are the
 * client, the milliseconds and the outcome. By default all overlap, have a client each, and commit.
 * `a` appends, `w` writes, `r` reads, and `v7` is a version number.
 */
export function written(text: string): RecordedTransaction[] {
  const isList = !text.includes("w ");
  return text.split("|").map((transaction, index) => {
    const [body = "", head = ""] = transaction.split(":").reverse();
    const [, callMs = 0, returnMs = 99] = /(\d+)-(\d+)/.exec(head) ?? [];
    return {
      process: Number(/c(\d+)/.exec(head)?.[1] ?? index),
      outcome: head.includes("fail") ? "fail" : head.includes("info") ? "info" : "ok",
      callNs: Number(callMs) * 1e6,
      returnNs: Number(returnMs) * 1e6,
      steps: body.split(",").map((step) => stepOf(step, isList)),
    };
  });
}

function stepOf(text: string, isList: boolean): MicroOperation {
  const [action, key = "", ...rest] = text.trim().split(" ");
  const [value, version] = rest;
  if (isList) return action === "a" ? ["append", key, Number(value)] : ["r", key, rest.map(Number)];
  const step = [action === "w" ? "w" : "r", key, value === undefined ? null : Number(value)] as const;
  return version === undefined ? step : [...step, Number(version.slice(1))];
}
