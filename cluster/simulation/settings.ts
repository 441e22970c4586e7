// The settings of a world. Each seed draws different links, disks and clocks (swarm testing). Each
// setting can be pinned.
import { createRandom } from "../../common/index.js";
import { type JsonValue } from "../../history/index.js";

/** Times in nanoseconds unless the name says otherwise; chances between 0 and 1. */
export type WorldSettings = Readonly<ReturnType<typeof drawAll>>;

export type PinnedSettings = Partial<WorldSettings>;

const microsecondNs = 1_000;
const millisecondNs = 1_000_000;

function drawAll(seed: number) {
  const random = createRandom(seed, "world settings");
  const logUniform = (low: number, high: number): number => low * (high / low) ** random.unit();
  const whole = (low: number, high: number): number => Math.round(logUniform(low, high));
  return {
    /** The median one-way latency between nodes. */
    latencyNs: whole(50 * microsecondNs, 5 * millisecondNs),
    /** The chance that a message takes up to `tailFactor` times as long. */
    tailChance: random.pick([0, 0.001, 0.01, 0.05]),
    tailFactor: logUniform(2, 20),
    /** Bytes that a link carries in a second. */
    linkBytesPerS: whole(1e6, 1e9),
    /** From a client to its node, one way. */
    clientLatencyNs: whole(50 * microsecondNs, millisecondNs),
    /** The mean time between random connection resets; 0 means never. */
    resetEveryMs: random.chance(0.5) ? 0 : whole(500, 20_000),
    /** Median of an fsync. */
    fsyncNs: whole(100 * microsecondNs, 5 * millisecondNs),
    slowFsyncChance: random.pick([0, 0, 0.001, 0.01]),
    slowFsyncNs: whole(10 * millisecondNs, 400 * millisecondNs),
    /** What becomes of the batch under way at a crash: kept whole, torn, or else lost. */
    keptAtCrashChance: random.pick([0, 0.3, 0.5]),
    tornAtCrashChance: random.pick([0, 0.2, 0.5]),
    /** The maximum drift of a node's ticks, in parts per million. */
    driftPpm: whole(1, 50_000),
    /** The cost of a node's turn, and of each input in it. */
    turnNs: whole(10 * microsecondNs, 200 * microsecondNs),
    inputNs: whole(2 * microsecondNs, 20 * microsecondNs),
    /** 1: the system's real storage code runs on simulated files, if it has such code. */
    usesFiles: random.pick([0, 0, 0, 1]),
    /** With files: the chance that a write takes only a part of its bytes. */
    shortWriteChance: random.pick([0, 0.01, 0.2]),
    /** With files: a sync that stores names or sizes takes up to this much longer. */
    journalNs: whole(millisecondNs, 50 * millisecondNs),
  };
}

/** Draws a world's settings. It also draws pinned ones, so that a pin changes nothing else. */
export function drawSettings(seed: number, pinned: PinnedSettings = {}): WorldSettings {
  return { ...drawAll(seed), ...pinned };
}

export const settingNames = Object.keys(drawSettings(0)) as readonly (keyof WorldSettings)[];

/** Reads pinned settings from a plan. An error names the invalid one. */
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
