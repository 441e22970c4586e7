// The physical properties of a simulated world: how fast its links and disks are, how its clocks drift, and what a
// crash does to a write. Each seed draws other values, because many bugs show only at certain ratios, such as a disk
// that is slower than the network (swarm testing). A run's plan can pin any setting to a fixed value.
import { createRandom } from "../../../common/index.js";
import type { JsonValue } from "../../../history/index.js";

/** The settings of one world. Chances are between 0 and 1. */
export interface WorldSettings {
  /** The median one-way latency between nodes. */
  readonly latencyNs: number;
  /** The chance that a message is unusually slow. */
  readonly tailChance: number;
  /** Such a message takes up to this many times as long as the others. */
  readonly tailFactor: number;
  /** The bandwidth of each link between nodes. */
  readonly linkBytesPerS: number;
  /** The median one-way latency between a client and its node. */
  readonly clientLatencyNs: number;
  /** The mean time between random connection resets; 0 means never. */
  readonly resetEveryMs: number;
  /** The median time of an fsync. */
  readonly fsyncNs: number;
  /** The chance that an fsync instead takes any time up to `slowFsyncNs`. */
  readonly slowFsyncChance: number;
  readonly slowFsyncNs: number;
  /**
   * The chance that a crash keeps the whole pending batch: the changes that a node has written, and whose fsync has not
   * returned yet (see `disk.ts`).
   */
  readonly keptAtCrashChance: number;
  /** The chance that a crash keeps a part of that batch. A batch that is neither kept nor torn is lost. */
  readonly tornAtCrashChance: number;
  /** The maximum drift of a node's timer ticks, in parts per million. */
  readonly driftPpm: number;
  /** The processor time of each turn of a node (see `node.ts`). */
  readonly turnNs: number;
  /** The processor time that each input adds to its turn. */
  readonly inputNs: number;
  /** 1 runs the system's real storage code on simulated files, if it has such code, and 0 does not (see `disk.ts`). */
  readonly usesFiles: number;
  /** With files: the chance that a write takes only a part of its bytes. */
  readonly shortWriteChance: number;
  /** With files: a sync that stores names or sizes waits up to this much longer, for the file system's journal. */
  readonly journalNs: number;
}

/** The settings that a plan fixes, in place of the values that its seed would draw. */
export type PinnedSettings = Partial<WorldSettings>;

const microsecondNs = 1_000;
const millisecondNs = 1_000_000;

/** Draws every setting. The order of the fields is the order of the draws, and decides what a seed means. */
function drawAll(seed: number): WorldSettings {
  const random = createRandom(seed, "world settings");
  // Draws a number between `low` and `high`, such that each order of magnitude is equally likely.
  const logUniform = (low: number, high: number): number => low * (high / low) ** random.unit();
  const logUniformInteger = (low: number, high: number): number => Math.round(logUniform(low, high));

  return {
    latencyNs: logUniformInteger(50 * microsecondNs, 5 * millisecondNs),
    tailChance: random.pick([0, 0.001, 0.01, 0.05]),
    tailFactor: logUniform(2, 20),
    linkBytesPerS: logUniformInteger(1e6, 1e9),
    clientLatencyNs: logUniformInteger(50 * microsecondNs, millisecondNs),
    resetEveryMs: random.chance(0.5) ? 0 : logUniformInteger(500, 20_000),
    fsyncNs: logUniformInteger(100 * microsecondNs, 5 * millisecondNs),
    slowFsyncChance: random.pick([0, 0, 0.001, 0.01]),
    slowFsyncNs: logUniformInteger(10 * millisecondNs, 400 * millisecondNs),
    keptAtCrashChance: random.pick([0, 0.3, 0.5]),
    tornAtCrashChance: random.pick([0, 0.2, 0.5]),
    driftPpm: logUniformInteger(1, 50_000),
    turnNs: logUniformInteger(10 * microsecondNs, 200 * microsecondNs),
    inputNs: logUniformInteger(2 * microsecondNs, 20 * microsecondNs),
    usesFiles: random.pick([0, 0, 0, 1]),
    shortWriteChance: random.pick([0, 0.01, 0.2]),
    journalNs: logUniformInteger(millisecondNs, 50 * millisecondNs),
  };
}

/** Draws a world's settings. Pinned settings are drawn too and then replaced, so that a pin changes no other value. */
export function drawSettings(seed: number, pinned: PinnedSettings = {}): WorldSettings {
  return { ...drawAll(seed), ...pinned };
}

export const settingNames = Object.keys(drawSettings(0)) as readonly (keyof WorldSettings)[];

/** Reads pinned settings from a plan. Throws an Error that names the first invalid setting. */
export function parseSettings(value: JsonValue | undefined): PinnedSettings {
  if (value === undefined) return {};
  if (value === null || typeof value !== "object" || Array.isArray(value))
    throw new Error("settings: expected an object");

  for (const [name, number] of Object.entries(value)) {
    if (!settingNames.some((known) => known === name)) throw new Error(`settings.${name}: unknown setting`);
    if (typeof number !== "number" || !(number >= 0)) throw new Error(`settings.${name}: expected a number`);
  }
  return value as PinnedSettings;
}

/** Formats the settings as one line, for a trace or environment.json. */
export function describeSettings(settings: WorldSettings): string {
  return settingNames.map((name) => `${name} ${Number(settings[name].toPrecision(4))}`).join(", ");
}
