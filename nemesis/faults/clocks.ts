// Faults of a node's clocks. A node has two: the time of day (the wall clock), and the monotonic clock of its timers.
//
// - `clock-jump`, `clock-drift` and `clock-strobe` move the time of day, as an operator or a faulty time server may.
//   They find systems that order writes or let leases expire by that clock.
// - `clock-rate` lets the monotonic clock run fast or slow. It finds leases that leave too little margin for that.
//
// A system may state how much of this it tolerates (`ClockTolerance`). Faults that Minos draws stay within that
// tolerance, and the evidence of each fault says whether it was within it. A fault is confirmed by the times that the
// node itself reads: they show how far its clocks were ahead of those of the machine on which it runs.
import {
  partOf,
  type ClockReading,
  type ClockTolerance,
  type ClockTrouble,
  type NodeName,
} from "../../cluster/index.js";
import type { Action } from "./actions.js";
import { planOnNodes } from "./planning.js";
import {
  confirmNodes,
  noted,
  seenAtNode,
  stayConfirmed,
  type Confirmation,
  type ObservedNode,
} from "./confirmation.js";
import type { Sample } from "./observe.js";
import { defineKind } from "./definition.js";
import { signedInteger, number, whole } from "./fields.js";
import type { ExtraEvidence } from "../../history/index.js";

/** The largest offset: ten years, which is longer than any certificate or lease that is worth testing. */
const longestOffsetMs = 315_360_000_000;
/** The smallest offset of the time of day that can be confirmed. */
const minOffsetMs = 100;
/** The smallest difference between a clock's rate and 1 that can be confirmed. */
const minDrift = 1e-4;

/**
 * The kinds of clock fault that can be drawn within what a system tolerates. `clock-drift` is among them only if the
 * system tolerates any offset, because the offset of a drifting clock grows without limit.
 */
export function toleratedKinds({ offsetMs = 0, drift = 0 }: ClockTolerance = {}): readonly string[] {
  const kinds: string[] = [];
  if (offsetMs >= minOffsetMs) kinds.push("clock-jump", "clock-strobe");
  if (offsetMs === Infinity) kinds.push("clock-drift");
  if (drift >= minDrift) kinds.push("clock-rate");
  return kinds;
}

/**
 * Limits an offset to what the system tolerates. If it tolerates none, the offset stays as it is, because the fault is
 * then drawn only for a user who has asked for it by name.
 */
export const offsetWithin = (wantedMs: number, { offsetMs = 0 }: ClockTolerance = {}): number =>
  Math.floor(offsetMs >= minOffsetMs ? Math.min(wantedMs, offsetMs) : wantedMs);

/**
 * The slowest (`sign` -1) or the fastest (`sign` 1) rate that the system tolerates. The extreme is taken because a
 * milder rate would expose fewer bugs. If the system tolerates no drift, the rate is a half or double.
 */
export const rateWithin = (sign: number, { drift = 0 }: ClockTolerance = {}): number =>
  drift >= minDrift ? Math.round((1 + sign * drift) * 1e6) / 1e6 : 2 ** sign;

/**
 * Whether the system must stay correct under this fault. Unless it states limits, it must tolerate any time of day,
 * because administrators may set that clock, but it need not tolerate any wrong rate.
 */
function isTolerated(trouble: ClockTrouble, { offsetMs = Infinity, drift = 0 }: ClockTolerance = {}): boolean {
  // `rateWithin` rounds rates to millionths, so a rate may exceed the limit by one millionth.
  if (trouble.how === "rate") return Math.abs(trouble.rate - 1) <= drift + 1e-6;
  if (trouble.how === "drift") return offsetMs === Infinity;
  return Math.abs(trouble.offsetMs) <= offsetMs;
}

/** The size of a jump on a logarithmic scale, from half a second at 0 percent to a day at 100. */
function jumpMsAt(percent: number): number {
  const shortestMs = 500;
  const dayMs = 86_400_000;
  return Math.round(shortestMs * (dayMs / shortestMs) ** (percent / 100));
}

const sharedByClockFaults = {
  layer: "clocks",
  needs: ["clock"],
  needsOfSystem:
    "to [state how wrong its clocks may be](faults.md#faults-of-clocks) if hunts and the preset `varied` are to use this fault",
  confirmedOff: "the node is ready, and its time of day is right to within 20 ms",
  tests: ["clock-skew"],
  worksWithoutLoad: true,
} as const;

