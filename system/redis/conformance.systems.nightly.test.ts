import { clockJumpOf, describeConformance } from "../testing/conformance.js";
import { entry } from "./index.js";

// The primary ends leases by its wall clock, so a jump there may really break a lock.
await describeConformance(entry, { clockJump: { faults: [clockJumpOf({ by: "follower", group: 0 })] } });
