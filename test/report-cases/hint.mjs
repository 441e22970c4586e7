// Usage, in a clone of Minos: npx tsx PATH/hint.mjs . a|b. Judges a small history as a run does, and prints the sentence with its hint.
import { resolve } from "node:path";
const from = (file) => import(resolve(process.argv[2], file));
const [{ judge, isolation }, { History }, { withClientCauses }] = await Promise.all(["checker/index.ts", "history/index.ts", "run/judge/client-causes.ts"].map(from));
const cases = {
  // Operation 0 fails by a time-out and is read all the same. Minos broke the connection of operation 1, which nobody ever sees.
  a: { broken: { operation: 1, how: "request-held", request: 2, answered_late: true }, operations: [
    [9, 1000, 2000, "fail", [["append", "k8", 24]]],
    [9, 2100, 2200, "fail", [["append", "k8", 29]]],
    [0, 2300, 2400, "ok", [["r", "k8", [24]]]]] },
  // The same with another client and another key, and the break comes before the violation begins.
  b: { broken: { operation: 0, how: "answer-lost", request: 1 }, operations: [
    [3, 500, 600, "fail", [["append", "other", 5]]],
    [1, 3000, 3100, "fail", [["append", "x", 1]]],
    [2, 3200, 3300, "ok", [["r", "x", [1]], ["r", "other", []]]]] },
};
const { broken, operations } = cases[process.argv[3]];
const events = operations.flatMap(([process, fromMs, toMs, type, steps]) => {
  const common = { process, function: "transaction", key: null }, input = steps.map(([f, key, value]) => [f, key, f === "r" ? null : value]);
  return [{ ...common, type: "invoke", time: fromMs * 1e6, thread: process, node: "n1", input }, { ...common, type, time: toMs * 1e6, output: type === "ok" ? steps : null }];
});
const detail = { new_connections: 0, later_requests: 0, sent_again: false, started_again: false, ...broken };
const history = History.of([...events, { type: "runner", time: 9e9, what: "broken-connection", detail }]);
console.log(withClientCauses(judge({ mode: "history", events: history, checker: isolation("serializable", "list-append"), initial: null }), history).violations[0]?.message);
