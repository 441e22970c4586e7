// Decides which violations are the bug of a regression, and so which of them that bug excuses while it is parked.
//
// A parked bug is a known bug (known-bugs.ts) whose sign is its cause. Whatever is excused here makes no CI red, so each
// doubt is decided against the excuse.
import { isWholeFunction } from "../../common/index.js";
import { builtInKinds } from "../../nemesis/index.js";
import type { BugOfRegression } from "../prepare/bug-of-regression.js";
import {
  areClassesOfLoss,
  hasShapeOf,
  matches,
  namesItsBug,
  showsAtOneOf,
  sideEffectNameOf,
  type Signature,
  type Symptom,
} from "./signature.js";

/** Which violations are the bug of this regression. */
export function signatureOfRegression(regression: BugOfRegression): Signature {
  const { classes, fingerprints, split_brain: isSplitBrain, crash, model, site, cause } = regression;
  return {
    classes,
    isLoss: areClassesOfLoss(classes),
    fingerprints,
    isSplitBrain,
    crash,
    model,
    site,
    conditions: cause,
  };
}

/**
 * Which violations a bug excuses while it is parked. A stored crash may have neither a place nor a cause, and would then
 * excuse each crash that reads alike. A place that is a whole function would excuse each such crash in it. In both cases, the faults
 * of its failing trials stand for its cause.
 */
function signatureOfParked(bug: BugOfRegression): Signature {
  const signature = signatureOfRegression(bug);
  const { crash, cause, effects } = bug;
  if (crash === undefined || cause !== undefined || effects === undefined) return signature;
  if (namesItsBug(signature) && !isWholeFunction(crash)) return signature;

  const faults = effects.map((effect) => effect.replace(/^earlier /, "")).filter((kind) => builtInKinds().has(kind));
  return { ...signature, conditions: { within: [], before: faults } };
}

/** Whether a regression knows more of its bug than the class. A class alone would excuse many other bugs too. */
export function canBeParked(bug: BugOfRegression): boolean {
  const signature = signatureOfParked(bug);
  return signature.conditions !== undefined || namesItsBug(signature);
}

/** The violations of a run that a parked bug explains: those that fit its cause, and what has come with them in its repeats. */
export function violationsOfBug<Seen extends Symptom & { readonly fingerprint: string }>(
  bug: BugOfRegression,
  violations: readonly Seen[],
): readonly Seen[] {
  if (!canBeParked(bug)) return [];

  const signature = signatureOfParked(bug);
  const { side_effects: sideEffects = [], documented = false } = bug;
  // Experiments tell two bugs at one request apart, so only the site counts for their violations.
  const isAtPlaceOfBug = (violation: Seen): boolean =>
    violation.experiment === undefined &&
    bug.classes.includes(violation.class) &&
    showsAtOneOf(bug.places ?? [], violation);
  // A weakness that the system documents must not stand for a bug that it does not.
  const isOwn = (violation: Seen): boolean =>
    (matches(signature, violation) || isAtPlaceOfBug(violation)) && (!documented || violation.documented !== undefined);
  const isNewSplitBrain = ({ splitBrain }: Seen): boolean => splitBrain !== undefined && bug.split_brain === false;
  // A crash may be listed without its place.
  const isListed = (violation: Seen): boolean =>
    sideEffects.includes(sideEffectNameOf(violation)) ||
    (violation.crashSite !== undefined && sideEffects.includes(violation.fingerprint));
  const isSideEffect = (violation: Seen): boolean =>
    isListed(violation) && !hasShapeOf(signature, violation) && !isNewSplitBrain(violation);

  return violations.some(isOwn) ? violations.filter((violation) => isOwn(violation) || isSideEffect(violation)) : [];
}
