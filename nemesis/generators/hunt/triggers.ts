// Draws the triggers of a seed: faults that wait for an event of the protocol.
import type { Random } from "../../../common/index.js";
import { logUniform } from "./random-faults.js";
import { cutModes } from "../../faults/partitions.js";
import { newFile, type Trigger } from "../../triggers.js";

/** Draws triggers; most seeds have none. `names`: the protocol's messages, rare ones first. */
export function drawTriggers(
  random: Random,
  names: readonly string[],
  timeLimitMs: number,
  electionTimeoutMs: number,
): readonly Trigger[] {
  if (names.length === 0 || !random.chance(0.4)) return [];
  const drawOne = (): Trigger => {
    const at = random.integer(0, names.length - 1);
    // The first half of the messages occur once per election, the others many times per second.
    const common = at >= names.length / 2;
    return {
      on: names[at] ?? "",
      what: random.pick(["sent", "received"] as const),
      target: random.pick(["sender", "receiver"] as const),
      from_ms: Math.round(random.unit() * 0.8 * timeLimitMs),
      skips: random.integer(0, common ? 200 : 3),
      delay_ms: random.chance(0.4) ? 0 : Number(logUniform(random, 0.01, 20).toPrecision(3)),
      do: random.pickWeighted([
        ["kill", 3],
        ["cut", 2],
        ["pause", 1],
        ["fail-fsync", 1],
        ["fill-disk", 0.5],
        ["slow-disk", 1],
      ] as const),
      mode: random.pick(cutModes),
      for_ms: Math.round(logUniform(random, 0.1, 10) * electionTimeoutMs),
      times: random.pick([1, 1, 3, 10]),
    };
  };
  return Array.from({ length: random.integer(1, 3) }, drawOne).flatMap((trigger) => {
    if (!random.chance(0.4)) return [trigger];
    // A twin targets the other node of the event, for example a crash and a cut in one round trip.
    const { do: action, mode, delay_ms, for_ms } = drawOne();
    const otherEnd = trigger.target === "sender" ? ("receiver" as const) : ("sender" as const);
    return [trigger, { ...trigger, target: otherEnd, do: action, mode, delay_ms, for_ms }];
  });
}

/** For a seed in five: faults in the middle of a snapshot or a new segment. Chance rarely hits those. */
export function drawFileTriggers(random: Random, timeLimitMs: number, electionTimeoutMs: number): readonly Trigger[] {
  if (!random.chance(0.2)) return [];
  return (["kill", random.pick(["kill", "fail-fsync", "fail-fsync", "fill-disk"] as const)] as const).map((action) => ({
    on: newFile,
    what: "sent",
    target: "sender",
    from_ms: Math.round(random.unit() * 0.4 * timeLimitMs),
    skips: random.integer(1, 6),
    delay_ms: random.pick([0, 0, 0, 2, 20]),
    do: action,
    mode: "reset",
    for_ms: Math.round((0.05 + 0.3 * random.unit()) * electionTimeoutMs),
    times: random.pick([3, 10]),
  }));
}
