// Carries out one fault `bulk-load`: further clients put large values as fast as the system takes them.
//
// These writes have keys of their own, and are not in the history, because reading megabytes back after each restart
// would take most of a run. Instead, a sample that is spread over the load goes to keys that nothing overwrites, and is
// read back with the other keys of that kind (../between-trials/written-once.ts).
import { largeValue, type Driver, type NodeName } from "../../../cluster/index.js";
import type { BulkWrites, LoadChange } from "../../../nemesis/index.js";

/** The numbers of the writing threads lie far above those of any workload. */
const firstThread = 100_000;
const threadsPerLoad = 2;
/** A node that refuses at once, for example during an election, must not be asked in a tight loop. */
const pauseAfterErrorNs = 50e6;
/** The sample has at most this many values, and at most one in `minGap`, so that most writes still go to the fault's keys. */
const sample = { maxSize: 8, minGap: 8 };

export interface BulkLoadOptions extends BulkWrites {
  readonly driver: Pick<Driver, "now" | "at" | "invoke" | "retire">;
  /** How many bulk loads the run has begun before. Loads may overlap, so each has threads of its own. */
  readonly serial: number;
  readonly server: NodeName;
  readonly timeoutMs: number;
  /** Takes each acknowledged write of the sample. */
  readonly onSample: (key: string, value: string) => void;
}

export class BulkLoad implements LoadChange {
  readonly counts = { affected: 0, unaffected: 0, open: 0, heldBack: 0 };
  #sentCount = 0;
  #hasEnded = false;

  constructor(private readonly options: BulkLoadOptions) {
    const ownFirstThread = firstThread + options.serial * threadsPerLoad;
    for (let index = 0; index < threadsPerLoad; index += 1) this.#writeNext(ownFirstThread + index);
  }

  readonly end = (): void => {
    this.#hasEnded = true;
  };

  #writeNext(thread: number): void {
    const { driver, serial, server, timeoutMs, writes, keys, bytes, onSample } = this.options;
    if (this.#hasEnded || this.#sentCount >= writes) return driver.retire(thread);

    const gap = Math.max(sample.minGap, Math.ceil(writes / sample.maxSize));
    const isSample = this.#sentCount % gap === 0;
    const key = isSample ? `bulk-once-${serial}-${this.#sentCount}` : `bulk-${this.#sentCount % keys}`;
    const input = largeValue(`bulk${this.#sentCount}`, bytes);
    this.#sentCount += 1;
    this.counts.open += 1;

    driver.invoke(
      { thread, node: server, function: "put", key, input, timeoutMs },
      {
        called: () => undefined,
        returned: () => undefined,
        done: ({ outcome }) => {
          if (outcome === "ok") this.counts.affected += 1;
          if (outcome === "ok" && isSample) onSample(key, input);
          if (outcome === "info") driver.retire(thread);

          driver.at(driver.now() + (outcome === "ok" ? 0 : pauseAfterErrorNs), () => {
            this.counts.open -= 1;
            this.#writeNext(thread);
          });
        },
      },
    );
  }
}
