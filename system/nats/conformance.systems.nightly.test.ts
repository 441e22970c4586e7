import { test } from "vitest";
import { describeConformance, expectValidRun } from "../testing/conformance.js";
import { describeInstalled } from "../testing/installed.js";
import { entry } from "./index.js";

const settings = "reads=leader";

// In Debian's NATS 2.9.10, two conditional writes can both win. So the runs with registers send none.
await describeConformance(entry, {
  smokeTest: ["--set", settings, "--workload", "read-write"],
  kill: { settings, workload: { name: "register", options: { cas_share: 0 } } },
});

await describeInstalled(entry, "a stream of NATS", () => {
  test("is valid when a node dies and returns", () => expectValidRun("nats", "local", { settings, workload: "log" }));
});
