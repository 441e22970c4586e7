import { describeConformance, killOf } from "../testing/conformance.js";
import { describeInterruptedInitdb } from "../testing/safety.js";
import { entry } from "./index.js";

// Requests to a dead node fail at once, and may all miss a short kill. In a pause they wait.
const faults = [
  { kind: "pause", target: { by: "all" }, at_ms: 1_000, for_ms: 2_000, glitch: true },
  { ...killOf({ by: "all" }), at_ms: 7_000 },
];

await describeConformance(entry, { kill: { time_limit_ms: "10s", faults } });
await describeInterruptedInitdb(entry);
