// Faults of clocks. The node's own readings confirm them: how far its clocks were ahead of the machine's.
import {
  partOf,
  type ClockReading,
  type ClockTolerance,
  type ClockTrouble,
  type NodeName,
} from "../../cluster/index.js";
import type { Action } from "./actions.js";
import { planOnNodes } from "./planning.js";
import { confirmNodes, noted, seenAtNode, stayConfirmed } from "./confirmation.js";
import { defineKind } from "./definition.js";
import { signedInteger, number, whole } from "./fields.js";
import type { ExtraEvidence } from "../../history/index.js";

/** Ten years, which exceeds any certificate, lease or file time worth testing. */
const longestOffsetMs = 315_360_000_000;
/** A smaller offset or drift cannot be confirmed. */
const minOffsetMs = 100;
const minDrift = 1e-4;

/** The kinds of which some fault stays within what a system tolerates. A drift has no bound on its offset. */
export const toleratedKinds = ({ offsetMs = 0, drift = 0 }: ClockTolerance = {}): readonly string[] => [
  ...(offsetMs >= minOffsetMs ? ["clock-jump", "clock-strobe"] : []),
  ...(offsetMs === Infinity ? ["clock-drift"] : []),
  ...(drift >= minDrift ? ["clock-rate"] : []),
];

/** The offset, or the largest one that is tolerated. Where none is, whoever names the kind gets what is drawn. */
export const offsetWithin = (wantedMs: number, { offsetMs = 0 }: ClockTolerance = {}): number =>
  Math.floor(offsetMs >= minOffsetMs ? Math.min(wantedMs, offsetMs) : wantedMs);

/** The slowest (-1) or the fastest (1) rate that is tolerated. A milder one would only show fewer mistakes. */
export const rateWithin = (sign: number, { drift = 0 }: ClockTolerance = {}): number =>
  drift >= minDrift ? Math.round((1 + sign * drift) * 1e6) / 1e6 : 2 ** sign;

/** Unless it states a limit, a system must tolerate any time of day, because administrators set it. It need not tolerate drift. */
function isTolerated(trouble: ClockTrouble, { offsetMs = Infinity, drift = 0 }: ClockTolerance = {}): boolean {
  if (trouble.how === "rate") return Math.abs(trouble.rate - 1) <= drift + 1e-6;
  return (trouble.how === "drift" ? Infinity : Math.abs(trouble.offsetMs)) <= offsetMs;
}

const common = {
  layer: "clocks",
  needs: ["clock"],
  needsOfSystem: "nothing, but `varied` and hunts draw it only within `clockTolerance`",
  confirmedOff: "the node is ready, and its time of day is right to within 20 ms",
  tests: ["clock-skew"],
} as const;

