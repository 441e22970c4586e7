// Lays out a fixed schedule. For each group of replicas, the load is divided into *slots*. Each slot is filled by one
// *template*, which draws one fault or a few that belong together (`templates.ts`). After a slot comes time to confirm
// its faults, and a gap in which the group recovers and serves.
//
//   group 0   |-- slot --| confirm, gap |--- slot ---| confirm, gap |-- slot --|
//   group 1         |--- slot ---| confirm, gap |-- slot --| confirm, gap |-- slot --|
//
// So disturbances overlap only across groups. All choices come from the seed.
import type { GroupLayout } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import {
  confirmationMs,
  lastFaultBeforeEndMs,
  shortestFaultMs,
  shortestGapMs,
  type ScheduleLimits,
} from "../../check-schedule.js";
import type { Fault } from "../../faults/index.js";
import { withoutLeader } from "../../faults/leaderless.js";
import { tiersOf } from "../../faults/view.js";
import type { Slot, Template } from "./templates.js";

/** The load runs for this long before the first fault, so that leaders are known and every key has been written. */
const firstFaultAfterMs = 800;

/** The chance that a group with room for more than four slots gets one fewer, which leaves more time for the rest. */
const dropSlotChance = 0.3;

/** A group needs this many slots to get a `closing` template, which is one that may only fill its last slot. */
const minSlotsForClosing = 5;

type SlotTimes = Pick<Slot, "atMs" | "forMs">;

/** A slot with its group, before a template is chosen for it. */
type EmptySlot = Omit<Slot, "random" | "series"> & GroupLayout;

/** Whether elections are so slow that the load has room for only a few slots, too few for all essential templates. */
export const fitsFewElections = (limits: Pick<ScheduleLimits, "timeLimitMs" | "electionTimeoutMs">): boolean =>
  limits.electionTimeoutMs >= 1_000 && limits.timeLimitMs < 40 * limits.electionTimeoutMs;

/** Draws a schedule from the templates of `mix`. `checkSchedule` accepts it, and it is ordered by `at_ms`. */
export function drawTimetable(mix: readonly Template[], limits: ScheduleLimits, random: Random): readonly Fault[] {
  const slots = drawSlots(limits, random);
  const templates = chooseTemplates(mix, slots, random);

  const faults: Fault[] = [];
  for (const [index, slot] of slots.entries()) {
    const template = templates[index];
    if (template === undefined || !suitsGroupSize(template, slot)) continue;

    const drawn = template
      .draw({ ...slot, random: random.fork(`draw ${index}`), series: `series ${index}` })
      .filter(({ kind }) => kind !== "member-add" || slot.spares !== undefined);
    if (limits.system.electsLeaders !== false) {
      faults.push(...drawn);
      continue;
    }

    // The system has no leader, so a random node stands in for it. The tiers, which are the nodes that run the same
    // service, take turns at providing that node. Otherwise it would mostly come from the largest tier.
    const tiers = random.fork("tiers").shuffle(tiersOf(slot, limits.system.services));
    faults.push(...withoutLeader(drawn, slot, random.fork(`stand-in ${index}`), tiers[index % tiers.length]));
  }
  return faults.sort((one, other) => one.at_ms - other.at_ms);
}

/** Draws the slots of all groups, ordered by their starts. */
function drawSlots(limits: ScheduleLimits, random: Random): readonly EmptySlot[] {
  const slots = limits.groups.flatMap(({ group, members, spares }, groupIndex) =>
    drawSlotTimes(limits, groupIndex, random.fork(`places ${group}`)).map((times) => ({
      ...times,
      group,
      members,
      ...(spares === undefined ? {} : { spares }),
      kinds: limits.kinds,
      adminActions: limits.adminActions,
      clockTolerance: limits.system.clockTolerance,
      shortestMs: shortestFaultMs(limits),
    })),
  );
  return slots.sort((one, other) => one.atMs - other.atMs || one.group - other.group);
}

/**
 * Draws as many slots as fit into the load of one group. The time that is left over, the slack, goes at random to the
 * first start, to the lengths and to the gaps.
 */
