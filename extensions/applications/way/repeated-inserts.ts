// Finds the ids that an application has stored twice.
//
// Two flaws look the same at the outside service, which gets one id under two idempotency keys:
//
//   a new key for each try      INSERT            POST, answer lost      POST
//   two rows for one id         INSERT, answer lost   INSERT      POST   POST
//
// In the second case each row has a key of its own, and the calls are not at fault. Only the requests tell the two apart.
import { groupBy } from "../../../checker/index.js";
import type { RepeatedInsert } from "../effects/events.js";
import type { Effects } from "../effects/submissions.js";
import type { TracedRequest } from "../requests/events.js";
import { isInsert } from "../requests/protocols/sql.js";
import { emptyAnswer, endOf } from "./requests.js";

/** The ids that the outside service has carried out twice on one route. */
export function idsWithTwoEffects({ calls }: Pick<Effects, "calls">): readonly number[] {
  const effects = calls
    .filter(({ result }) => result === "carried-out")
    .flatMap(({ ids, route }) => ids.map((id) => ({ id, route })));

  const seconds = [...groupBy(effects, ({ id, route }) => `${id} ${route}`).values()].flatMap(
    (alike) => alike[1] ?? [],
  );
  return [...new Set(seconds.map(({ id }) => id))];
}

function mayHaveAddedRow({ answer, broken }: TracedRequest): boolean {
  if (broken === "request-lost") return false;
  return answer === undefined || !(answer.summary.startsWith("error") || emptyAnswer.test(answer.summary));
}

/** A transaction may still have been rolled back after the answer. */
const hasAddedRow = ({ answer, transaction }: TracedRequest): boolean =>
  answer !== undefined && transaction === undefined;

/** Only the first kind of insert with an id counts. A later one belongs to the work on that id, which may rightly be tried again. */
export function repeatedInsertsOf(
  ids: readonly number[],
  requests: readonly TracedRequest[],
): readonly RepeatedInsert[] {
  const inserts = requests.filter((request) => isInsert(request.kind) && mayHaveAddedRow(request));
  const named = inserts
    .toSorted((first, second) => first.time - second.time)
    .flatMap((request) => request.ids.map((id) => ({ id, request })));
  const byId = groupBy(named, ({ id }) => id);

  return ids.flatMap((id) => {
    const ofId = byId.get(id)?.map(({ request }) => request) ?? [];
    const [first, second] = ofId.filter(({ kind }) => kind === ofId[0]?.kind);
    if (first === undefined || second === undefined) return [];

    const isCertain = hasAddedRow(first) && hasAddedRow(second);
    return { id: String(id), kind: first.kind, from_ns: first.time, to_ns: endOf(second), is_certain: isCertain };
  });
}
