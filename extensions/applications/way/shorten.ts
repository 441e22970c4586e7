// Makes a way short enough for the first screen of a report. A worker that tries fifty times repeats the same few steps,
// which are folded into one row. If the way is still too long, the steps that say least are hidden.
import { listed } from "../../../reports/index.js";
import { plural, seconds } from "../../../reports/viewer/src/format.js";
import { isDisturbed, isRepeatedEffect, type Step } from "./way.js";

/** A series of up to this many steps is recognised when it repeats. */
const maxPeriod = 12;
/** About this many steps fit on the first screen. */
const maxShownSteps = 14;
const minShownSteps = 10;
/** A page carries at most this many steps of one way. */
const maxSteps = 200;

/** Equal for steps that do the same and end alike. The first two effects are the proof, so each differs from all others. */
export function signatureOf({ type, kind, text, hasFailed = false, interference, effect = 0 }: Step): string {
  return [type === "event" ? text : kind, hasFailed, interference?.caption, Math.min(effect, 3)].join("\n");
}

/** The period whose repeats cover the most steps from `start` on, and how often it comes again. */
function repeatAt(signatures: readonly string[], start: number) {
  let best = { period: 1, count: 0 };
  for (let period = 1; period <= maxPeriod; period += 1) {
    let end = start + period;
    while (end < signatures.length && signatures[end] === signatures[end - period]) end += 1;

    const count = Math.floor((end - start) / period) - 1;
    // A fold takes a row itself, so it must replace at least three.
    if (count * period > Math.max(2, best.count * best.period)) best = { period, count };
  }
  return best;
}

function repeatStep(repeats: readonly Step[], period: number): Step {
  const subject = period === 1 ? "the last step" : `the last ${period} steps`;
  const senders = listed(repeats.flatMap(({ from }) => from ?? []));
  const times = plural(repeats.length / period, "time");
  const text = `${senders} repeated ${subject} ${times}, until ${seconds(repeats.at(-1)?.timeNs ?? 0)}`;
  return { type: "repeat", timeNs: repeats[0]?.timeNs ?? 0, text, kind: "repeat" };
}

export function withFoldedRepeats(steps: readonly Step[]): readonly Step[] {
  // A hit of a cell is never folded into an earlier step that looks alike.
  const signatures = steps.map((step, index) => (step.isHit === true ? String(index) : signatureOf(step)));
  const folded: Step[] = [];

  let start = 0;
  while (start < steps.length) {
    const { period, count } = repeatAt(signatures, start);
    const end = start + period * (count + 1);
    folded.push(...steps.slice(start, start + period));
    if (count > 0) folded.push(repeatStep(steps.slice(start + period, end), period));
    start = end;
  }
  if (folded.length <= maxSteps) return folded;

  const middle = folded.slice(maxSteps / 2, -maxSteps / 2);
  const text = `The report leaves out ${plural(middle.length, "step")} here`;
  const omission: Step = { type: "repeat", timeNs: middle[0]?.timeNs ?? 0, text, kind: "repeat" };
  return folded.toSpliced(maxSteps / 2, middle.length, omission);
}

/** Hides the steps that are far from the index `focus`, unless they are of a sort that a reader must see. */
export function withHiddenSteps(steps: readonly Step[], focus: number): readonly Step[] {
  const signatures = steps.map(signatureOf);
  const proven = steps.findIndex(isRepeatedEffect);
  const rankOf = (step: Step, index: number): number => {
    if (step.isDecisive === true || step.isHit === true || index === proven) return -1;
    if (proven !== -1 && index > proven) return 2 * steps.length + index;

    const isFirstOfSort = signatures.indexOf(signatureOf(step)) === index;
    const isProof = step.type === "submit" || step.type === "listing" || step.effect !== undefined;
    if (isFirstOfSort && (isProof || isDisturbed(step))) return 0;

    const isTelling = step.hasFailed === true || step.type !== "request";
    return (Math.abs(index - focus) * (step.isInferred === true ? 2 : 1)) / (isTelling ? 3 : 1);
  };

  const ranked = steps.map((step, index) => ({ index, rank: rankOf(step, index) }));
  ranked.sort((first, second) => first.rank - second.rank);
  // A broken request takes about two rows, because of its caption.
  const brokenCount = steps.filter(({ interference }) => interference !== undefined).length;
  const shownCount = Math.max(minShownSteps, maxShownSteps - brokenCount);
  const hidden = new Set(ranked.slice(shownCount).map(({ index }) => index));

  // To hide a single step would save no row.
  const isHidden = (index: number) => hidden.has(index) && (hidden.has(index - 1) || hidden.has(index + 1));
  return steps.map((step, index) => (isHidden(index) ? { ...step, isHidden: true } : step));
}
