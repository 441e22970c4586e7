// Draws the membership changes of a seed, with partitions and triggers around them. A separate
// random stream keeps the rest of the seed unchanged.
import { createRandom } from "../../../common/index.js";
import { logUniform, timedUntil, type HuntInput } from "./random-faults.js";
import { cutModes } from "../../faults/partitions.js";
import type { BuiltInFault, Fault } from "../../faults/index.js";
import type { Trigger } from "../../triggers.js";

const changeChance = 0.5;

/** Whether the seed changes members, and how many spare nodes it wants then. */
export function drawSpares(seed: number): number | null {
  const random = createRandom(seed, "spares");
  return random.chance(changeChance) ? random.pick([0, 1, 1, 2]) : null;
}

/** Draws one to four moments for each 10 s. Each has one change or two, and often a partition. */
export function drawChanges(input: HuntInput, spares: number): readonly BuiltInFault[] {
  const { seed, groups, timeLimitMs, electionTimeoutMs } = input;
  const random = createRandom(seed, "members");
  const endMs = timeLimitMs - electionTimeoutMs;
  if (endMs < 2 * electionTimeoutMs) return [];
  const timed = (atMs: number) => {
    const at_ms = Math.round(Math.min(Math.max(0, atMs), endMs - 1));
    return timedUntil(endMs, at_ms, logUniform(random, 0.05, 10) * electionTimeoutMs);
  };
  const change = (group: number, atMs: number): BuiltInFault => {
    // Spares join the groups in turn.
    const kind = random.pickWeighted([
      ["member-add", group < spares ? 3 : 0],
      ["member-remove", 2],
      ["member-replace", 2],
    ] as const);
    const by = kind === "member-add" ? "spare" : random.pick(["leader", "follower", "minority"] as const);
    return { kind, target: { by, group }, ...timed(atMs) };
  };
  const partition = (group: number, atMs: number): BuiltInFault => ({
    kind: "partition",
    shape: random.pick(["isolate-leader", "isolate-leader", "isolate-one", "halves", "one-way-in", "one-way-out"]),
    mode: random.pick(cutModes),
    group,
    // With all nodes, the cut also reaches those that join or have left.
    scope: random.pick(["group", "all"]),
    ...timed(atMs),
  });
  const moments = random.integer(1, 4) * Math.ceil(timeLimitMs / 10_000);
  return Array.from({ length: moments }).flatMap(() => {
    const group = random.integer(0, groups - 1);
    const atMs = endMs * 0.9 * random.unit();
    const nearMs = (): number => atMs + random.pick([-1, 1]) * logUniform(random, 0.5, electionTimeoutMs);
    return [
      change(group, atMs),
      ...(random.chance(0.4) ? [change(group, random.chance(0.5) ? atMs : nearMs())] : []),
      ...(random.chance(0.5) ? [partition(group, nearMs())] : []),
    ];
  });
}

const maxTriggers = 8;

/** Draws triggers that wait for the first messages of a change. `names`: the kinds of those. */
export function drawChangeTriggers(
  { seed, electionTimeoutMs }: HuntInput,
  faults: readonly Fault[],
  names: readonly string[],
): readonly Trigger[] {
  const random = createRandom(seed, "member triggers");
  if (names.length === 0) return [];
  const targeted = faults.filter(({ kind }) => kind.startsWith("member-") && random.chance(0.4));
  return targeted.slice(0, maxTriggers).map(({ at_ms, for_ms }) => ({
    on: random.pick(names),
    what: random.pick(["sent", "received"] as const),
    target: random.pick(["sender", "receiver"] as const),
    from_ms: at_ms + random.pick([0, 0, for_ms]),
    skips: random.integer(0, 2),
    delay_ms: random.chance(0.5) ? 0 : Number(logUniform(random, 0.01, 20).toPrecision(3)),
    do: random.pick(["kill", "kill", "cut", "cut", "pause"] as const),
    mode: random.pick(cutModes),
    for_ms: Math.round(logUniform(random, 0.1, 5) * electionTimeoutMs),
    times: random.pick([1, 1, 2]),
  }));
}
