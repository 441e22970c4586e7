// In the workload `watch`, a key is a directory of named entries. A `Directory` holds what the load knows of one key.
// It chooses the next change to its entries, and the revision at which a new watcher starts.
import type { ClientReply, ClientRequest } from "../../../cluster/index.js";
import type { EntryInput } from "./watching.js";
import type { Random } from "../../../common/index.js";
import { sizedValue, type GeneratorContext } from "../../../workloads/index.js";

/** The load changes this many entries of a directory at a time. */
const entriesInUse = 8;
/**
 * After this many changes, a new entry takes the place of an old one. A system may keep only the last changes of an
 * entry, and drop older ones without an error, which would look like missed events. NATS keeps 64, so this stays below.
 */
export const maxChangesOfEntry = 32;
/** How far from the newest revision a watcher may start, in revisions. */
export const reach = {
  /** For most watchers that start in the future. */
  future: 20,
  /** For most watchers that start in the past. */
  recent: 200,
  /** For the few that start far in the future, or as early as possible. */
  far: 3_000,
  /** For the watchers of the final reads. */
  final: 20_000,
} as const;
/**
 * How long after a compaction the load waits before it lets a watcher start at the oldest remaining revision. A system
 * removes compacted revisions in the background, and may wrongly remove too many. Such a watcher can show that, but
 * only after the removal.
 */
const compactionMs = 5_000;

interface Entry {
  name: string;
  /** How many changes the load has sent, without those that certainly failed. */
  changes: number;
  /** Whether the last change that the load sent was a put. */
  exists: boolean;
}

export class Directory {
  /** The highest revision that a write has returned. */
  newest = 0;
  /** The oldest revision that compactions have left, and when a watcher first reported it. */
  #oldest = { revision: 1, knownSinceMs: -Infinity };
  #lastNumber = 0;
  readonly #entries = Array.from({ length: entriesInUse }, () => this.#newEntry());

  constructor(readonly key: string) {}

  /** Returns a number that this directory has not used before, for the name of an entry or for a value. */
  #uniqueNumber(): number {
    this.#lastNumber += 1;
    return this.#lastNumber;
  }

  #newEntry(): Entry {
    return { name: `e${this.#uniqueNumber()}`, changes: 0, exists: false };
  }

  #put(name: string, context?: GeneratorContext): ClientRequest {
    return { function: "put-entry", key: this.key, input: { name, value: sizedValue(this.#uniqueNumber(), context) } };
  }

  #delete(name: string): ClientRequest {
    return { function: "delete-entry", key: this.key, input: { name } };
  }

  /**
   * Draws a put or a delete. An entry that does not exist is always put. But the change that reaches
   * `maxChangesOfEntry` is always a delete, and a new entry then takes the place of the old one.
   */
  drawChange(random: Random, context?: GeneratorContext): ClientRequest {
    const entry = random.pick(this.#entries);
    const { name } = entry;
    entry.exists = !entry.exists || random.chance(0.4);
    entry.changes += 1;
    if (entry.changes === maxChangesOfEntry) Object.assign(entry, this.#newEntry());

    return entry.exists ? this.#put(name, context) : this.#delete(name);
  }

  /** A put of a new entry, and its delete. */
  putAndDelete(): readonly [ClientRequest, ClientRequest] {
    const { name } = this.#newEntry();
    return [this.#put(name), this.#delete(name)];
  }

  /** Takes the reply to a put or a delete. */
  noteWrite({ input }: ClientRequest, { outcome, output }: ClientReply): void {
    if (outcome === "ok" && Number.isSafeInteger(output)) this.newest = Math.max(this.newest, Number(output));
    if (outcome !== "fail") return;

    // A failed change is taken off the entry's count. Otherwise, during an outage, entries would reach their limit and
    // be replaced although their deletes never took effect.
    const entry = this.#entries.find(({ name }) => name === (input as EntryInput).name);
    if (entry !== undefined) entry.changes -= 1;
  }

  /** Takes a watcher's report that the revisions below `oldest` are gone. */
  noteCompaction(oldest: number, nowMs: number): void {
    if (oldest > this.#oldest.revision) this.#oldest = { revision: oldest, knownSinceMs: nowMs };
  }

  /**
   * Draws the revision at which a new watcher starts: a future one, the next one, the oldest one, or a recent one,
   * which may already have been compacted. `futureShare` is the chance of a future revision.
   */
  drawStart(random: Random, futureShare: number, nowMs: number): number {
    if (random.chance(futureShare)) return this.newest + random.integer(2, reach.future);
    if (random.chance(0.3)) return this.newest + 1;
    if (random.chance(0.3) && nowMs >= this.#oldest.knownSinceMs + compactionMs) return this.oldestWithin("far");
    return Math.max(1, this.newest - random.integer(0, reach.recent));
  }

  /** Draws a revision that may lie so far in the future that a watcher waits through several faults for it. */
  drawFarStart(random: Random): number {
    return this.newest + random.integer(reach.future, reach.far);
  }

  /** The oldest revision that is within this reach, and not known to be compacted. */
  oldestWithin(distance: "far" | "final"): number {
    return Math.max(this.#oldest.revision, this.newest - reach[distance]);
  }
}
