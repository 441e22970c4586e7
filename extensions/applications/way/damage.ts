// Makes the events that say where a run's missing ids were lost, and which of its ids with two effects were stored twice.
// The checker cannot tell either, because the history lacks the requests.
import { prefixOfSite } from "../../../cluster/index.js";
import type { History } from "../../../history/index.js";
import type { SharedStates } from "../../../run/index.js";
import { effectsAwaited, insertsRepeated, lossesLocated } from "../effects/events.js";
import { effectsAt, effectsIn } from "../effects/submissions.js";
import type { RequestCollector } from "../requests/collector.js";
import { repeatedInsertsOf, submissionsWithTwoEffects } from "./repeated-inserts.js";
import { sitesOfLosses } from "./sites.js";

const stateOfSite = (site: string): string => `${prefixOfSite}${site}`;

/** Reads the requests only if an effect is missing after a wait, or has come twice. */
export async function eventsOfDamage(
  history: History,
  collector: Pick<RequestCollector, "storedRequests">,
  sharedStates: SharedStates | null = null,
) {
  const operations = [...history.where((index) => ["submit", "effects"].includes(history.function(index)))];
  const effects = effectsIn(operations, history.others);
  const duplicated = submissionsWithTwoEffects(effects);
  const vainWait = effectsAwaited.in(history.others).find(({ detail }) => detail.outcome !== "arrived");
  if (vainWait === undefined && duplicated.length === 0) return [];

  const requests = (await collector.storedRequests()) ?? [];
  const runsByState = sharedStates?.read();
  const countOfRuns = (site: string): number => runsByState?.get(stateOfSite(site)) ?? 0;
  const sitesAt = (timeNs: number) => {
    const untilThen = requests.filter(({ time }) => time <= timeNs);
    return sitesOfLosses(effectsAt(operations, history.others, timeNs), untilThen, history.others, countOfRuns);
  };

  const sites = vainWait === undefined ? [] : sitesAt(vainWait.time);
  const firstSite = sites[0]?.site;
  if (firstSite !== undefined) sharedStates?.add([stateOfSite(firstSite)]);

  const inserts = duplicated.length === 0 ? [] : repeatedInsertsOf(duplicated, effects, requests);
  return [
    ...(sites.length === 0 ? [] : [lossesLocated.of({ sites })]),
    ...(inserts.length === 0 ? [] : [insertsRepeated.of({ inserts })]),
  ];
}
