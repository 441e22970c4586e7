// What this extension does during a run. It records the calls and the requests of an application, waits for its work
// after each trial and at the end, and asks the client's own rule.
import { progressCheck, questionsOnWork, worksInBackground } from "./progress/check.js";
import { awaitLateEffects, hasWaitedInVain } from "./progress/late-effects.js";
import { awaitLateTicks } from "./progress/late-ticks.js";
import { boundOf, type FinalReads, type Observer, type RunContext, type RunningWorkload } from "../../run/index.js";
import { partsOf } from "../../workloads/index.js";
import { excuseOfDistrust } from "./outside-service/played-hosts.js";
import { collectServiceCalls } from "./outside-service/service-calls.js";
import { matrixIn } from "./cells/events.js";
import { observeCells } from "./cells/observer.js";
import { collectRequests } from "./requests/collector.js";
import { collectRuleJudgement } from "./rule/rule-judgement.js";
import { subjectsOfApplications } from "./progress/stalls.js";
import { Candidates, electionOf } from "./election/candidates.js";
import { eventsOfDamage } from "./way/damage.js";
import { observeWebhooks } from "./webhooks/observer.js";
import { messageOf } from "../../common/index.js";

export function observeApplication(run: RunContext): Observer | null {
  const calls = collectServiceCalls(run);
  const requests = collectRequests(run);
  if (calls === null && requests === null && !partsOf(run.test.workload).some(worksInBackground)) return null;

  const election = electionOf(run.test);
  const cells = observeCells(run);
  const webhooks = observeWebhooks(run);
  let effects: RunningWorkload | undefined;
  return {
    ...requests,
    ...cells?.hooks,
    ...collectRuleJudgement(run),
    afterBoot: (interrupted) => calls?.afterBoot?.(interrupted),
    beforeLoad(load) {
      effects = load.workloads.find(({ workload }) => workload.awaitsEffects === true);
      calls?.beforeLoad?.(load);
      requests?.beforeLoad?.(load);
      webhooks?.beforeLoad?.(load);
    },
    async afterTeardown() {
      await webhooks?.afterTeardown?.();
      return requests?.afterTeardown?.();
    },
    ...(election && { backgroundRequests: (context) => new Candidates({ ...election, ...context }) }),
    betweenTrials(context) {
      cells?.attach(context);
      return progressCheck(context);
    },
    async prolongFinalReads(reads) {
      await awaitLateWork(run, reads, effects);
      const excuse = excuseOfDistrust(reads.history.others);
      if (excuse !== null) run.recording.record({ type: "runner", what: "excuse", detail: excuse });

      // The cells know where they have hit each id, so nothing is left to infer.
      if (requests === null || matrixIn(reads.history.others) !== undefined) return;

      // A violation stands whether or not Minos can tell where it happened.
      try {
        const damage = await eventsOfDamage(reads.history, requests, run.sharedStates);
        for (const event of damage) run.recording.record(event);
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
