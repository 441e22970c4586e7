import { describeConformance, killOf } from "../testing/conformance.js";
import { entry } from "./index.js";

// With its default settings, Galera loses updates without any fault.
await describeConformance(entry, {
  clockJump: { settings: "innodb_snapshot_isolation=on" },
  kill: { settings: "isolation=read-committed", faults: [killOf({ by: "name", nodes: ["n3"] })] },
});
