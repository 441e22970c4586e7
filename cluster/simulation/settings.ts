// The settings of a world. Each seed draws different links, disks and clocks (swarm testing). Each
// setting can be pinned.
import { createRandom, type JsonValue } from "../../history/index.js";

/** Times in nanoseconds unless the name says otherwise; chances between 0 and 1. */
export interface WorldSettings {
  /** The median one-way latency between nodes. */
  readonly latencyNs: number;
  /** The chance that a message takes up to `tailFactor` times as long. */
  readonly tailChance: number;
  readonly tailFactor: number;
  /** Bytes that a link carries in a second. */
  readonly linkBytesPerS: number;
  /** From a client to its node, one way. */
  readonly clientLatencyNs: number;
  /** The mean time between random connection resets; 0 means never. */
  readonly resetEveryMs: number;
  /** Median of an fsync. */
  readonly fsyncNs: number;
  readonly slowFsyncChance: number;
  readonly slowFsyncNs: number;
  /** What becomes of the batch under way at a crash: kept whole, torn, or else lost. */
  readonly keptAtCrashChance: number;
  readonly tornAtCrashChance: number;
  /** The maximum drift of a node's ticks, in parts per million. */
  readonly driftPpm: number;
  /** The cost of a node's turn, and of each input in it. */
  readonly turnNs: number;
  readonly inputNs: number;
  /** 1: the system's real storage code runs on simulated files, if it has such code. */
  readonly usesFiles: number;
  /** With files: the chance that a write takes only a part of its bytes. */
  readonly shortWriteChance: number;
  /** With files: a sync that stores names or sizes takes up to this much longer. */
  readonly journalNs: number;
}

export type PinnedSettings = Partial<WorldSettings>;

const microsecondNs = 1_000;
const millisecondNs = 1_000_000;

/** Draws a world's settings. It also draws pinned ones, so that a pin changes nothing else. */
export function drawSettings(seed: number, pinned: PinnedSettings = {}): WorldSettings {
  const random = createRandom(seed, "world settings");
  const logUniform = (low: number, high: number): number => low * (high / low) ** random.unit();
  const whole = (low: number, high: number): number => Math.round(logUniform(low, high));
  const drawn: WorldSettings = {
    latencyNs: whole(50 * microsecondNs, 5 * millisecondNs),
    tailChance: random.pick([0, 0.001, 0.01, 0.05]),
    tailFactor: logUniform(2, 20),
    linkBytesPerS: whole(1e6, 1e9),
    clientLatencyNs: whole(50 * microsecondNs, millisecondNs),
    resetEveryMs: random.chance(0.5) ? 0 : whole(500, 20_000),
    fsyncNs: whole(100 * microsecondNs, 5 * millisecondNs),
    slowFsyncChance: random.pick([0, 0, 0.001, 0.01]),
    slowFsyncNs: whole(10 * millisecondNs, 400 * millisecondNs),
    keptAtCrashChance: random.pick([0, 0.3, 0.5]),
    tornAtCrashChance: random.pick([0, 0.2, 0.5]),
    driftPpm: whole(1, 50_000),
    turnNs: whole(10 * microsecondNs, 200 * microsecondNs),
    inputNs: whole(2 * microsecondNs, 20 * microsecondNs),
    usesFiles: random.pick([0, 0, 0, 1]),
    shortWriteChance: random.pick([0, 0.01, 0.2]),
    journalNs: whole(millisecondNs, 50 * millisecondNs),
  };
  return { ...drawn, ...pinned };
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