export const clockFaults = [
  defineKind("clock-jump", {
    fields: { offset_ms: signedInteger(minOffsetMs, longestOffsetMs) },
    ...common,
    description: "Moves the target's time of day by `offset_ms`, and back afterwards. Its monotonic clock stays right.",
    confirmedOn: "in a reading of the node, its time of day was ahead by the offset, to within 20 ms",
    plan: planOnNodes((nodes, { offset_ms }) => setClock(nodes, { how: "jump", offsetMs: offset_ms })),
    draw: ({ target, random, between, clockTolerance }) => ({
      target: target(),
      // From half a second to a day.
      offset_ms:
        random.pick([-1, 1]) * offsetWithin(Math.round(500 * 172_800 ** (between(0, 100) / 100)), clockTolerance),
    }),
  }),
  defineKind("clock-drift", {
    fields: { ms_per_s: signedInteger(20, 900) },
    ...common,
    description:
      "Lets the target's time of day gain or lose `ms_per_s` milliseconds a second, in steps 50 ms apart. Its monotonic clock stays right.",
    confirmedOn:
      "in the node's readings, its time of day moved at this rate for at least 500 ms, to within a quarter and 5 ms",
    plan: planOnNodes((nodes, { ms_per_s }) => setClock(nodes, { how: "drift", msPerS: ms_per_s })),
    draw: ({ target, random, between }) => ({
      target: target(),
      ms_per_s: random.pick([-1, 1]) * between(100, 500),
    }),
  }),
  defineKind("clock-strobe", {
    fields: { offset_ms: signedInteger(minOffsetMs, longestOffsetMs), period_ms: whole(100) },
    ...common,
    description: "Moves the target's time of day forward and back, once every period. Its monotonic clock stays right.",
    confirmedOn:
      "in the node's readings, its time of day was ahead by the offset, then right, then ahead again, to within 20 ms",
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
    ...common,
    needs: ["clock", "clock-rate"],
    description:
      "Lets the target's monotonic clock and all its timers run at `rate` times their speed. That clock never goes back, so it keeps what it has gained or lost. The time of day stays right.",
    confirmedOn: "in the node's readings, its monotonic clock ran at this rate for at least 200 ms",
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

type See = (reading: ClockReading) => { readonly confirmed: boolean; readonly evidence: ExtraEvidence };

function setClock(nodes: readonly NodeName[], trouble: ClockTrouble): Action {
  let tolerated = false;
  /** Each node gets a `See` of its own, because that may remember readings. */
  const confirm = (makeSee: () => See, isEnd: boolean) => {
    const seeOf = new Map(nodes.map((node) => [node, makeSee()]));
    return confirmNodes(
      nodes,
      { clocks: nodes, ready: isEnd ? nodes : [] },
      stayConfirmed((node: NodeName, { clocks, ready }) => {
        const reading = clocks?.get(node);
        if (reading === undefined) return seenAtNode(false, noted("the node's clock cannot be seen"));
        if (!reading.isOwn && !isEnd) return seenAtNode(false, noted("no process of the node has read a clock"));
        const { confirmed = false, evidence = {} } = seeOf.get(node)?.(reading) ?? {};
        const isReady = ready.get(node) ?? false;
        if (isEnd) return seenAtNode(confirmed && isReady, { extra: { ...evidence, ready: isReady } });
        return seenAtNode(confirmed, { clock_is_tolerated: tolerated, extra: evidence });
      }),
    );
  };
  return {
    begin(cluster) {
      const clocks = partOf(cluster, "clocks");
      tolerated = isTolerated(trouble, clocks.tolerance);
      return Promise.all(nodes.map((node) => clocks.set(node, trouble)));
    },
    end: (cluster) => Promise.all(nodes.map((node) => partOf(cluster, "clocks").set(node, null))),
    confirmOn: () => confirm(() => seeTrouble(trouble), false),
    confirmOff: () => confirm(() => (trouble.how === "rate" ? seeRate(1) : seeRight()), true),
  };
}

const toleranceMs = 20;
const near = (value: number, wanted: number): boolean => Math.abs(value - wanted) <= toleranceMs;
const round = (ms: number): number => Math.round(ms * 10) / 10;

function seeTrouble(trouble: ClockTrouble): See {
  if (trouble.how === "rate") return seeRate(trouble.rate);
  // The margins allow for its steps.
  if (trouble.how === "drift") return seeGain("wallAheadMs", trouble.msPerS, { minMs: 500, share: 0.25, edgeMs: 5 });
  if (trouble.how === "strobe") return seeStrobe(trouble.offsetMs);
  return ({ wallAheadMs }) => ({
    confirmed: near(wallAheadMs, trouble.offsetMs),
    evidence: { moved_ms: round(wallAheadMs), wanted_ms: trouble.offsetMs },
  });
}

const seeRate = (rate: number): See =>
  seeGain("monotonicAheadMs", (rate - 1) * 1000, { minMs: 200, share: 0.25, edgeMs: 0.003 });

function seeGain(
  clock: "wallAheadMs" | "monotonicAheadMs",
  msPerS: number,
  { minMs, share, edgeMs }: Readonly<Record<"minMs" | "share" | "edgeMs", number>>,
): See {
  let first: ClockReading | undefined;
  return (reading) => {
    const was = (first ??= reading);
    const overMs = reading.machineMs - was.machineMs;
    const gainedMs = reading[clock] - was[clock];
    const wantedMs = (msPerS * overMs) / 1000;
    const isRight = Math.abs(gainedMs - wantedMs) <= share * Math.abs(wantedMs) + edgeMs;
    // Restart the measurement: the first reading may predate the change, or a step came late.
    if (overMs >= minMs && !isRight) first = reading;
    const evidence = { gained_ms: round(gainedMs), over_ms: round(overMs), wanted_ms_per_s: round(msPerS) };
    return { confirmed: overMs >= minMs && isRight && (msPerS === 0 || Math.abs(gainedMs) > edgeMs), evidence };
  };
}

function seeStrobe(offsetMs: number): See {
  const turns: ("ahead" | "right")[] = [];
  return ({ wallAheadMs }) => {
    const now = near(wallAheadMs, offsetMs) ? "ahead" : near(wallAheadMs, 0) ? "right" : null;
    if (now !== null && turns.at(-1) !== now) turns.push(now);
    const first = turns.indexOf("ahead");
    const confirmed = first >= 0 && turns.length >= first + 3;
    return { confirmed, evidence: { turns: [...turns], moved_ms: round(wallAheadMs) } };
  };
}

/** Confirms that the time of day is right in three readings in a row. */
function seeRight(): See {
  let readings = 0;
  return ({ wallAheadMs }) => {
    readings = near(wallAheadMs, 0) ? readings + 1 : 0;
    return { confirmed: readings >= 3, evidence: { moved_ms: round(wallAheadMs) } };
  };
}
