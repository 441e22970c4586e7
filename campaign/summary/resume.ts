// Decides whether a campaign or a hunt has runs left to make, and with which command it goes on.
import { fromHere } from "../../common/index.js";
import { withContext } from "../../plan/index.js";
import { exitCodes, quoted, type ExitCode } from "../../run/index.js";
import { confirmedAmong } from "../../checker/index.js";
import { isStarved } from "../batch/parallel.js";
import { endsAtFirstBug, isJob, isRealHunt, runsOf } from "../record/header.js";
import { hasConfirmedFailure } from "../record/repeats.js";
import { interrupted, timeIsUp } from "../record/state.js";
import type { Tally } from "../record/tally.js";

interface HasTally {
  readonly tally: Tally;
}

const isOfWorker = ({ header, shard }: Tally): boolean => isJob(header) && shard !== null;

/**
 * Whether a hunt should stop, because it has its first bug. In simulation, that is any violation but an accepted known bug. On real
 * nodes, it is a confirmed find.
 */
export function hasFound({ tally }: HasTally): boolean {
  const { header } = tally;
  if (!endsAtFirstBug(header)) return false;

  if (!isRealHunt(header)) return tally.counts[exitCodes.violation] > tally.accepted;

  const ofExperiments = tally.endedRuns.flatMap(({ result }) => confirmedAmong(result.violations));
  return (
    ofExperiments.some(({ known }) => known?.isAccepted !== true) ||
    [...tally.repeats.values()].some(hasConfirmedFailure)
  );
}

/**
 * The runs that a session has to make: those without a final result. A worker of a job skips its starved runs, whose
 * machine was too busy for a verdict, because the merge at the end of the job repeats them.
 */
export function* openRuns({ tally }: HasTally): Generator<number> {
  if (hasFound({ tally })) return;
  for (const run of runsOf(tally.header, tally.shard)) {
    const { final, last } = tally.state(run);
    if (!final && !(isOfWorker(tally) && isStarved(last))) yield run;
  }
}

/**
 * The command to resume, if runs are left, or if the session has not ended and so may have been killed. A hunt without --runs
 * always has runs left, so it gets the command only after an interrupt, or if it has found nothing yet.
 */
export function resumeCommandOf(tally: Tally, exitCode: ExitCode): string | undefined {
  const { header, directory, batchState: state } = tally;
  const { work } = header;
  if (directory === null || state === null || isOfWorker(tally)) return undefined;

  const hasFoundNothing = exitCode < exitCodes.usage && exitCode !== exitCodes.violation && tally.suspects === 0;
  const hasRunsLeft = openRuns({ tally }).next().done !== true;
  const isCutShort = hasRunsLeft && (work.runs !== null || state.stopped === interrupted || hasFoundNothing);
  if (state.phase === "ended" && !isCutShort) return undefined;

  const command = `minos ${work.kind} --resume ${quoted(fromHere(directory))}${moreTimeFor(tally)}`;
  return withContext(command, work.words ?? {});
}

/** The option that a resume needs if the stored budget is used up. A campaign counts the time that it has already used. */
function moreTimeFor({ header, batchState: state, spent }: Tally): string {
  if (state?.phase !== "ended" || state.stopped === interrupted) return "";
  if (header.work.kind === "hunt") return " --budget 10m";
  if (state.stopped !== timeIsUp || header.time_ms === null || isJob(header)) return "";
  return ` --budget ${Math.ceil((spent.elapsedMs + header.time_ms) / 60_000)}m`;
}