function drawSlotTimes(limits: ScheduleLimits, groupIndex: number, random: Random): readonly SlotTimes[] {
  // A slot lasts at least two election timeouts, because a leader that is back earlier was never deposed.
  const minLengthMs = Math.max(shortestFaultMs(limits), 2 * limits.electionTimeoutMs);
  const gapMs = shortestGapMs(limits);
  const periodMs = minLengthMs + confirmationMs + gapMs;
  // The last slot needs no gap behind it.
  const roomMs = limits.timeLimitMs - firstFaultAfterMs - lastFaultBeforeEndMs + gapMs;
  const maxCount = Math.max(0, Math.floor(roomMs / periodMs));
  const count = maxCount > 4 && random.chance(dropSlotChance) ? maxCount - 1 : maxCount;
  let slackMs = roomMs - count * periodMs;

  // The groups begin one after the other, so that their faults do not all come at the same moments.
  const staggerMs = Math.max(0, Math.min(slackMs, periodMs)) / limits.groups.length;
  const offsetMs = random.integer(Math.floor(groupIndex * staggerMs), Math.floor((groupIndex + 1) * staggerMs));
  slackMs -= offsetMs;

  /** Takes at most a fair share of the slack, so that early slots leave some for later ones. */
  function takeSlackMs(slotsLeft: number): number {
    const takenMs = random.integer(0, Math.floor(slackMs / slotsLeft));
    slackMs -= takenMs;
    return takenMs;
  }

  const slots: SlotTimes[] = [];
  let atMs = firstFaultAfterMs + offsetMs;
  for (let slotsLeft = count; slotsLeft > 0; slotsLeft -= 1) {
    const forMs = minLengthMs + takeSlackMs(slotsLeft);
    slots.push({ atMs, forMs });
    atMs += forMs + confirmationMs + gapMs + takeSlackMs(slotsLeft);
  }
  return slots;
}

/**
 * Chooses a template for each slot. The last slot of a group is special, because no later election hides what its
 * fault has done. Two sorts of templates profit from that: the `late` one, which may also fill other slots, and the
 * `closing` ones, which may not. One group ends with the late template, and the other groups with closing templates. If
 * there is only one group, it ends with the late template half of the time.
 */
function chooseTemplates(
  mix: readonly Template[],
  slots: readonly EmptySlot[],
  random: Random,
): readonly (Template | undefined)[] {
  const closingTemplates = mix.filter((template) => template.closing === true);
  const ordinaryTemplates = mix.filter((template) => template.closing !== true);
  const finalSlots = closingTemplates.length === 0 ? [] : finalSlotIndices(slots);

  // The index of the slot that gets the late template. With a single final slot, the draw points past the end of the
  // list half of the time, and no slot gets it.
  const lateSlot = mix.some((template) => template.late === true)
    ? finalSlots[random.fork("late").integer(0, Math.max(1, finalSlots.length - 1))]
    : undefined;
  const closingSlotCount = lateSlot === undefined ? finalSlots.length : finalSlots.length - 1;
  /** The templates for all slots that get no closing template, in order. */
  const queue = moveLateToEnd(drawTemplates(ordinaryTemplates, slots.length - closingSlotCount, random.fork("cards")));
  const lateTemplate = lateSlot === undefined ? undefined : queue.pop();

  // The groups take turns, so that a schedule has as many different closing templates as possible.
  const firstClosing = random.fork("last").integer(0, Math.max(0, closingTemplates.length - 1));
  return slots.map(({ group }, index) => {
    if (index === lateSlot) return lateTemplate;
    if (finalSlots.includes(index)) return closingTemplates[(firstClosing + group) % closingTemplates.length];
    return queue.shift();
  });
}

/**
 * Draws `count` templates, in batches that are each shuffled. A batch has all essential templates and as many optional
 * ones. The optional ones are dealt like cards from a deck, so none comes twice before all have come once.
 */
function drawTemplates(mix: readonly Template[], count: number, random: Random): Template[] {
  const essential = mix.filter((template) => template.essential === true);
  const optional = mix.filter((template) => template.essential !== true);
  const fillers = optional.length > 0 ? optional : mix;

  const chosen: Template[] = [];
  let deck: Template[] = [];
  while (mix.length > 0 && chosen.length < count) {
    const batchSize = Math.min(count - chosen.length, Math.max(essential.length * 2, 1));
    const batch = random.shuffle(essential).slice(0, batchSize);
    while (batch.length < batchSize) {
      if (deck.length === 0) deck = random.shuffle(fillers);
      batch.push(...deck.splice(0, 1));
    }
    chosen.push(...random.shuffle(batch));
  }
  return chosen;
}

/** Moves the last of the `late` templates to the end of the list. */
function moveLateToEnd(templates: readonly Template[]): Template[] {
  const reordered = [...templates];
  const index = reordered.findLastIndex((template) => template.late === true);
  if (index >= 0) reordered.push(...reordered.splice(index, 1));
  return reordered;
}

/** The index of the last slot of each group that has enough slots for a closing template. */
function finalSlotIndices(slots: readonly EmptySlot[]): readonly number[] {
  const indicesByGroup = new Map<number, number[]>();
  for (const [index, { group }] of slots.entries())
    indicesByGroup.set(group, [...(indicesByGroup.get(group) ?? []), index]);

  return [...indicesByGroup.values()]
    .filter((indices) => indices.length >= minSlotsForClosing)
    .flatMap((indices) => indices.slice(-1));
}

/** Groups of one or two get only essential templates, and a fault of links needs a second node. */
function suitsGroupSize({ kind, essential }: Template, { members, kinds }: EmptySlot): boolean {
  if (members.length >= 3) return true;
  if (essential !== true) return false;
  return members.length === 2 || kinds.get(kind)?.layer !== "links";
}
