// Long histories of workloads, on the correct systems that their tests use.
import { History } from "../../history/index.js";
import { builtInWorkloads, type Workload } from "../../workloads/index.js";
import { broker } from "../../extensions/streams/log/testing/broker.js";
import { testOptions } from "../../workloads/testing/options.js";
import { simulate, type StoreBehaviour } from "../../workloads/testing/simulated-store.js";
import { Server } from "../../extensions/streams/watch/testing/histories.js";
import { log } from "../../extensions/streams/log/workload.js";
import { watch } from "../../extensions/streams/watch/index.js";

/** Each workload, with a correct system for it. The first is the measure. */
export const rows: readonly (readonly [Workload, Pick<StoreBehaviour, "perform">])[] = [
  [builtInWorkloads.register, {}],
  [log, { perform: broker() }],
  [watch, { perform: new Server().perform }],
];

export const options = { ...testOptions, nodes: testOptions.nodes.slice(0, 3), concurrency: 9, ratePerS: 1_000 };

/** The workload's own load and final reads, packed as a run keeps them. */
export function historyOf([workload, system]: (typeof rows)[number], events: number): History {
  const timeLimitMs = (events / 2 / options.ratePerS) * 1_000;
  const run = workload.create({ ...options, timeLimitMs }, 1);
  const behaviour = { nodes: 3, concurrency: options.concurrency, seed: 1, latencyMs: 3, lostReplies: 0.01, ...system };
  const history = new History();
  for (const event of simulate(behaviour, [run.load, () => run.finalReads(600_000)]).events) history.append(event);
  return history;
}