export const clockFaults = [
  defineKind("clock-jump", {
    fields: { offset_ms: signedInteger(minOffsetMs, longestOffsetMs) },
    ...sharedByClockFaults,
    description:
      "Moves the target's time of day by `offset_ms`, and moves it back when the fault ends. Its monotonic clock stays right.",
    confirmedOn: "the node has read a time of day that was wrong by the offset, to within 20 ms",
    plan: planOnNodes((nodes, { offset_ms }) => setClock(nodes, { how: "jump", offsetMs: offset_ms })),
    draw: ({ target, random, between, clockTolerance }) => ({
      target: target(),
      offset_ms: random.pick([-1, 1]) * offsetWithin(jumpMsAt(between(0, 100)), clockTolerance),
    }),
  }),
  defineKind("clock-drift", {
    fields: { ms_per_s: signedInteger(20, 900) },
    ...sharedByClockFaults,
    description:
      "Lets the target's time of day gain or lose `ms_per_s` milliseconds a second, in steps 50 ms apart. Its monotonic clock stays right.",
    confirmedOn:
      "the times that the node has read have drifted at this rate for at least 500 ms, to within a quarter of the drift plus 5 ms",
    plan: planOnNodes((nodes, { ms_per_s }) => setClock(nodes, { how: "drift", msPerS: ms_per_s })),
    draw: ({ target, random, between }) => ({
      target: target(),
      ms_per_s: random.pick([-1, 1]) * between(100, 500),
    }),
  }),
  defineKind("clock-strobe", {
    fields: { offset_ms: signedInteger(minOffsetMs, longestOffsetMs), period_ms: whole(100) },
    ...sharedByClockFaults,
    description: "Moves the target's time of day forward and back, once every period. Its monotonic clock stays right.",
    confirmedOn:
      "the node has read a time of day that was ahead by the offset, then a right one, and then one that was ahead again, each to within 20 ms",
    plan: planOnNodes((nodes, { offset_ms, period_ms }) =>
      setClock(nodes, { how: "strobe", offsetMs: offset_ms, periodMs: period_ms }),
    ),
    draw: ({ target, random, between, clockTolerance }) => ({
      target: target(),
      offset_ms: random.pick([-1, 1]) * offsetWithin(between(500, 10_000), clockTolerance),
      period_ms: random.integer(200, 300),
    }),
  }),
  defineKind("clock-rate", {
    fields: { rate: number(0.1, 10) },
    ...sharedByClockFaults,
    needs: ["clock", "clock-rate"],
    description:
      "Lets the target's monotonic clock and all its timers run at `rate` times their speed. That clock never goes back, so it keeps what it has gained or lost. The time of day stays right.",
    confirmedOn: "the node's readings show that its monotonic clock has run at this rate for at least 200 ms",
    confirmedOff: "the node is ready, and its monotonic clock runs as fast as the machine's",
    problems: ({ rate }) =>
      Math.abs(rate - 1) < minDrift - 1e-9 ? ["a rate of 1 is no fault: give one such as 0.9 or 1.1"] : [],
    plan: planOnNodes((nodes, { rate }) => setClock(nodes, { how: "rate", rate })),
    draw: ({ target, random, clockTolerance }) => ({
      target: target(),
      rate: rateWithin(random.pick([-1, 1]), clockTolerance),
    }),
  }),
] as const;

/** Judges the readings of one node's clocks, one after the other. It may remember earlier ones. */
type ClockCheck = (reading: ClockReading) => { readonly confirmed: boolean; readonly evidence: ExtraEvidence };

/** The action that gives the nodes' clocks this fault, and sets them right at its end. */
function setClock(nodes: readonly NodeName[], trouble: ClockTrouble): Action {
  /** Whether the fault is within the system's tolerance. `begin` finds that out, and the evidence tells it. */
  let tolerated = false;

  /**
   * Confirms when each node's readings pass a check that `createCheck` makes for that node. `isEnd` says that the end
   * of the fault is to be confirmed, for which the node must also be ready.
   */
  function confirmClocks(createCheck: () => ClockCheck, isEnd: boolean): Confirmation {
    const checks = new Map(nodes.map((node) => [node, createCheck()]));
    const observeNode = (node: NodeName, { clocks, ready }: Sample): ObservedNode => {
      const reading = clocks?.get(node);
      if (reading === undefined) return seenAtNode(false, noted("the node's clock cannot be seen"));
      if (!reading.isOwn && !isEnd) return seenAtNode(false, noted("no process of the node has read a clock"));

      const { confirmed = false, evidence = {} } = checks.get(node)?.(reading) ?? {};
      if (!isEnd) return seenAtNode(confirmed, { clock_is_tolerated: tolerated, extra: evidence });

      const isReady = ready.get(node) ?? false;
      return seenAtNode(confirmed && isReady, { extra: { ...evidence, ready: isReady } });
    };
    return confirmNodes(nodes, { clocks: nodes, ready: isEnd ? nodes : [] }, stayConfirmed(observeNode));
  }

  return {
    begin(cluster) {
      const clocks = partOf(cluster, "clocks");
      tolerated = isTolerated(trouble, clocks.tolerance);
      return Promise.all(nodes.map((node) => clocks.set(node, trouble)));
    },
    end: (cluster) => Promise.all(nodes.map((node) => partOf(cluster, "clocks").set(node, null))),
    confirmOn: () => confirmClocks(() => checkTrouble(trouble), false),
    confirmOff: () => confirmClocks(() => (trouble.how === "rate" ? checkRate(1) : checkTimeIsRight()), true),
  };
}

