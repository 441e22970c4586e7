// Steers one session of a campaign or a hunt from its start to its summary, through the phases of ../record/state.ts.
//
// Each step only adds to the record, and the summary follows from the record alone. So the page that is written meanwhile, the
// summary after Ctrl-C, and that of a later reader after `kill -9` all tell the same.
import { messageOf } from "../../common/index.js";
import { isJob } from "../record/header.js";
import { tallyOf, type BatchRecord } from "../record/record.js";
import { interrupted } from "../record/state.js";
import { newFindsAmong } from "../summary/finds.js";
import { summarise, type Summary } from "../summary/summary.js";
import { performRuns, performSession, starvedRuns, type Session, type SessionObserver } from "./session.js";
import { LivePage } from "./summary-files.js";

export interface CourseObserver extends SessionObserver {
  /** Called when no run of the search is under way any more. The repeats of a hunt on real nodes have ended too. */
  onSearchEnd?(): void;
  /** Receives the results of the starved runs that are made again, in place of `onEnd`. */
  readonly onRetry?: SessionObserver["onEnd"];
}

/** Makes the open runs, finishes their finds, and closes the record. After `observer.signal`, it keeps what it has. */
export async function conduct(session: Session, observer: CourseObserver): Promise<Summary> {
  const { record } = session;
  // The workers of a job share its folder, and each knows only its own shard. `minos merge` joins all of them.
  const page = isJob(record.header) ? null : new LivePage(record);

  try {
    const stopped = await searchAndShrink(session, observer, page);
    record.entered({ phase: "ended", stopped: observer.signal.aborted ? interrupted : stopped });
  } catch (error) {
    // A session that was refused has not begun, and the page may be that of another process which is still at work.
    if (record.hasBegun) {
      record.entered({ phase: "ended", stopped: messageOf(error) });
      page?.update();
    }
    throw error;
  } finally {
    page?.stop();
    record.close();
  }
  return summaryOfSession(record);
}

/** Returns why the search has stopped early, or null. */
async function searchAndShrink(session: Session, observer: CourseObserver, page: LivePage | null) {
  const { record, beside, finish } = session;
  const { signal } = observer;

  const searchStopped = await performSession(session, {
    ...observer,
    onBegin() {
      record.entered({ phase: "searching", stopped: null });
      page?.start();
    },
    onLastRun(stopped) {
      if ((beside ?? finish) === undefined || newFindsAmong(summarise(record.tally).finds).length === 0) return;
      record.entered({ phase: "shrinking", stopped });
      page?.update();
    },
  }).finally(() => observer.onSearchEnd?.());

  const stopped = searchStopped ?? (await retryStarvedRuns(session, observer));
  await finish?.(summarise(record.tally), signal);
  return stopped;
}

/**
 * A run is starved if the machine was too busy for a verdict. If Minos has chosen how many runs share the machine, it
 * may have overloaded the machine itself. So each starved run gets one more try, with no other run beside it. This is
 * not done if the user has fixed --parallel, or in a worker, whose starved runs `minos merge` can repeat.
 */
async function retryStarvedRuns(session: Session, observer: CourseObserver): Promise<string | null> {
  if (session.record.isWorker || typeof session.workers === "number") return null;

  const runs = starvedRuns(session.record);
  const onEnd: SessionObserver["onEnd"] = (run, result) => observer.onRetry?.(run, result);
  return runs.length === 0 ? null : performRuns({ ...session, workers: 1 }, runs, { ...observer, onEnd });
}

/** If a person has resumed a job, its workers may have recorded more meanwhile, so the folder is read again. */
function summaryOfSession({ header, folder, tally, isWorker }: BatchRecord): Summary {
  if (!isJob(header) || isWorker) return summarise(tally);

  const ofAllSessions = tallyOf(header, [folder], null);
  ofAllSessions.batchState = tally.batchState;
  return summarise(ofAllSessions);
}
