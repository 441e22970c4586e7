// Draws fault templates into the slots of a fixed schedule. All choices come from one random stream, so the seed
// determines the schedule.
import type { Random } from "../../../common/index.js";
import type { Template, Slot } from "./templates.js";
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

/** Draws `count` templates. Each batch has the essential templates and some others, shuffled. */
function drawTemplates(mix: readonly Template[], count: number, random: Random): Template[] {
  const chosen: Template[] = [];
  const essential = mix.filter((template) => template.essential === true);
  let others: readonly Template[] = [];
  while (mix.length > 0 && chosen.length < count) {
    const size = Math.min(count - chosen.length, Math.max(essential.length * 2, 1));
    const batch = random.shuffle(essential).slice(0, size);
    while (batch.length < size) {
      if (others.length === 0) others = random.shuffle(mix.filter((template) => template.essential !== true));
      if (others.length === 0) others = random.shuffle(mix);
      const [template, ...rest] = others;
      if (template !== undefined) batch.push(template);
      others = rest;
    }
    chosen.push(...random.shuffle(batch));
  }
  return chosen;
}

/** Load before the first fault, so that leaders are known and every key has been written. */
const firstFaultAfterMs = 800;

/** Chance that a lane of more than four faults drops one, which gives the others more time. */
const sparseLane = 0.3;

/** A group needs this many faults to get a closing template. */
const minForClosing = 5;

type SlotTimes = Pick<Slot, "atMs" | "forMs">;

/**
 * Draws as many slots as fit into one lane. The time that is left goes at random to its start, the lengths
 * and the gaps. Lanes are staggered, so that groups are not disturbed in step.
 */
function drawSlots(input: ScheduleLimits, lane: number, lanes: number, random: Random): readonly SlotTimes[] {
  // A leader that is back before another one leads was never deposed.
  const faultMs = Math.max(shortestFaultMs(input), 2 * input.electionTimeoutMs);
  const gapMs = shortestGapMs(input);
  const slotMs = faultMs + confirmationMs + gapMs;
  // The last slot needs no gap behind it.
  const roomMs = input.timeLimitMs - firstFaultAfterMs - lastFaultBeforeEndMs + gapMs;
  const fitting = Math.max(0, Math.floor(roomMs / slotMs));
  const count = fitting > 4 && random.chance(sparseLane) ? fitting - 1 : fitting;
  let slackMs = roomMs - count * slotMs;
  const staggerMs = Math.max(0, Math.min(slackMs, slotMs)) / lanes;
  const offsetMs = random.integer(Math.floor(lane * staggerMs), Math.floor((lane + 1) * staggerMs));
  slackMs -= offsetMs;
  let atMs = firstFaultAfterMs + offsetMs;
  const slots: SlotTimes[] = [];
  for (let slot = 0; slot < count; slot += 1) {
    // Take at most a fair share, so that early slots leave time for later ones.
    const take = (): number => {
      const shareMs = Math.floor(slackMs / (count - slot));
      const takenMs = random.integer(0, shareMs);
      slackMs -= takenMs;
      return takenMs;
    };
    const forMs = faultMs + take();
    slots.push({ atMs, forMs });
    atMs += forMs + confirmationMs + gapMs + take();
  }
  return slots;
}

/** Whether elections are so slow that a group gets only some of the essential templates. */
export const fitsFewElections = (limits: Pick<ScheduleLimits, "timeLimitMs" | "electionTimeoutMs">): boolean =>
  limits.electionTimeoutMs >= 1_000 && limits.timeLimitMs < 40 * limits.electionTimeoutMs;

/**
 * Draws a schedule that `checkSchedule` accepts, ordered by `at_ms`. Each group is a lane:
 * disturbances overlap only across groups.
 */
export function drawTimetable(mix: readonly Template[], input: ScheduleLimits, random: Random): readonly Fault[] {
  const { groups: lanes, kinds } = input;
  const slots = lanes
    .flatMap(({ group, members, spares }, lane) =>
      drawSlots(input, lane, lanes.length, random.fork(`places ${group}`)).map((slot) => ({
        ...slot,
        group,
        members,
        spares,
        kinds,
        adminActions: input.adminActions,
        clockTolerance: input.system.clockTolerance,
        shortestMs: shortestFaultMs(input),
      })),
    )
    .sort((one, other) => one.atMs - other.atMs || one.group - other.group);
  const faults = templatesOf(mix, slots, random).flatMap((template, index) => {
    const slot = slots[index];
    if (template === undefined || slot === undefined || !fits(template, slot)) return [];
    const drawn = template.draw({ ...slot, random: random.fork(`draw ${index}`), series: `series ${index}` });
    const able = drawn.filter(({ kind }) => kind !== "member-add" || slot.spares !== undefined);
    if (input.system.electsLeaders !== false) return able;
    // The tiers take turns, because random nodes would mostly be of the largest.
    const tiers = random.fork("tiers").shuffle(tiersOf(slot, input.system.services));
    return withoutLeader(able, slot, random.fork(`stand-in ${index}`), tiers[index % tiers.length]);
  });
  return faults.sort((one, other) => one.at_ms - other.at_ms);
}

/**
 * Chooses a template for each slot. One group ends with the late template, the others with closing templates.
 * A single group ends with the late template half of the time.
 */
function templatesOf(
  mix: readonly Template[],
  slots: readonly { readonly group: number }[],
  random: Random,
): readonly (Template | undefined)[] {
  const closing = mix.filter((template) => template.closing === true);
  const last = closing.length === 0 ? [] : lastSlots(slots);
  const lateAt = mix.some((template) => template.late === true)
    ? last[random.fork("late").integer(0, Math.max(1, last.length - 1))]
    : undefined;
  const drawn = drawTemplates(
    mix.filter((template) => template.closing !== true),
    slots.length - last.length + (lateAt === undefined ? 0 : 1),
    random.fork("cards"),
  );
  const chosen = lateLast(drawn);
  const late = lateAt === undefined ? undefined : chosen.pop();
  // Groups take turns, so that a schedule has as many different closing templates as possible.
  const turn = random.fork("last").integer(0, Math.max(0, closing.length - 1));
  return slots.map(({ group }, index) => {
    if (index === lateAt) return late;
    return last.includes(index) ? closing[(turn + group) % closing.length] : chosen.shift();
  });
}

/** Moves the last late template to the end. */
function lateLast(drawn: readonly Template[]): Template[] {
  const at = drawn.findLastIndex((template) => template.late === true);
  return at < 0 ? [...drawn] : [...drawn.slice(0, at), ...drawn.slice(at + 1), ...drawn.slice(at, at + 1)];
}

/** The index of the last slot of each group that has enough slots. */
function lastSlots(slots: readonly { readonly group: number }[]): readonly number[] {
  const byGroup = new Map<number, number[]>();
  for (const [index, { group }] of slots.entries()) byGroup.set(group, [...(byGroup.get(group) ?? []), index]);
  return [...byGroup.values()].flatMap((own) => (own.length < minForClosing ? [] : own.slice(-1)));
}

/** Groups of one or two get only essential templates, and link faults need a second node. */
function fits({ kind, essential }: Template, { members, kinds }: Pick<Slot, "members" | "kinds">): boolean {
  return members.length >= 3 || (essential === true && (members.length === 2 || kinds.get(kind)?.layer !== "links"));
}
