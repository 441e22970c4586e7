// Looks for a replay that repeats the wrong answer of an object, and shrinks it. The candidates are replayed in waves, with the
// most promising first, and the smallest failure of a wave is where the search goes on.
import type { Random } from "../../../common/index.js";
import { canonical, isSameJson } from "../../../history/index.js";
import { kindsOfDifference } from "../difference.js";
import type { ObjectModel } from "../model.js";
import { compare, endsOf, firstTriesOf, maxSmallLength, only, partsOf, type IsRead } from "./candidates.js";
import { rearrangementsOf, renumbered, withoutOverlaps, withPlainRestarts } from "./candidates.js";
import type { Candidate, Outcome } from "./replay.js";
import type { ReplayAll } from "./side-by-side.js";
import { faultsIn, hasOverlap, isCall, isFault, objectsPerRace, restartFamilies } from "./steps.js";
import type { DrawnRequest, Step, Suspect } from "./steps.js";

export interface ShrinkSite {
  readonly model: ObjectModel;
  readonly replayAll: ReplayAll;
  readonly random: Random;
  readonly hasTime: () => boolean;
}

/** A wave has at most so many programs, and so many steps unless it has only one. Without a fault to share, a small wave wastes less. */
const waveLimits = { withFaults: 48, withoutFaults: 32, steps: 2_000 };
/** The first small program must fail this often more. A failure that needs luck is left to the shrinking of faults. */
const copiesToCheck = 2;

const stepsIn = ({ played }: Outcome): readonly Step[] => played.map(({ step }) => step);

/** A failed replay, with the candidate that it has played. */
interface Failure {
  readonly candidate: Candidate;
  readonly outcome: Outcome;
}

export class Shrinker {
  readonly #tried = new Set<string>();
  /** Whether some draw has depended on the state. Until then, both ways to replay a candidate are the same. */
  #haveInputsChanged = false;

  constructor(
    private readonly suspect: Suspect,
    private readonly site: ShrinkSite,
  ) {}

  /** The smallest replay that has failed without any fault, or null. The cluster must not have had one yet. */
  withoutFaults(): Promise<Outcome | null> {
    const wholes = firstTriesOf(this.suspect, []);
    return this.#shrinkFirstOf([...endsOf(wholes[0] ?? [], this.#isRead), ...wholes]);
  }

  /** Tries each single fault of an explanation, and then all its faults together. */
  async withFaults(): Promise<Outcome | null> {
    const { suspect } = this;

    for (const faults of suspect.explanations) {
      const choices = [...faults.toReversed().map((fault) => [fault]), faults];
      const shrunk = await this.#shrinkFirstOf(choices.flatMap((chosen) => firstTriesOf(suspect, chosen)));
      if (shrunk !== null) return shrunk;
    }
    return null;
  }

  async #shrinkFirstOf(programs: readonly (readonly Step[])[]): Promise<Outcome | null> {
    // A program without a race is cheaper and surer, but cannot show the wrong answer of an overlapping read.
    const short = programs.filter(({ length }) => length <= maxSmallLength);
    const tries = this.suspect.calls.slice(-1).some(hasOverlap)
      ? programs
      : [...programs.map(withoutOverlaps), ...short];
    let failures = await this.#firstFailuresAmong(tries.map((steps) => ({ steps, keeps: "inputs" })));
    let best = failures[0]?.outcome;
    if (best === undefined) return null;

    // The cluster has had faults by now. So a program without any might fail here, and pass in a fresh one.
    const minFaults = Math.min(1, faultsIn(stepsIn(best)).length);
    const mayRestart = this.suspect.explanations.flat().some(({ fault }) => fault === restartFamilies.kill);
    let merged: readonly (readonly Step[])[] = [];
    let isChecked = false;

    while (failures[0] !== undefined) {
      best = failures[0].outcome;
      const steps = stepsIn(best);
      if (!isChecked && steps.length <= maxSmallLength) {
        isChecked = await this.#alwaysFails(steps);
        if (!isChecked) return null;
      }

      const plainer = [withoutOverlaps(steps), ...(mayRestart ? [withPlainRestarts(steps)] : [])];
      const simpler = [merged, plainer, partsOf(steps, this.#isRead, this.site.random), rearrangementsOf(steps)]
        .flat()
        .filter((other) => faultsIn(other).length >= minFaults && compare(other, steps) < 0);

      failures = await this.#firstFailuresAmong(simpler.flatMap((other) => this.#waysToReplay(other)));
      merged = commonPartsOf(failures);
    }

    const [tidy] = await this.#firstFailuresAmong([{ steps: renumbered(stepsIn(best)), keeps: "choices" }]);
    return tidy?.outcome ?? best;
  }

  readonly #isRead: IsRead = (step) => isCall(step) && this.site.model.operations[step.function]?.kind !== "write";

  #waysToReplay(steps: readonly Step[]): readonly Candidate[] {
    const ways = this.#haveInputsChanged ? (["inputs", "choices"] as const) : (["inputs"] as const);
    return ways.map((keeps) => ({ steps, keeps }));
  }

