// A whole test. Run it with: node first-test.mjs
import assert from "node:assert";
import { faults, run, simulation, store, workloads } from "minos-suite";

const { verdict, report } = await run({
  system: await store(), // the key-value store that comes with Minos
  on: simulation(), // or local() for processes, or docker() for containers
  workload: workloads.register, // clients get, put and compare-and-set
  nemesis: faults("kill", "partition"),
  nodes: 3,
  load: { timeLimitMs: 20_000, ratePerS: 100 },
  seed: 1,
});

console.log(`${verdict.summary}\n${report}`);
// `isValid` is false for a violation, and also for a run that has proved nothing.
assert.ok(verdict.isValid, verdict.summary);
