// Carries out one fault `bulk-load`: further clients put large values as fast as the system takes them.
//
// These writes have keys of their own, and are not in the history, because reading megabytes back after each restart
// would take most of a run. They count through what they do to the workload's data, with which they share logs, files
// and snapshots, and through the digests of the replicas.
import { largeValue, type Driver, type NodeName } from "../../../cluster/index.js";
import type { BulkWrites, LoadChange } from "../../../nemesis/index.js";

/** The numbers of the writing threads lie far above those of any workload. */
const firstThread = 100_000;
const threadsPerLoad = 2;
/** A node that refuses at once, for example during an election, must not be asked in a tight loop. */
const pauseAfterErrorNs = 50e6;

export interface BulkLoadOptions extends BulkWrites {
  readonly driver: Pick<Driver, "now" | "at" | "invoke" | "retire">;
  /** How many bulk loads the run has begun before. Loads may overlap, so each has threads of its own. */
  readonly serial: number;
  readonly server: NodeName;
  readonly timeoutMs: number;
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
    const { driver, server, timeoutMs, writes, keys, bytes } = this.options;
    if (this.#hasEnded || this.#sentCount >= writes) return driver.retire(thread);

    const key = `bulk-${this.#sentCount % keys}`;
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
