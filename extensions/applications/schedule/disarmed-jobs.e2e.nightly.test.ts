// Disarms the regressions of an application's jobs and of a client's own rule, as test/verdicts/disarmed-regressions.ts explains.
import { outlasted, testDisarmed } from "../../../test/verdicts/disarmed-regressions.js";

const refusal = { kind: "outside-service", how: "refuse", target: { by: "all" }, for_ms: 500 };
const all = { by: "all" };

testDisarmed([
  {
    class: "stuck work",
    folder: "local",
    program: "keeps_failure",
    fault: refusal,
    withoutCheck: ["blind", "ineffective", "answer to settled"],
    withoutFault: outlasted("12 s"),
  },
  {
    class: "duplicate effect",
    folder: "local",
    program: "renews_key",
    fault: { ...refusal, how: "hold", for_ms: 1_000 },
    withoutCheck: ["blind", "ineffective", "named a submitted id"],
    withoutFault: ["spared", "ineffective", "abandoned call"],
  },
  {
    class: "missing ticket",
    folder: "local",
    program: "rewrites_tickets",
    fault: { kind: "crash-point", point: "write tickets", how: "hang", target: all, for_ms: 200 },
    withoutCheck: ["blind", "ineffective", "has checked no case"],
    withoutFault: ["spared", "ineffective", "no fault was injected at a crash point"],
  },
]);
