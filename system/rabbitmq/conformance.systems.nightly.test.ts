import { describeConformance } from "../testing/conformance.js";
import { entry } from "./index.js";

await describeConformance(entry);
