// Lets a hunt go on in spite of the bugs that the user has parked (../repro/regressions/parked.ts).
//
// A parked bug is a known bug whose sign is its cause. The hunt accepts a violation only if it fits that cause, and marks
// it as a list of known bugs would. It also leaves out the family of faults that the bug's regression repeats, or most of
// its runs would end there.
import type { RunSummary } from "../batch/run-summary.js";
import { doubtfulDeathIn, violationsOfBug, type ParkedBug } from "../repro/regressions/parked.js";
import type { RealHunt } from "./choices.js";

/** Marks the violations of a run that a parked bug explains. */
export function withParkedBugs<Run extends Pick<RunSummary, "violations" | "unknown">>(
  run: Run,
  bugs: readonly ParkedBug[],
): Run {
  const { violations } = run;
  if (violations === undefined || bugs.length === 0) return run;

  const isAccepted = doubtfulDeathIn(run) === undefined;
  const marked = violations.map((violation) => {
    const bug = bugs.find((parked) => violationsOfBug(parked, violations).includes(violation));
    if (bug === undefined || violation.known?.isAccepted === true) return violation;
    return { ...violation, known: { title: bug.title, link: bug.folder, isAccepted } };
  });
  return { ...run, violations: marked };
}

/**
 * The hunt without the families that provoke the parked bugs, and their names. It keeps them if the user has chosen the
 * faults, or if no other family would be left.
 */
export function avoidingParkedBugs(
  hunt: RealHunt,
  bugs: readonly ParkedBug[],
): { readonly hunt: RealHunt; readonly avoided: readonly string[] } {
  const provoking = bugs.flatMap(({ families }) => families);
  const avoidable = hunt.families.filter(({ isNeededForVerdict }) => isNeededForVerdict !== true);
  const avoided = avoidable.map(({ name }) => name).filter((name) => provoking.includes(name));

  const choices = hunt.choices
    .map((choice) => ({ ...choice, pairs: choice.pairs.filter(({ family }) => !avoided.includes(family)) }))
    .filter(({ pairs }) => pairs.length > 0);
  if (hunt.pinned.nemesis || choices.length === 0) return { hunt, avoided: [] };

  return { hunt: { ...hunt, choices }, avoided };
}
