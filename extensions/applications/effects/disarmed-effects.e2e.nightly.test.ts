// Disarms the regressions of lost and reordered effects, as test/verdicts/disarmed-regressions.ts explains.
import { outlasted, testDisarmed } from "../../../test/verdicts/disarmed-regressions.js";

const refusal = { kind: "outside-service", how: "refuse", target: { by: "all" }, for_ms: 500 };

testDisarmed([
  {
    class: "lost effect",
    folder: "local",
    program: "drops_job",
    fault: refusal,
    withoutCheck: ["blind", "ineffective", "named a submitted id"],
    withoutFault: outlasted("12 s"),
  },
  {
    class: "reordered effect",
    folder: "local",
    program: "postpones_job",
    fault: refusal,
    withoutCheck: ["blind", "ineffective", "made no call"],
    withoutFault: outlasted("12 s"),
  },
]);
