// Deals cards into a schedule. All choices come from one random stream, so the seed determines the schedule.
import type { Random } from "../../../history/index.js";
import type { Card, Place } from "./templates.js";
import {
  confirmationMs,
  lastFaultBeforeEndMs,
  shortestFaultMs,
  shortestGapMs,
  type ScheduleLimits,
} from "../../check-schedule.js";
import type { Fault } from "../../faults/index.js";
import { withoutLeader } from "../../faults/leaderless.js";

/** Deals `count` cards. Each hand has the essential cards and some others, shuffled. */
function deal(deck: readonly Card[], count: number, random: Random): Card[] {
  const played: Card[] = [];
  const essential = deck.filter((card) => card.essential === true);
  let others: readonly Card[] = [];
  while (deck.length > 0 && played.length < count) {
    const size = Math.min(count - played.length, Math.max(essential.length * 2, 1));
    const hand = random.shuffle(essential).slice(0, size);
    while (hand.length < size) {
      if (others.length === 0) others = random.shuffle(deck.filter((card) => card.essential !== true));
      if (others.length === 0) others = random.shuffle(deck);
      const [card, ...rest] = others;
      if (card !== undefined) hand.push(card);
      others = rest;
    }
    played.push(...random.shuffle(hand));
  }
  return played;
}

/** Load before the first fault, so that leaders are known and every key has been written. */
const firstFaultAfterMs = 800;

/** Chance that a lane of more than four faults drops one, which gives the others more time. */
const sparseLane = 0.3;

/** A group needs this many faults to get a closing card. */
const leastForClosing = 5;

interface Slot {
  readonly atMs: number;
  readonly forMs: number;
}

/**
 * Draws as many places as fit into one lane. Spare time goes at random to its start, the lengths
 * and the gaps. Lanes are staggered, so that groups are not disturbed in step.
 */
function drawPlaces(input: ScheduleLimits, lane: number, lanes: number, random: Random): readonly Slot[] {
  // A leader that is back before another one leads was never deposed.
  const faultMs = Math.max(shortestFaultMs(input), 2 * input.electionTimeoutMs);
  const gapMs = shortestGapMs(input);
  const slotMs = faultMs + confirmationMs + gapMs;
  // The last slot needs no gap behind it.
  const roomMs = input.timeLimitMs - firstFaultAfterMs - lastFaultBeforeEndMs + gapMs;
  const fitting = Math.max(0, Math.floor(roomMs / slotMs));
  const count = fitting > 4 && random.chance(sparseLane) ? fitting - 1 : fitting;
  let spareMs = roomMs - count * slotMs;
  const staggerMs = Math.max(0, Math.min(spareMs, slotMs)) / lanes;
  const offsetMs = random.integer(Math.floor(lane * staggerMs), Math.floor((lane + 1) * staggerMs));
  spareMs -= offsetMs;
  let atMs = firstFaultAfterMs + offsetMs;
  const places: Slot[] = [];
  for (let place = 0; place < count; place += 1) {
    // Take at most a fair share, so that early places leave time for later ones.
    const take = (): number => {
      const shareMs = Math.floor(spareMs / (count - place));
      const takenMs = random.integer(0, shareMs);
      spareMs -= takenMs;
      return takenMs;
    };
    const forMs = faultMs + take();
    places.push({ atMs, forMs });
    atMs += forMs + confirmationMs + gapMs + take();
  }
  return places;
}

/** Whether elections are so slow that a group gets only some of the essential cards. */
export const fitsFewElections = (limits: Pick<ScheduleLimits, "timeLimitMs" | "electionTimeoutMs">): boolean =>
  limits.electionTimeoutMs >= 1_000 && limits.timeLimitMs < 40 * limits.electionTimeoutMs;

/**
 * Draws a schedule that `checkSchedule` accepts, ordered by `at_ms`. Each group is a lane:
 * disturbances overlap only across groups.
 */
export function dealSchedule(deck: readonly Card[], input: ScheduleLimits, random: Random): readonly Fault[] {
  const { groups: lanes, kinds } = input;
  const places = lanes
    .flatMap(({ group, members, spares }, lane) =>
      drawPlaces(input, lane, lanes.length, random.fork(`places ${group}`)).map((place) => ({
        ...place,
        group,
        members,
        spares,
        kinds,
        operations: input.operations,
        shortestMs: shortestFaultMs(input),
      })),
    )
    .sort((one, other) => one.atMs - other.atMs || one.group - other.group);
  const faults = cardsOf(deck, places, random).flatMap((card, index) => {
    const place = places[index];
    if (card === undefined || place === undefined || !fits(card, place)) return [];
    const drawn = card.play({ ...place, random: random.fork(`draw ${index}`), series: `series ${index}` });
    const able = drawn.filter(({ kind }) => kind !== "member-add" || place.spares !== undefined);
    return input.system.electsLeaders === false ? withoutLeader(able, place, random.fork(`stand-in ${index}`)) : able;
  });
  return faults.sort((one, other) => one.at_ms - other.at_ms);
}

/**
 * Chooses a card for each place. One group ends with the late card, the others with closing cards.
 * A single group ends with the late card half of the time.
 */
function cardsOf(
  deck: readonly Card[],
  places: readonly { readonly group: number }[],
  random: Random,
): readonly (Card | undefined)[] {
  const closing = deck.filter((card) => card.closing === true);
  const last = closing.length === 0 ? [] : lastPlaces(places);
  const lateAt = deck.some((card) => card.late === true)
    ? last[random.fork("late").integer(0, Math.max(1, last.length - 1))]
    : undefined;
  const dealt = deal(
    deck.filter((card) => card.closing !== true),
    places.length - last.length + (lateAt === undefined ? 0 : 1),
    random.fork("cards"),
  );
  const played = lateLast(dealt);
  const late = lateAt === undefined ? undefined : played.pop();
  // Groups take turns, so that a schedule has as many different closing cards as possible.
  const turn = random.fork("last").integer(0, Math.max(0, closing.length - 1));
  return places.map(({ group }, index) => {
    if (index === lateAt) return late;
    return last.includes(index) ? closing[(turn + group) % closing.length] : played.shift();
  });
}

/** Moves the last late card to the end. */
function lateLast(dealt: readonly Card[]): Card[] {
  const at = dealt.findLastIndex((card) => card.late === true);
  return at < 0 ? [...dealt] : [...dealt.slice(0, at), ...dealt.slice(at + 1), ...dealt.slice(at, at + 1)];
}

/** The index of the last place of each group that has enough places. */
function lastPlaces(places: readonly { readonly group: number }[]): readonly number[] {
  const byGroup = new Map<number, number[]>();
  for (const [index, { group }] of places.entries()) byGroup.set(group, [...(byGroup.get(group) ?? []), index]);
  return [...byGroup.values()].flatMap((own) => (own.length < leastForClosing ? [] : own.slice(-1)));
}

/** Groups of one or two get only essential cards, and link faults need a second node. */
function fits({ kind, essential }: Card, { members, kinds }: Pick<Place, "members" | "kinds">): boolean {
  return members.length >= 3 || (essential === true && (members.length === 2 || kinds.get(kind)?.layer !== "links"));
}
