// What `npm run bench -- NAME` and `npm run fuzz -- NAME` start.

export interface Launchable {
  readonly file: string;
  readonly description: string;
  /** It runs the code in dist/, so that is built first. */
  readonly needsBuild?: true;
  /** They also reach the processes that it starts. */
  readonly nodeOptions?: string;
}

export const launchables: Readonly<Record<string, Readonly<Record<string, Launchable>>>> = {
  bench: {
    applications: {
      file: "tools/applications/main.ts",
      description: "how many planted flaws of applications a hunt confirms",
      needsBuild: true,
    },
    causal: { file: "bench/causal.ts", description: "causal consistency as a whole command", needsBuild: true },
    checker: { file: "bench/checker.ts", description: "the linearizability checker, beside Porcupine" },
    collections: { file: "bench/collections.ts", description: "checks of sets, counters and queues", needsBuild: true },
    commands: {
      file: "bench/commands/main.ts",
      description: "whole commands, beside Porcupine and AWDIT",
      needsBuild: true,
    },
    compose: { file: "bench/compose.ts", description: "the start of the compose examples", needsBuild: true },
    consistency: { file: "bench/consistency.ts", description: "each model of get and put, beside linearizability" },
    sequential: { file: "bench/sequential.ts", description: "up to which size sequential consistency is decided" },
    harness: { file: "bench/harness.ts", description: "what Minos itself costs", needsBuild: true },
    "hunt-speed": {
      file: "tools/yardstick/hunt-speed.ts",
      description: "the elections and catch-ups in the logs of stored runs",
    },
    rates: {
      file: "tools/rates/main.ts",
      description: "how often drawn faults find the planted bugs, beside the last record",
    },
    finds: { file: "tools/finds/main.ts", description: "whether a hunt gives one find for each bug", needsBuild: true },
    parked: { file: "tools/finds/parked.ts", description: "whether a parked bug hides a second one", needsBuild: true },
    fixes: { file: "tools/finds/fixes.ts", description: "the time from a violation to a proven fix", needsBuild: true },
    detect: { file: "tools/detect/main.ts", description: "the trials, costs and finds of a hunt", needsBuild: true },
    interceptor: { file: "bench/interceptor.ts", description: "what an armed interceptor costs etcd" },
    "live-delay": { file: "bench/live-delay.ts", description: "how soon a run sees a violation" },
    programs: { file: "bench/programs/main.ts", description: "hunts and runs of Maelstrom programs", needsBuild: true },
    proxy: { file: "bench/proxy.ts", description: "the built-in proxy, beside Toxiproxy" },
    registers: { file: "bench/registers.ts", description: "the search for an order of register transactions" },
    report: { file: "bench/report.ts", description: "the size and speed of the report" },
    "report-logs": { file: "bench/report-logs.ts", description: "what 200,000 log lines cost a report" },
    presets: {
      file: "bench/presets.ts",
      description: "how often a preset finds each mutant, beside an earlier checkout",
      nodeOptions: "--max-semi-space-size=64",
    },
    simulation: {
      file: "bench/simulation.ts",
      description: "the speed of the simulation",
      needsBuild: true,
      nodeOptions: "--max-semi-space-size=64",
    },
    store: { file: "bench/store.ts", description: "the included store, beside etcd" },
    transactions: {
      file: "bench/transactions.ts",
      description: "the checker of transactions, beside Elle",
      needsBuild: true,
    },
    tutorial: {
      file: "bench/tutorial.ts",
      description: "the first tutorial, from the hunt to the green regression, beside an earlier build",
      needsBuild: true,
    },
    workloads: { file: "bench/workloads.ts", description: "the checker of each workload", nodeOptions: "--expose-gc" },
  },
  fuzz: {
    checker: { file: "checker/testing/fuzz-checker.ts", description: "linearizability, against brute force" },
    formats: {
      file: "extensions/formats/testing/fuzz-formats.ts",
      description: "the readers, with damaged history files",
    },
    live: { file: "checker/testing/fuzz-live.ts", description: "the check of a growing history" },
    transactions: {
      file: "extensions/transactions/testing/fuzz.ts",
      description: "isolation levels, against every order",
    },
  },
};
