// The membership changes of a simulated hunt. A change is most fragile while only some nodes know of it. So changes
// come in bursts, with a second change or a partition close by. And triggers (nemesis/triggers.ts) hit the nodes that
// exchange its messages.
import { createRandom } from "../../../common/index.js";
import { cutModes, logUniform, type ListedFault, type Trigger } from "../../../nemesis/index.js";
import { timesEndingBy, type FaultTimes, type HuntInput, type HuntFault } from "./input.js";
import { drawTriggerDelayMs } from "./triggers.js";

/** The chance that a run changes members, if its system and its other faults allow that. */
const changeChance = 0.5;

/** Draws how many spare nodes, which can join a group, the run with this seed gets. Null if it changes no members. */
export function drawSpares(seed: number): number | null {
  const random = createRandom(seed, "spares");
  return random.chance(changeChance) ? random.pick([0, 1, 1, 2]) : null;
}

/** Draws one to four bursts for each 10 s of load. A burst has one change or two, and often a partition. */
export function drawMemberChanges(input: HuntInput, spareCount: number): readonly HuntFault[] {
  const { seed, groups, timeLimitMs, electionTimeoutMs } = input;
  const random = createRandom(seed, "members");
  const endMs = timeLimitMs - electionTimeoutMs;
  if (endMs < 2 * electionTimeoutMs) return [];

  function drawTimes(wantedAtMs: number): FaultTimes {
    const atMs = Math.round(Math.min(Math.max(0, wantedAtMs), endMs - 1));
    return timesEndingBy(endMs, atMs, logUniform(random, 0.05, 10) * electionTimeoutMs);
  }

  function drawChange(group: number, atMs: number): HuntFault {
    // The spares are dealt to the groups in turn, beginning with group 0. So the first `spareCount` groups have one.
    const hasSpare = group < spareCount;
    const kind = random.pickWeighted([
      ["member-add", hasSpare ? 3 : 0],
      ["member-remove", 2],
      ["member-replace", 2],
    ] as const);
    const by = kind === "member-add" ? "spare" : random.pick(["leader", "follower", "minority"] as const);
    return { kind, target: { by, group }, ...drawTimes(atMs) };
  }

  const drawPartition = (group: number, atMs: number): HuntFault => ({
    kind: "partition",
    shape: random.pick(["isolate-leader", "isolate-leader", "isolate-one", "halves", "one-way-in", "one-way-out"]),
    mode: random.pick(cutModes),
    group,
    // With the scope `all`, the cut also reaches the nodes that join or have left.
    scope: random.pick(["group", "all"]),
    ...drawTimes(atMs),
  });

  /** A time up to one election timeout before or after `atMs`, and mostly very close to it. */
  const drawTimeNear = (atMs: number): number =>
    atMs + random.pick([-1, 1]) * logUniform(random, 0.5, electionTimeoutMs);

  const burstCount = random.integer(1, 4) * Math.ceil(timeLimitMs / 10_000);
  const faults: HuntFault[] = [];
  for (let burst = 0; burst < burstCount; burst += 1) {
    const group = random.integer(0, groups - 1);
    const atMs = endMs * 0.9 * random.unit();
    faults.push(drawChange(group, atMs));

    if (random.chance(0.4)) {
      const isSimultaneous = random.chance(0.5);
      faults.push(drawChange(group, isSimultaneous ? atMs : drawTimeNear(atMs)));
    }
    if (random.chance(0.5)) faults.push(drawPartition(group, drawTimeNear(atMs)));
  }
  return faults;
}

const maxChangeTriggers = 8;

/**
 * Draws a trigger for some of the membership changes among `faults`. Each trigger waits for the first messages of its
 * change, or of the opposite change at the fault's end. `messageNames` are the kinds of messages with which the system
 * changes members.
 */
export function drawChangeTriggers(
  { seed, electionTimeoutMs }: HuntInput,
  faults: readonly ListedFault[],
  messageNames: readonly string[],
): readonly Trigger[] {
  const random = createRandom(seed, "member triggers");
  if (messageNames.length === 0) return [];

  const changes = faults.filter(({ kind }) => kind.startsWith("member-") && random.chance(0.4));
  return changes.slice(0, maxChangeTriggers).map((change) => ({
    on: random.pick(messageNames),
    what: random.pick(["sent", "received"] as const),
    target: random.pick(["sender", "receiver"] as const),
    from_ms: change.at_ms + random.pick([0, 0, change.for_ms]),
    skips: random.integer(0, 2),
    delay_ms: drawTriggerDelayMs(random, 0.5),
    do: random.pick(["kill", "kill", "cut", "cut", "pause"] as const),
    mode: random.pick(cutModes),
    for_ms: Math.round(logUniform(random, 0.1, 5) * electionTimeoutMs),
    times: random.pick([1, 1, 2]),
  }));
}
