// What the load knows of one key. It chooses the next change, and the revision at which a watcher starts.
import type { ClientReply, ClientRequest, EntryInput } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";

const entriesInUse = 8;
/** A system may keep only the last changes of an entry, and drop others without an error. NATS keeps 64. */
export const maxChangesOfEntry = 32;
/** How many revisions a watcher starts before or after the newest one, at most. */
export const reach = { future: 20, recent: 200, far: 3_000, final: 20_000 } as const;
/** A system removes old revisions in the background. Only then can a watcher see whether too much is gone. */
const compactionMs = 5_000;

interface Entry {
  name: string;
  changes: number;
  exists: boolean;
}

export class Directory {
  newest = 0;
  #oldest = { revision: 1, knownSinceMs: -Infinity };
  #lastNumber = 0;
  readonly #entries = Array.from({ length: entriesInUse }, () => this.#newEntry());

  constructor(readonly key: string) {}

  #newEntry(): Entry {
    return { name: `e${(this.#lastNumber += 1)}`, changes: 0, exists: false };
  }

  #put(name: string): ClientRequest {
    return { function: "put-entry", key: this.key, input: { name, value: (this.#lastNumber += 1) } };
  }

  #delete(name: string): ClientRequest {
    return { function: "delete-entry", key: this.key, input: { name } };
  }

  change(random: Random): ClientRequest {
    const entry = random.pick(this.#entries);
    const { name } = entry;
    entry.exists = !entry.exists || random.chance(0.4);
    if (++entry.changes === maxChangesOfEntry) Object.assign(entry, this.#newEntry());
    return entry.exists ? this.#put(name) : this.#delete(name);
  }

  /** A put of a new entry, and its delete. */
  putAndDelete(): readonly [ClientRequest, ClientRequest] {
    const { name } = this.#newEntry();
    return [this.#put(name), this.#delete(name)];
  }

  written({ input }: ClientRequest, { outcome, output }: ClientReply): void {
    if (outcome === "ok" && Number.isSafeInteger(output)) this.newest = Math.max(this.newest, Number(output));
    // Otherwise each outage would retire the entries, and leave them undeleted.
    const entry =
      outcome === "fail" ? this.#entries.find(({ name }) => name === (input as EntryInput).name) : undefined;
    if (entry !== undefined) entry.changes -= 1;
  }

  compacted(oldest: number, nowMs: number): void {
    if (oldest > this.#oldest.revision) this.#oldest = { revision: oldest, knownSinceMs: nowMs };
  }

  /** A future revision within `ahead`, the present or an old one. A recent one may lie behind a compaction. */
  start(random: Random, futureShare: number, nowMs: number, ahead: "future" | "far"): number {
    if (random.chance(futureShare)) return this.newest + random.integer(2, reach[ahead]);
    if (random.chance(0.3)) return this.newest + 1;
    if (random.chance(0.3) && nowMs >= this.#oldest.knownSinceMs + compactionMs) return this.oldestWithin("far");
    return Math.max(1, this.newest - random.integer(0, reach.recent));
  }

  oldestWithin(distance: "far" | "final"): number {
    return Math.max(this.#oldest.revision, this.newest - reach[distance]);
  }
}