  async #alwaysFails(steps: readonly Step[]): Promise<boolean> {
    const copies = Array.from({ length: copiesToCheck }, () => ({ steps, keeps: "inputs" as const }));
    return (await this.site.replayAll(copies)).every((outcome) => this.#isSameFailure(outcome));
  }

  /** Replays one wave after the other, until one has failures. Returns those, with the simplest first. */
  async #firstFailuresAmong(candidates: readonly Candidate[]): Promise<readonly Failure[]> {
    const byText = new Map(candidates.map((candidate) => [canonical(candidate as never), candidate]));
    for (const text of this.#tried) byText.delete(text);

    while (byText.size > 0 && this.site.hasTime()) {
      const wave = waveOf([...byText.values()]);
      for (const [text, candidate] of byText) {
        if (!wave.includes(candidate)) continue;
        this.#tried.add(text);
        byText.delete(text);
      }

      const outcomes = await this.site.replayAll(wave, (outcome) => this.#isSameFailure(outcome));
      const replayed = outcomes.map((outcome, index) => ({ outcome, candidate: wave[index] as Candidate }));
      this.#haveInputsChanged ||= replayed.some(hasOtherDraws);

      const failures = replayed.filter(({ outcome }) => this.#isSameFailure(outcome));
      if (failures.length > 0)
        return failures.toSorted((first, second) => compare(stepsIn(first.outcome), stepsIn(second.outcome)));
    }
    return [];
  }

  /** A wrong answer to another function, or of another sort, is probably another bug, to which shrinking must not drift. */
  #isSameFailure({ problem }: Outcome): boolean {
    const { calls, differences } = this.suspect;
    const last = calls.at(-1);
    if (problem === null || ![last?.function, last?.overlapping_read?.function].includes(problem.function))
      return false;

    // Half of a write lacks something or has too much, depending on how far it has come.
    if (problem.during !== undefined) return last?.overlapping_read !== undefined;
    return kindsOfDifference(problem.seen, problem.expected).some((kind) => differences.includes(kind));
  }
}

const hasOtherDraws = ({ candidate, outcome }: Failure): boolean =>
  outcome.played.some(({ index, step }) => !isSameJson(step as never, candidate.steps[index] as never));

/** The first candidates that fit into one wave. */
function waveOf(candidates: readonly Candidate[]): readonly Candidate[] {
  const wave: Candidate[] = [];
  let faultsOfWave: readonly string[] = [];
  let stepCount = 0;

  for (const candidate of candidates) {
    const faults = faultsIn(candidate.steps);
    const maxCount = faults.length === 0 ? waveLimits.withoutFaults : waveLimits.withFaults;
    const cost = candidate.steps.length * (candidate.steps.some(hasOverlap) ? objectsPerRace.whileShrinking : 1);
    if (wave.length >= maxCount || (wave.length > 0 && stepCount + cost > waveLimits.steps)) break;
    if (faults.some((fault, index) => fault !== (faultsOfWave[index] ?? fault))) continue;

    wave.push(candidate);
    stepCount += cost;
    if (faults.length > faultsOfWave.length) faultsOfWave = faults;
  }
  return wave;
}

/** If several parts of a program have failed, the steps that they have in common probably do too. The smallest such part comes first. */
function commonPartsOf([best, ...others]: readonly Failure[]): readonly (readonly Step[])[] {
  if (best === undefined) return [];
  const steps = stepsIn(best.outcome);
  const identityOf = (step: Step | undefined) => (step === undefined || isFault(step) ? step : step.draw);

  const needless = new Set<number>();
  const parts = others.map(({ candidate }) => {
    const kept = new Set(candidate.steps.map(identityOf));
    for (const [position, { index }] of best.outcome.played.entries())
      if (!kept.has(identityOf(best.candidate.steps[index]))) needless.add(position);
    return only(steps, (_, position) => !needless.has(position));
  });
  return parts.toReversed();
}

/** The steps with fixed inputs. A call keeps its draw only if its input differs from object to object, as a generated id does. */
export function withFixedInputs(outcome: Outcome, copy: Outcome | undefined): readonly Step[] {
  return stepsIn(outcome).map((step, index) => {
    const other = copy?.played[index]?.step;
    if (!isCall(step)) return step;

    const copied = other !== undefined && isCall(other) ? other : undefined;
    const read = step.overlapping_read && withFixedInput(step.overlapping_read, copied?.overlapping_read);
    return { ...withFixedInput(step, copied), ...(read && { overlapping_read: read }) };
  });
}

function withFixedInput<Request extends DrawnRequest>(request: Request, copy: DrawnRequest | undefined) {
  const { draw: _draw, ...fixed } = request;
  return copy === undefined || isSameJson(copy.input, request.input) ? fixed : request;
}
