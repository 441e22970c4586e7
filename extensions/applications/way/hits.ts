// Marks the hits of a cell (../cells/cell.ts) in the way of their id. A relay records only that it has broken a request, whereas
// the event of a hit says for which id, and how.
import { redacted, type DeclaredEvent } from "../../../history/index.js";
import { isCall, isKill, isWebhook, type Breakage } from "../cells/cell.js";
import type { LandedHit } from "../cells/events.js";
import { inOrder } from "./steps.js";
import { serviceLifeline, type Interference, type Step } from "./way.js";

export type TimedHit = Pick<DeclaredEvent<LandedHit>, "time" | "detail">;

/** A hit lands while its request is open, and a held answer keeps that open for a few seconds. */
const maxDistanceNs = 2e10;

const ofKills: Readonly<Partial<Record<Breakage, Interference>>> = {
  "killed-before": {
    caption: "Minos killed the caller, and this never arrived",
    clause: "and Minos killed it before that arrived",
    hits: "request",
  },
  "killed-after": {
    caption: "It was carried out, and Minos killed the caller",
    clause: "and Minos killed it just after that was carried out",
    hits: "answer",
  },
};

/** The file of a long run may lack the request, and the event alone then makes the arrow. */
function stepOfHit({ time, detail: { node, step, how } }: TimedHit): Step {
  const kind = redacted(step.kind);
  const ofCaller = isCall(step)
    ? ({ type: "call", from: node, to: serviceLifeline } as const)
    : ({ type: "request", from: node, to: step.server } as const);
  return {
    ...(isWebhook(step) ? { type: "webhook", from: serviceLifeline, to: node } : ofCaller),
    timeNs: time,
    text: kind,
    kind,
    interference: { caption: `Minos broke it (${how})`, clause: "which Minos broke" },
  };
}

function withHit(steps: readonly Step[], hit: TimedHit): readonly Step[] {
  const { node, step, how } = hit.detail;
  const kind = redacted(step.kind);
  const distanceOf = ({ timeNs }: Step): number => Math.abs(timeNs - hit.time);
  const [recorded] = steps
    .filter((other) => other.interference !== undefined && other.isHit !== true && distanceOf(other) <= maxDistanceNs)
    .filter((other) => other.kind === kind && (other.from === node || other.to === node))
    .toSorted((first, second) => distanceOf(first) - distanceOf(second));

  const broken = recorded ?? stepOfHit(hit);
  // The outside service notes a status even for a call whose caller has died.
  const ofKill = isKill(how) && { interference: ofKills[how], answer: undefined, hasFailed: false };
  const marked: Step = { ...broken, ...ofKill, isHit: true, isInferred: false };
  return recorded === undefined ? inOrder([...steps, marked]) : steps.with(steps.indexOf(recorded), marked);
}

/** The steps of an id, in which each of its `hits` has exactly one step with `isHit`. */
export const withHits = (steps: readonly Step[], hits: readonly TimedHit[]): readonly Step[] =>
  hits.reduce(withHit, steps);
