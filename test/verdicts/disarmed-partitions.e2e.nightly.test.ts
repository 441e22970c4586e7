// Disarms the regressions of stores whose bugs need a partition, as disarmed-regressions.ts explains.
import { outlasted, testDisarmed } from "./disarmed-regressions.js";

const isolation = { kind: "partition", shape: "custom", links: ["n1>n2", "n2>n1"], mode: "reset", for_ms: 1_500 };

testDisarmed([
  {
    class: "unavailable",
    folder: "stores",
    program: "stops_following",
    nodes: 2,
    fault: isolation,
    withoutCheck: ["blind", "ineffective", "status with decidedIndex"],
    withoutFault: outlasted("15 s"),
  },
  {
    class: "assertion",
    folder: "stores",
    program: "miscounts_pulls",
    nodes: 2,
    fault: isolation,
    withoutCheck: ["blind", "ineffective", "assertion no request is open"],
    withoutFault: ["spared", "ineffective", ""],
  },
  {
    class: "stale read",
    folder: "stores",
    program: "reads_alone",
    nodes: 2,
    fault: isolation,
    withoutCheck: ["blind", "ineffective", "no get returned a value"],
    withoutFault: outlasted("15 s"),
  },
]);
