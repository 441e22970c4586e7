// The changes of the load that faults have asked for (nemesis/faults/load.ts), and that are on now.
//
//   nemesis ── pause, enlargeValues, slowDown ──► LoadChanges ◄── asks ── changed-load.ts, for what the workload sends
//                                                             ◄── asks ── ../run-loop.ts, for how a client reads
//
// Whatever else writes or waits for writes asks here too, so that nothing takes a pause for a failure of the system.
import { largeValue, minLargeValueBytes, type Driver, type NodeName } from "../../../cluster/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import type { JsonValue } from "../../../history/index.js";
import type { BulkWrites, LoadChange, LoadControl, Paused } from "../../../nemesis/index.js";
import { SlowClients, type SlowOperation } from "./slow-clients.js";
import { BulkLoad, type BulkLoadOptions } from "./bulk-load.js";

export interface LoadChangesOptions {
  readonly driver: Pick<Driver, "now" | "at" | "invoke" | "retire">;
  readonly seed: number;
  readonly operationTimeoutMs: number;
  /** The servers whose clients a fault of this node hits. */
  readonly serversOf: (node: NodeName) => readonly NodeName[];
}

/**
 * Limits the bytes of all large values, as a token bucket. A burst fills the buffers of a socket. But over a whole run,
 * the data must stay so small that a correct system neither runs out of memory, nor needs too long for its final reads.
 */
const valueBudget = { burstBytes: 4 * 2 ** 20, bytesPerS: 2 ** 17 };
/** The largest value of a fault is this many times as large as its smallest. */
const spreadOfSizes = 8;

/** From the pause that stops most to the one that stops least. */
const pausesByStrength: readonly Paused[] = ["all", "workload", "writes"];

const newCounts = () => ({ affected: 0, unaffected: 0, open: 0, heldBack: 0 });

export class LoadChanges implements LoadControl {
  /** The threads whose writes wait for their answers. `ChangedLoad` keeps this up to date. */
  readonly writingThreads = new Set<number>();
  readonly #random: Random;
  readonly #pauses = new Set<{ readonly of: Paused }>();
  #largeValues: { readonly maxBytes: number; readonly counts: { affected: number } } | null = null;
  /** What is left of `valueBudget`, and when that was computed. */
  #budget = { bytes: valueBudget.burstBytes, atNs: 0 };
  #bulkLoadCount = 0;
  #onBulkSample: BulkLoadOptions["onSample"] = () => undefined;
  #slowClients: SlowClients | null = null;

  constructor(private readonly options: LoadChangesOptions) {
    this.#random = createRandom(options.seed, "sizes of values");
  }

  pause(of: Paused): LoadChange {
    const pause = { of };
    this.#pauses.add(pause);

    const { writingThreads } = this;
    const counts = {
      ...newCounts(),
      get open() {
        return writingThreads.size;
      },
    };
    return { counts, end: () => void this.#pauses.delete(pause) };
  }

  /** What is paused now, or null if nothing is. Each pause stops the writes. */
  get paused(): Paused | null {
    if (this.#pauses.size === 0) return null;
    return pausesByStrength.find((paused) => [...this.#pauses].some(({ of }) => of === paused)) ?? null;
  }

  enlargeValues(maxBytes: number): LoadChange {
    const change = { maxBytes, counts: newCounts() };
    this.#largeValues = change;
    const end = (): void => {
      if (this.#largeValues === change) this.#largeValues = null;
    };
    return { counts: change.counts, end };
  }

  get hasLargeValues(): boolean {
    return this.#largeValues !== null;
  }

  /** Gives a unique value a drawn size, while values are large. The budget may make it smaller, or leave it as it is. */
  readonly sized = (value: number | string): JsonValue => {
    if (this.#largeValues === null) return value;
    const { maxBytes, counts } = this.#largeValues;

    const atNs = this.options.driver.now();
    const earnedBytes = ((atNs - this.#budget.atNs) / 1e9) * valueBudget.bytesPerS;
    const budgetBytes = Math.min(valueBudget.burstBytes, this.#budget.bytes + earnedBytes);
    const drawnBytes = Math.max(minLargeValueBytes, maxBytes / spreadOfSizes ** this.#random.unit());
    const bytes = Math.floor(Math.min(drawnBytes, budgetBytes));
    if (bytes < minLargeValueBytes) return value;

    this.#budget = { bytes: budgetBytes - bytes, atNs };
    counts.affected += 1;
    return largeValue(value, bytes);
  };

  writeInBulk(node: NodeName, writes: BulkWrites): LoadChange {
    const { driver, operationTimeoutMs, serversOf } = this.options;
    const [server = node] = serversOf(node);
    const serial = this.#bulkLoadCount;
    this.#bulkLoadCount += 1;
    return new BulkLoad({
      ...writes,
      serial,
      driver,
      server,
      timeoutMs: operationTimeoutMs,
      onSample: this.#onBulkSample,
    });
  }

  /** Gives `listener` the writes of later bulk loads that are to be read back. */
  onBulkSample(listener: BulkLoadOptions["onSample"]): void {
    this.#onBulkSample = listener;
  }

  slowDown(nodes: readonly NodeName[], bytesPerS: number): LoadChange {
    const { driver: clock, operationTimeoutMs, serversOf } = this.options;
    this.#slowClients?.end();
    this.#slowClients = new SlowClients({ servers: nodes.flatMap(serversOf), bytesPerS, clock, operationTimeoutMs });
    return this.#slowClients;
  }

  /** Whether some clients are slow, or are still reading what has piled up. Null if neither is the case. */
  get slowClients(): "slow" | "catching-up" | null {
    if (this.#slowClients === null || this.#slowClients.isOver) return null;
    return this.#slowClients.isOn ? "slow" : "catching-up";
  }

  /** Returns how this thread's next operation is slowed down, or undefined if it is not. See `SlowClients.begin`. */
  beginSlowly(thread: number, node: NodeName, hangUp: () => void): SlowOperation | undefined {
    return this.#slowClients?.begin(thread, node, hangUp);
  }
}