/** How far a reading of the time of day may be from what is expected. */
const toleranceMs = 20;
/** How far the measured gain of a clock may be from the expected gain, as a share of the expected gain. */
const gainTolerance = 0.25;

const isNear = (valueMs: number, wantedMs: number): boolean => Math.abs(valueMs - wantedMs) <= toleranceMs;
const roundToTenths = (ms: number): number => Math.round(ms * 10) / 10;

/** The check that a clock has this fault. */
function checkTrouble(trouble: ClockTrouble): ClockCheck {
  if (trouble.how === "rate") return checkRate(trouble.rate);
  // A drift moves the time of day in small jumps and not smoothly, so it needs a longer measurement and a wider margin
  // than a rate.
  if (trouble.how === "drift") return checkGain("wallAheadMs", trouble.msPerS, { minMs: 500, marginMs: 5 });
  if (trouble.how === "strobe") return checkStrobe(trouble.offsetMs);

  return ({ wallAheadMs }) => ({
    confirmed: isNear(wallAheadMs, trouble.offsetMs),
    evidence: { moved_ms: roundToTenths(wallAheadMs), wanted_ms: trouble.offsetMs },
  });
}

/** Checks that the monotonic clock runs at `rate` times the speed of the machine's. */
const checkRate = (rate: number): ClockCheck =>
  checkGain("monotonicAheadMs", (rate - 1) * 1000, { minMs: 200, marginMs: 0.003 });

/** How `checkGain` measures the time that a clock gains on the clock of the machine. */
interface Measurement {
  /** The gain is measured for at least this long. */
  readonly minMs: number;
  /** The error that is allowed in addition to `gainTolerance`. A gain that is smaller than this proves nothing. */
  readonly marginMs: number;
}

/** Checks that a clock gains `msPerS` milliseconds on the machine's in each second. */
function checkGain(
  clock: "wallAheadMs" | "monotonicAheadMs",
  msPerS: number,
  { minMs, marginMs }: Measurement,
): ClockCheck {
  let first: ClockReading | undefined;

  return (reading) => {
    // A power cut of the node makes the machine's clock begin at zero again.
    if (first === undefined || reading.machineMs < first.machineMs) first = reading;
    const overMs = reading.machineMs - first.machineMs;
    const gainedMs = reading[clock] - first[clock];
    const wantedMs = (msPerS * overMs) / 1000;

    const isLongEnough = overMs >= minMs;
    const isAsWanted = Math.abs(gainedMs - wantedMs) <= gainTolerance * Math.abs(wantedMs) + marginMs;
    const isBeyondMargin = msPerS === 0 || Math.abs(gainedMs) > marginMs;
    // A wrong gain may only mean that the first reading was from before the change, or that a step of a drift came
    // late. So the measurement starts again from this reading.
    if (isLongEnough && !isAsWanted) first = reading;

    const evidence = {
      gained_ms: roundToTenths(gainedMs),
      over_ms: roundToTenths(overMs),
      wanted_ms_per_s: roundToTenths(msPerS),
    };
    return { confirmed: isLongEnough && isAsWanted && isBeyondMargin, evidence };
  };
}

/** Checks that the time of day was ahead by the offset, then right, and then ahead again. */
function checkStrobe(offsetMs: number): ClockCheck {
  /** The states that the clock was seen in, in order. A state is added only if it differs from the last one. */
  const turns: ("ahead" | "right")[] = [];
  const noteState = (state: "ahead" | "right"): void => {
    if (turns.at(-1) !== state) turns.push(state);
  };

  return ({ wallAheadMs }) => {
    if (isNear(wallAheadMs, offsetMs)) noteState("ahead");
    else if (isNear(wallAheadMs, 0)) noteState("right");

    const firstAhead = turns.indexOf("ahead");
    // From the first "ahead" on, three entries are needed: ahead, right, ahead.
    const confirmed = firstAhead >= 0 && turns.length >= firstAhead + 3;
    return { confirmed, evidence: { turns: [...turns], moved_ms: roundToTenths(wallAheadMs) } };
  };
}

/** Checks that the time of day is right in three readings in a row. */
function checkTimeIsRight(): ClockCheck {
  let rightInARow = 0;
  return ({ wallAheadMs }) => {
    rightInARow = isNear(wallAheadMs, 0) ? rightInARow + 1 : 0;
    return { confirmed: rightInARow >= 3, evidence: { moved_ms: roundToTenths(wallAheadMs) } };
  };
}
