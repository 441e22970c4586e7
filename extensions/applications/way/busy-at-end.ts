// Notices an application that was still working off repeated jobs when Minos stopped waiting for a missing effect.
//
// An application that enqueues each overdue job again can fill its queue with repeats faster than its workers drop them. None of
// those has an effect, so the wait sees no progress (../progress/late-effects.ts), and the jobs behind them look lost.
import { plural } from "../../../common/index.js";
import type { HistoryEvent } from "../../../history/index.js";
import { effectsAwaited } from "../effects/events.js";
import type { Effects } from "../effects/submissions.js";
import type { TracedRequest } from "../requests/events.js";

const lastStretchSeconds = 5;
/** A job that is retried for ever, or a few that a timer looks at, are no backlog. */
const minIdsOfBacklog = 20;

/** A remark for the story of a missing effect, or none if the application was idle at the end of the wait. */
export function remarksOnBacklog(
  { sequences }: Effects,
  requests: readonly TracedRequest[],
  events: readonly HistoryEvent[],
): readonly string[] {
  const wait = effectsAwaited.in(events).find(({ detail }) => detail.outcome === "stopped");
  if (wait === undefined) return [];

  const doneIds = new Set(sequences.flatMap(({ occurrences }) => occurrences.map(({ id }) => Number(id))));
  const lastRequests = requests.filter(({ time }) => time <= wait.time && wait.time - time <= lastStretchSeconds * 1e9);
  // A request with several ids may only list them.
  const namedIds = lastRequests.flatMap(({ ids }) => (ids.length === 1 ? ids : []));
  const busyIds = new Set(namedIds.filter((id) => doneIds.has(id)));
  if (busyIds.size < minIdsOfBacklog) return [];

  return [
    `In the last ${lastStretchSeconds} s of the wait, the application still worked on ${plural(busyIds.size, "id")} that had already had an effect. So this id may be stuck behind a backlog of repeated jobs.`,
  ];
}
