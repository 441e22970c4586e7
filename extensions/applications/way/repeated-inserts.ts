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
import type { Effects, Submission } from "../effects/submissions.js";
import type { TracedRequest } from "../requests/events.js";
import { isPlainInsert } from "../requests/protocols/sql.js";
import { emptyAnswer, endOf, momentOf } from "./requests.js";

/** The submissions whose ids the outside service has carried out twice on one route. */
export function submissionsWithTwoEffects({ calls, submissions }: Effects): readonly Submission[] {
  const effects = calls
    .filter(({ result }) => result === "carried-out")
    .flatMap(({ ids, route }) => ids.map((id) => ({ id, route })));

  const seconds = [...groupBy(effects, ({ id, route }) => `${id} ${route}`).values()].flatMap(
    (alike) => alike[1] ?? [],
  );
  return [...new Set(seconds.flatMap(({ id }) => submissions.find(String(id), null) ?? []))];
}

function mayHaveAddedRow({ answer, broken }: TracedRequest): boolean {
  if (broken === "request-lost") return false;
  return answer === undefined || !(answer.summary.startsWith("error") || emptyAnswer.test(answer.summary));
}

/** Whether an insert has certainly added its row. One in a transaction may still have been rolled back after its answer. */
const hasAddedRow = ({ answer, transaction }: TracedRequest): boolean =>
  answer !== undefined && transaction === undefined;

/**
 * The ids that were inserted twice by the node that has got them first, beginning during their submit. Any other insert belongs to the
 * work on an id, which may rightly be tried again.
 */
export function repeatedInsertsOf(
  submissions: readonly Submission[],
  requests: readonly TracedRequest[],
): readonly RepeatedInsert[] {
  const named = requests.flatMap((request) => request.ids.map((id) => ({ id: String(id), request })));
  const byId = groupBy(named, ({ id }) => id);

  return submissions.flatMap(({ id, submits: [submit] }) => {
    const momentNs = (request: TracedRequest): number => momentOf(request, submit.callNs);
    const ofId = (byId.get(id) ?? [])
      .map(({ request }) => request)
      .toSorted((one, other) => momentNs(one) - momentNs(other));
    const inserts = ofId.filter((request) => isPlainInsert(request.kind) && mayHaveAddedRow(request));
    const [first, second] = inserts.filter(({ kind }) => kind === inserts[0]?.kind);
    if (first === undefined || second === undefined) return [];

    const isOfSubmit = first.caller === ofId[0]?.caller && first.time <= (submit.returnNs ?? Infinity);
    if (!isOfSubmit) return [];

    const isCertain = hasAddedRow(first) && hasAddedRow(second);
    return { id, kind: first.kind, from_ns: first.time, to_ns: endOf(second), is_certain: isCertain };
  });
}
