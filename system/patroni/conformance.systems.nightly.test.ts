import { describeConformance } from "../testing/conformance.js";
import { describeInterruptedInitdb } from "../testing/safety.js";
import { entry } from "./index.js";

await describeConformance(entry);
await describeInterruptedInitdb(entry);
