// Finds the ids that an application has stored twice.
//
// Two flaws look the same at the outside service, which gets one id under two idempotency keys:
//
//   a new key for each try      INSERT            POST, answer lost      POST
//   two rows for one id         INSERT, answer lost   INSERT      POST   POST
//
// In the second case each row has a key of its own, and the calls are not at fault. Only the requests tell the two apart.
import type { RepeatedInsert } from "../effects/events.js";
import type { Effects, Submission, TimedCall } from "../effects/submissions.js";
import type { TracedRequest } from "../requests/events.js";
import { isPlainInsert } from "../requests/protocols/sql.js";
import { emptyAnswer, endOf, momentOf } from "./requests.js";

/** The submissions whose ids the outside service has carried out twice on one route. */
export function submissionsWithTwoEffects({ calls, submissions }: Effects): readonly Submission[] {
  const effects = calls
    .filter(({ result }) => result === "carried-out")
    .flatMap(({ ids, route }) => ids.map((id) => ({ id, route })));

  const seconds = [...Map.groupBy(effects, ({ id, route }) => `${id} ${route}`).values()].flatMap(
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

interface DoubleInsert {
  readonly first: TracedRequest;
  readonly second: TracedRequest;
}

/** Whether the node that has sent both inserts has made one of these calls in between. */
const hasCallBetween = ({ first, second }: DoubleInsert, calls: readonly TimedCall[]): boolean =>
  calls.some(({ caller, timeNs }) => caller === first.caller && first.time < timeNs && timeNs < second.time);

/** The first two requests of each kind of insert that the node which has got an id first has repeated, beginning during its submit. */
function doubleInsertsOf(
  { submits: [submit] }: Submission,
  requests: readonly TracedRequest[],
): readonly DoubleInsert[] {
  const momentNs = (request: TracedRequest): number => momentOf(request, submit.callNs);
  const inOrder = requests.toSorted((one, other) => momentNs(one) - momentNs(other));

  // An insert of any other node belongs to the work on an id, which may rightly be tried again.
  const ofFirstNode = inOrder.filter(({ caller }) => caller === inOrder[0]?.caller);
  const inserts = ofFirstNode.filter((request) => isPlainInsert(request.kind) && mayHaveAddedRow(request));

  return [...Map.groupBy(inserts, ({ kind }) => kind).values()].flatMap(([first, second]) => {
    if (first === undefined || second === undefined) return [];
    return first.time <= (submit.returnNs ?? Infinity) ? { first, second } : [];
  });
}

/**
 * The `duplicated` ids that were inserted twice. A kind of insert does not count if most other accepted ids have it twice too, as in
 * an application that stores two lines for each order. Neither does one with which a node notes each of its own calls.
 */
export function repeatedInsertsOf(
  duplicated: readonly Submission[],
  { submissions, calls }: Effects,
  requests: readonly TracedRequest[],
): readonly RepeatedInsert[] {
  const named = requests.flatMap((request) => request.ids.map((id) => ({ id: String(id), request })));
  const byId = Map.groupBy(named, ({ id }) => id);
  const doublesOf = (submission: Submission) =>
    doubleInsertsOf(submission, byId.get(submission.id)?.map(({ request }) => request) ?? []);

  const duplicates = new Set(duplicated);
  const healthy = submissions.all.filter((submission) => submission.accepted !== null && !duplicates.has(submission));
  const ofHealthy = Map.groupBy(healthy.flatMap(doublesOf), ({ first }) => first.kind);
  const isUsual = (kind: string): boolean => (ofHealthy.get(kind)?.length ?? 0) > healthy.length / 2;

  return duplicated.flatMap((submission) => {
    const ofId = calls.filter(({ ids }) => ids.includes(Number(submission.id)));
    const unusual = doublesOf(submission).find(
      (double) => !isUsual(double.first.kind) && !hasCallBetween(double, ofId),
    );
    if (unusual === undefined) return [];

    const { first, second } = unusual;
    const isCertain = hasAddedRow(first) && hasAddedRow(second);
    return { id: submission.id, kind: first.kind, from_ns: first.time, to_ns: endOf(second), is_certain: isCertain };
  });
}
