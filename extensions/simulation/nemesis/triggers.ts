// Draws the triggers of a simulated hunt, such as "kill the node that has just sent its vote" (nemesis/triggers.ts).
// They hit windows of a millisecond, which a random time would miss.
import type { Random } from "../../../common/index.js";
import { cutModes, logUniform, newFile, type Trigger } from "../../../nemesis/index.js";

/** The faults that a trigger injects, with their weights. */
const actionWeights = [
  ["kill", 3],
  ["cut", 2],
  ["pause", 1],
  ["fail-fsync", 1],
  ["disk-full", 0.5],
  ["slow-call", 1],
] as const;

/** Draws the time from a message to its fault: none with the chance `immediateChance`, and else 0.01 to 20 ms. */
export function drawTriggerDelayMs(random: Random, immediateChance: number): number {
  if (random.chance(immediateChance)) return 0;
  return Number(logUniform(random, 0.01, 20).toPrecision(3));
}

/**
 * Draws triggers on messages; most runs get none. `messageNames` are the protocol's kinds of messages, the rare ones
 * first.
 */
export function drawTriggers(
  random: Random,
  messageNames: readonly string[],
  timeLimitMs: number,
  electionTimeoutMs: number,
): readonly Trigger[] {
  if (messageNames.length === 0 || !random.chance(0.4)) return [];

  function drawTrigger(): Trigger {
    const index = random.integer(0, messageNames.length - 1);
    // The kinds in the first half of the list are taken to occur once for each election, and the others many times in a
    // second. So a trigger on a frequent kind lets more messages pass before it fires.
    const isFrequent = index >= messageNames.length / 2;
    return {
      on: messageNames[index] ?? "",
      what: random.pick(["sent", "received"] as const),
      target: random.pick(["sender", "receiver"] as const),
      from_ms: Math.round(random.unit() * 0.8 * timeLimitMs),
      skips: random.integer(0, isFrequent ? 200 : 3),
      delay_ms: drawTriggerDelayMs(random, 0.4),
      do: random.pickWeighted(actionWeights),
      mode: random.pick(cutModes),
      for_ms: Math.round(logUniform(random, 0.1, 10) * electionTimeoutMs),
      times: random.pick([1, 1, 3, 10]),
    };
  }

  /**
   * A trigger on the same message that hits its other end. For example, the sender dies and the receiver is cut off.
   */
  function drawCounterpart(trigger: Trigger): Trigger {
    const { do: action, mode, delay_ms, for_ms } = drawTrigger();
    const target = trigger.target === "sender" ? "receiver" : "sender";
    return { ...trigger, target, do: action, mode, delay_ms, for_ms };
  }

  const triggers = Array.from({ length: random.integer(1, 3) }, drawTrigger);
  return triggers.flatMap((trigger) => (random.chance(0.4) ? [trigger, drawCounterpart(trigger)] : [trigger]));
}

/**
 * Draws two triggers for one run in five. They hit a node while it writes a snapshot or begins a new segment of its
 * log, which a fault at a random time rarely does. The first kills the node. The second kills it, fails its fsync or
 * fills its disk.
 */
export function drawFileTriggers(random: Random, timeLimitMs: number, electionTimeoutMs: number): readonly Trigger[] {
  if (!random.chance(0.2)) return [];

  const secondAction = random.pick(["kill", "fail-fsync", "fail-fsync", "disk-full"] as const);
  const actions = ["kill", secondAction] as const;
  return actions.map((action) => ({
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
