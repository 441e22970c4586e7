// Disarms the regressions of stores whose bugs need a restart, as disarmed-regressions.ts explains.
import { outlasted, testDisarmed } from "./disarmed-regressions.js";

const all = { by: "all" };

testDisarmed([
  {
    class: "lost write",
    folder: "stores",
    program: "error_is_empty",
    fault: { kind: "crash-point", point: "read log", how: "EIO", starting: true, target: all, for_ms: 200 },
    withoutCheck: ["blind", "ineffective", "no get returned a value"],
    withoutFault: ["header", "violated", "with call 2 at"],
  },
  {
    class: "replica divergence",
    folder: "stores",
    program: "miscounts_backlog",
    nodes: 3,
    fault: { kind: "kill", target: { by: "name", nodes: ["n2"] }, for_ms: 1_000 },
    withoutCheck: ["blind", "ineffective", "check digests between trials"],
    withoutFault: outlasted("12 s"),
  },
]);
