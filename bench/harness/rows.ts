// The runs of the benchmark. Each names all that a change of the defaults could move.
import { join } from "node:path";

const argsOf = (text: string): readonly string[] => text.split(" ");

/** Runs at a fixed rate. */
export const processorRows = {
  cpu: { title: "the default run", args: argsOf("--seed 1") },
  "cpu-etcd": {
    title: "etcd at 100 operations a second",
    args: argsOf("--system etcd --seed 1 --rate 100 --concurrency 15 --keys 16 --time-limit 55s"),
  },
  "cpu-docker": { title: "the default run on docker", args: argsOf("--on docker --seed 1") },
};

/** Runs without faults, as fast as they go. */
export const rateRows = {
  store: { title: "the store", args: argsOf("--nodes 3 --concurrency 120 --keys 256") },
  etcd: { title: "etcd", args: argsOf("--system etcd --concurrency 60 --keys 64") },
  instant: {
    title: "a client that answers at once",
    args: ["--system", join(import.meta.dirname, "instant-system.mjs")],
  },
  redis: { title: "Redis", args: argsOf("--system redis --concurrency 60 --keys 48") },
  postgresql: {
    title: "PostgreSQL",
    args: argsOf("--system postgresql --concurrency 8 --keys 4"),
  },
};
export type RateRow = keyof typeof rateRows;

/** The benchmark measures an extra row once, and only on request. */
export const extraRows = ["redis", "postgresql"] as const;
export const allRows = [...Object.keys(processorRows), ...Object.keys(rateRows), "long", "rare"];

/** The first seconds go to the compilers of the runner and the nodes. */
export const rateLoadS = 20;
export const longOperations = 5_000_000;
/** The load of the run whose memory the long one is compared with. */
export const shortLoadS = 1;
export const rareLoadS = 120;

/**
 * The leader answers a read with the key's previous value, with a chance of 1 in 40,000. In the row
 * `store`, 48 % of the operations are reads. About 85 % of the stale reads show; a write that overlaps
 * hides the others. So 40,000 ÷ 0.48 ÷ 0.85, or about 100,000 operations, have one violation.
 * Both shares come from one run with a chance of 1 in 100: its 23,527 operations had 11,329 reads and
 * broke 80 of 256 keys, which takes about 96 violations.
 */
export const rareBug = join(import.meta.dirname, "rare-bug.json");

/** The options of a run as fast as it goes. */
export function flatOut(row: RateRow, loadS: number, seed = 1): readonly string[] {
  const { args } = rateRows[row];
  return [...args, ...argsOf(`--nemesis none --seed ${seed} --rate max --time-limit ${Math.round(loadS * 1000)}ms`)];
}
