// What this extension does during a run. It records the calls and the requests of an application, waits for its work
// after each trial and at the end, and asks the client's own rule.
import { progressCheck, questionsOnWork, worksInBackground } from "./progress/check.js";
import { awaitLateEffects, hasWaitedInVain } from "./progress/late-effects.js";
import { awaitLateTicks } from "./progress/late-ticks.js";
import { boundOf, type FinalReads, type Observer, type RunContext, type RunningWorkload } from "../../run/index.js";
import { partsOf } from "../../workloads/index.js";
import { collectServiceCalls } from "./outside-service/service-calls.js";
import { collectRequests, type RequestCollector } from "./requests/collector.js";
import { collectRuleJudgement } from "./rule/rule-judgement.js";
import { subjectsOfApplications } from "./progress/stalls.js";
import { Candidates, electionOf } from "./election/candidates.js";
import { effectsAwaited, insertsRepeated, lossesLocated } from "./effects/events.js";
import { effectsAt, effectsIn } from "./effects/submissions.js";
import { submissionsWithTwoEffects, repeatedInsertsOf } from "./way/repeated-inserts.js";
import { sitesOfLosses } from "./way/sites.js";
import type { History } from "../../history/index.js";
import { messageOf } from "../../common/index.js";

export function observeApplication(run: RunContext): Observer | null {
  const calls = collectServiceCalls(run);
  const requests = collectRequests(run);
  if (calls === null && requests === null && !partsOf(run.test.workload).some(worksInBackground)) return null;

  const election = electionOf(run.test);
  let effects: RunningWorkload | undefined;
  return {
    ...requests,
    ...collectRuleJudgement(run),
    beforeLoad(load) {
      effects = load.workloads.find(({ workload }) => workload.awaitsEffects === true);
      calls?.beforeLoad?.(load);
      requests?.beforeLoad?.(load);
    },
    ...(election && { backgroundRequests: (context) => new Candidates({ ...election, ...context }) }),
    betweenTrials: progressCheck,
    async prolongFinalReads(reads) {
      await awaitLateWork(run, reads, effects);
      if (requests === null) return;

      // A violation stands whether or not Minos can tell where it happened.
      try {
        await locateDamage(run, reads.history, requests);
      } catch (error) {
        run.recording.note(`the ids could not be followed through the requests: ${messageOf(error)}`);
      }
    },
    hasWaitedInVain,
    awaits: subjectsOfApplications,
  };
}

/** The last wait of a run, for the effects or the ticks that are still owed. */
async function awaitLateWork(run: RunContext, reads: FinalReads, effects: RunningWorkload | undefined): Promise<void> {
  const { plan, system, workload } = run.test;
  const { history, interrupted } = reads;
  if (hasWaitedInVain(history)) return;

  const questions = effects === undefined ? [] : questionsOnWork(system.functions, effects);
  const awaitsTicks = workload.awaitsTicks === true;
  const wait = awaitsTicks ? awaitLateTicks : awaitLateEffects;
  await wait({
    history,
    recording: run.recording,
    bound: boundOf(plan),
    leaseMs: system.timing.leaseMs,
    isLast: true,
    delay: (ms) => run.runtime.delay(ms, interrupted),
    async look() {
      await reads.ask(questions);
      if (history.hasFunction("effects") || awaitsTicks) await reads.readAgain();
    },
    interrupted,
  });
}

/**
 * Records where the missing ids were lost, and which of the ids with two effects were stored twice. The checker cannot tell
 * either, because the history lacks the requests.
 */
async function locateDamage({ recording }: RunContext, history: History, collector: RequestCollector): Promise<void> {
  const operations = history.where((index) => ["submit", "effects"].includes(history.function(index)));
  const duplicated = submissionsWithTwoEffects(effectsIn(operations, history.others));
  const vainWait = effectsAwaited.in(history.others).find(({ detail }) => detail.outcome !== "arrived");
  if (vainWait === undefined && duplicated.length === 0) return;

  const requests = (await collector.storedRequests()) ?? [];
  if (vainWait !== undefined) {
    const untilThen = requests.filter(({ time }) => time <= vainWait.time);
    const sites = sitesOfLosses(effectsAt(operations, history.others, vainWait.time), untilThen, history.others);
    if (sites.length > 0) recording.record(lossesLocated.of({ sites }));
  }

  const inserts = repeatedInsertsOf(duplicated, requests);
  if (inserts.length > 0) recording.record(insertsRepeated.of({ inserts }));
}
