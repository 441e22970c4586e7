// Finds the *site* of each lost id: the request or the call at which its way (way.ts) has ended.
//
// Many faults can provoke one flaw of an application, and one fault can provoke several flaws. If a worker cancels an order
// that it cannot read, it does so after a lost request, a lost answer, and a crash of the database alike. So the faults say
// little about which flaw has lost an id, and a comparison with the ids that had their effects says more:
//
//   usual way      INSERT   LPUSH   BRPOP   SELECT   POST /mails
//   id 1           INSERT   LPUSH   BRPOP                           at SELECT, the first step that it lacks
//   id 2           INSERT   LPUSH   BRPOP   SELECT   refused        at a failed POST /mails
//   id 3           INSERT   LPUSH   BRPOP   SELECT   worker died    at BRPOP, the last write of that worker
//   id 4           INSERT   LPUSH                                   before BRPOP, because no worker has got it
//   id 5           INSERT   LPUSH   BRPOP   SELECT                  before POST /mails, which the worker has not tried
//
// A read changes nothing, so it does not matter whether a worker dies before or after it. And a worker that dies after a
// write leaves the same behind as one that has lost the answer to it, so both ids get the same site. If Minos cannot
// see the ids in the queue, a worker that dies after its first read is thus like one that has never got the id.
import { firstOfEach, maxShown } from "../../../checker/index.js";
import { createRandom } from "../../../common/index.js";
import { nodeEvents, type HistoryEvent, type TimeNs } from "../../../history/index.js";
import type { LossSite } from "../effects/events.js";
import { missingEffects, type Effects, type Submission, type TimedCall } from "../effects/submissions.js";
import type { TracedRequest } from "../requests/events.js";
import { RequestIndex } from "./requests.js";
import {
  broadcastKindsOf,
  isCall,
  isRead,
  isStep,
  isUsual,
  placeOfKind,
  untilLastCall,
  usualStepsOf,
  visitsOf,
  type UsualStep,
  type Visit,
} from "./usual-way.js";

/** The usual way is learned from at least `min` and at most `max` healthy ids. */
const healthyIds = { min: 5, max: 60 };
/** A caller that exits within this time of its last step with an id was still working on that id, whatever else it has done. */
const usualWorkNs = 2e9;
/** Calls and requests are timed by different processes, so their order is uncertain within this time. */
const maxSkewNs = 1e8;

/**
 * The first usual step that an id lacks. Minos may not have recognised the id in some requests, such as those to its queue. But
 * if a node is first seen with the id at some step, the id has passed all steps before that one. And a step that is often unseen
 * counts as made if the id was seen at any later one.
 */
function firstLackingStep(visits: readonly Visit[], usual: readonly UsualStep[]): UsualStep | undefined {
  const usualVisits = visits.filter((visit) => placeOfKind(visit, usual) !== -1);
  const furthestPlaceOf = (some: readonly Visit[]): number =>
    Math.max(0, ...some.map((visit) => placeOfKind(visit, usual)));
  const passedCount = furthestPlaceOf(firstOfEach(usualVisits, ({ caller }) => caller));
  const furthestPlace = furthestPlaceOf(usualVisits);

  const isMade = (step: UsualStep, place: number): boolean =>
    place < passedCount || (step.isOftenUnseen && place < furthestPlace) || visits.some((visit) => isStep(visit, step));
  return usual.find((step, place) => !isMade(step, place));
}

/**
 * A visit of the try in which an id was lost. The id may be delivered again afterwards, but such a later try ends sooner, because
 * the job finds nothing to do. So this takes the latest visit of each step, and of those the earliest, which no later try has repeated.
 */
function visitOfLastTry(visits: readonly Visit[], usual: readonly UsualStep[]): Visit | undefined {
  const made = usual.flatMap((step) => {
    const visit = visits.findLast((candidate) => isStep(candidate, step));
    return visit === undefined ? [] : { step, visit };
  });

  const isLastCaller = (caller: string): boolean => made.at(-1)?.step.callers.has(caller) === true;
  // A worker that enqueues its job for a retry repeats a step of the web server, which is no part of the worker's usual work.
  const ofLastCallers = made
    .filter(({ step, visit }) => isLastCaller(visit.caller) && [...step.callers].some(isLastCaller))
    .map(({ visit }) => visit);
  return ofLastCallers.toSorted((first, second) => first.timeNs - second.timeNs)[0];
}

/** What the search for sites knows about a whole run. */
interface Traffic {
  readonly usual: readonly UsualStep[];
  readonly exits: ReturnType<typeof nodeEvents>;
  readonly calls: readonly TimedCall[];
  /** The requests that have named no id and got no answer, although they have reached their server. Their callers have then reconnected. */
  readonly unanswered: readonly TracedRequest[];
}

/**
 * Marks the last step of a service as done if the server has carried it out, because another service takes the id from there,
 * whether or not the answer has arrived. If Minos has seen no answer, the server's later refusal of a duplicate shows the same.
 */
function withHandovers(visits: readonly Visit[], usual: readonly UsualStep[]): readonly Visit[] {
  return visits.map((visit, index) => {
    const place = placeOfKind(visit, usual);
    // A standby worker has made no step of any healthy id, so Minos cannot tell where its part ends.
    const isOwnStep = usual[place]?.outcome === "done" && usual[place].callers.has(visit.caller);
    const handsOver = isOwnStep && usual[place + 1]?.callers.has(visit.caller) === false;
    if (!handsOver || isRead(visit.kind) || isCall(visit)) return visit;

    const isDuplicate = ({ kind, outcome }: Visit): boolean => kind === visit.kind && outcome === "empty";
    const isStored =
      visit.isCarriedOut === true || (visit.outcome === "unanswered" && visits.slice(index).some(isDuplicate));
    return isStored ? { ...visit, outcome: "done" } : visit;
  });
}

/**
 * Whether a request of the `lacking` step may have taken an id from its queue without Minos seeing that. Such a request names its
 * id only in its answer. It counts even if its caller has given it up shortly before the id came, because the server may not have
 * noticed the end of the connection yet. If the server has died too, it may just as well have lost the id itself.
 */
function mayBeTakenUnseen(lacking: UsualStep, { timeNs }: Visit, { unanswered, exits }: Traffic): boolean {
  const isNear = ({ time }: { readonly time: TimeNs }): boolean => Math.abs(time - timeNs) <= usualWorkNs;
  if (isRead(lacking.kind) || exits.some(({ node, time }) => node === lacking.server && time >= timeNs)) return false;

  const hadEndedBefore = (request: TracedRequest): boolean =>
    exits.some(({ node, time }) => node === request.caller && time >= request.time && time < timeNs);
  return unanswered.some((request) => request.kind === lacking.kind && isNear(request) && !hadEndedBefore(request));
}

/** Whether the caller of `lastTry` has died in the middle of its usual work on an id. `visits` are all that it has made with that id. */
function hasDiedAtWork(lastTry: Visit, visits: readonly Visit[], { usual, exits, calls }: Traffic): boolean {
  const exit = exits.find(({ node, time }) => node === lastTry.caller && time >= lastTry.timeNs);
  if (exit === undefined) return false;

  // The request that was under way at the exit has no answer.
  const last = visits.findLast(
    (visit) => visit.timeNs <= exit.time && (isUsual(visit, usual) || visit.outcome !== "unanswered"),
  );
  // A failed call only keeps the worker at its job for longer.
  if (last === undefined || !(isUsual(last, usual) || isCall(last))) return false;

  // A worker that has left the usual way, and is then back at an earlier step, has died in a later try than the one that lost the id.
  const hasLeftWay = visits.some(
    (visit) => visit.timeNs > lastTry.timeNs && visit.timeNs < last.timeNs && !isUsual(visit, usual) && !isCall(visit),
  );
  const placeOf = (visit: Visit): number => usual.findIndex((step) => isStep(visit, step));
  if (hasLeftWay && !isCall(last) && placeOf(last) < placeOf(lastTry)) return false;

  const doneByNs = last.timeNs + usualWorkNs;
  const hasGoneOn = ({ caller, timeNs }: TimedCall): boolean =>
    caller === last.caller && timeNs > doneByNs && timeNs < exit.time;
  // Without any calls, only the time can tell a slow job from one that had long been dropped.
  return exit.time <= doneByNs || (calls.length > 0 && !calls.some(hasGoneOn));
}

/** The call that has failed in the last try of an id, and has not succeeded since. */
function failedCallOf(lastTry: Visit, visits: readonly Visit[]): Visit | undefined {
  const lastByRoute = firstOfEach(visits.filter(isCall).toReversed(), ({ kind }) => kind);
  return lastByRoute.find(({ outcome, timeNs }) => outcome === "failed" && timeNs >= lastTry.timeNs - maxSkewNs);
}

/**
 * The usual steps that a node has made with an id. Minos does not recognise each id in each request. So if it has seen the node
 * at some step, the node's earlier usual steps count as made too.
 */
function stepsMadeBy(caller: string, visits: readonly Visit[], usual: readonly UsualStep[]): readonly UsualStep[] {
  const isSeen = (step: UsualStep): boolean => visits.some((visit) => isStep(visit, step));
  return usual.slice(0, usual.findLastIndex(isSeen) + 1).filter((step) => isSeen(step) || step.callers.has(caller));
}

/** The refusal of a usual write, such as a lock or a claim, after which no try of the id has got past that write. */
function finalRefusalOf(visits: readonly Visit[], usual: readonly UsualStep[]): Visit | undefined {
  const isRefusal = (visit: Visit): boolean =>
    visit.outcome === "empty" && !isRead(visit.kind) && placeOfKind(visit, usual) !== -1 && !isUsual(visit, usual);

  const last = visits.findLast(isRefusal);
  if (last === undefined) return undefined;

  const isPastWrite = (visit: Visit): boolean =>
    isCall(visit) ||
    placeOfKind(visit, usual) === placeOfKind(last, usual) + 1 ||
    (visit.kind === last.kind && visit.isCarriedOut === true);
  const ending = visits.slice(visits.findLastIndex(isPastWrite) + 1);
  return ending.find((visit) => isRefusal(visit) && visit.kind === last.kind);
}

/**
 * The lock or the claim that has turned the later tries of an id away, because the node of its last try has not given it back.
 * Undefined if that node has written anything else, which may have ended the id's work, as a cancellation does.
 */
function unreleasedStepOf(
  lastTry: Visit,
  visits: readonly Visit[],
  usual: readonly UsualStep[],
): UsualStep | undefined {
  const refusal = finalRefusalOf(visits, usual);
  if (refusal === undefined) return undefined;

  // A web server that turns a second submit of the id away has nothing to do with the worker of the last try.
  const refusedStep = usual[placeOfKind(refusal, usual)];
  if (refusedStep?.callers.has(lastTry.caller) !== true) return undefined;

  const writes = visits.filter(
    ({ caller, kind, timeNs, isCarriedOut = false }) =>
      caller === lastTry.caller && timeNs < refusal.timeNs && isCarriedOut && !isRead(kind),
  );
  const hasOtherWrite = writes.some(
    ({ kind, timeNs }) => timeNs > lastTry.timeNs && !usual.some((step) => step.kind === kind),
  );
  // One statement that sets the state of an order may first claim it, and then cancel it.
  const claimIndex = writes.findLastIndex(({ kind }) => kind === refusal.kind);
  const hasRepeatedClaim = writes[claimIndex - 1]?.kind === refusal.kind;

  return hasOtherWrite || hasRepeatedClaim ? undefined : refusedStep;
}

type Site = Omit<LossSite, "ids">;

const siteAt = (step: UsualStep): Site => ({
  site: `at ${step.kind}`,
  step: step.kind,
  ...(!isCall(step) && { request: step.kind }),
});
const siteBefore = ({ kind }: Pick<UsualStep, "kind">): Site => ({ site: `before ${kind}`, step: kind });

/** The possible sites of an id, the likeliest first. None if it has made all the usual steps. */
function possibleSitesOf(seenVisits: readonly Visit[], traffic: Traffic): readonly Site[] {
  const { usual } = traffic;
  const visits = withHandovers(seenVisits, usual);
  const lacking = firstLackingStep(visits, usual);
  const lastTry = visitOfLastTry(visits, usual);
  if (lacking === undefined) return [];
  if (lastTry === undefined) return [siteAt(lacking)];

  const failedCall = failedCallOf(lastTry, visits);
  const ofFailedCall =
    failedCall === undefined ? [] : [{ site: `at a failed ${failedCall.kind}`, step: failedCall.kind }];

  const ofCaller = visits.filter(({ caller }) => caller === lastTry.caller);
  // Once another service has tried the next step, the id no longer depends on the node that has handed it over.
  const isHandedOver = !lacking.callers.has(lastTry.caller) && visits.some(({ kind }) => kind === lacking.kind);
  if (!isHandedOver && hasDiedAtWork(lastTry, ofCaller, traffic)) {
    const made = stepsMadeBy(lastTry.caller, ofCaller, usual);
    const lastWrite = made.findLast(({ kind }) => !isRead(kind));
    // A worker that has only read leaves the same behind as one that has died before its first request with the id.
    const ofDeath = lastWrite === undefined ? siteBefore(made[0] ?? lastTry) : siteAt(lastWrite);
    return [ofDeath, ...ofFailedCall];
  }

  // A node that has made all its own steps holds no lock or claim that could keep the id from the next one.
  const unreleased = lacking.callers.has(lastTry.caller) ? unreleasedStepOf(lastTry, visits, usual) : undefined;
  if (unreleased !== undefined) return [siteAt(unreleased), ...ofFailedCall];
  if (ofFailedCall.length > 0) return ofFailedCall;

  return [siteAroundLackingStep(lacking, lastTry, visits, traffic)];
}

/** The site of an id whose way simply ends: the step that it lacks, the time before that step, or the step that came last. */
function siteAroundLackingStep(lacking: UsualStep, lastTry: Visit, visits: readonly Visit[], traffic: Traffic): Site {
  const { usual } = traffic;
  const before = siteBefore(lacking);
  const ofCallers = visits.filter(({ caller, kind }) => lacking.callers.has(caller) || kind === lacking.kind);
  if (ofCallers.length === 0) return mayBeTakenUnseen(lacking, lastTry, traffic) ? siteAt(lacking) : before;

  // A node may have lost its connection before it had read its last answer.
  const previous = usual[usual.indexOf(lacking) - 1];
  const isCutOff =
    previous?.keepsConnection === true && visits.findLast((visit) => isStep(visit, previous))?.endsConnection === true;
  // Minos sees each try of a call, so a missing one was never made.
  if (isCall(lacking)) return isCutOff ? siteAt(previous) : before;

  // A node may fail at a request without sending it, because the server is down. But that needs a sign that it has got the id.
  const hasOnlyFetched = isCutOff && ofCallers.every((visit) => isStep(visit, previous));
  return siteAt(hasOnlyFetched ? previous : lacking);
}

interface LocatedId {
  readonly id: string;
  readonly sites: readonly Site[];
  /** The requests with the id that the node of its last try has made. */
  readonly requests: readonly TracedRequest[];
}

/** Says how many earlier runs of a hunt were reported with this site first. */
type CountOfRuns = (site: string) => number;

const siteOfGroup = ([first]: readonly LocatedId[]): string => first?.sites[0]?.site ?? "";

/**
 * Whether the ids of one site cannot all have been lost along with the others. A worker may have taken an id in the same batch as
 * another, and both then share a request of that worker. One that was lost before a request may also have waited behind another.
 */
function isIndependent(alike: readonly LocatedId[], all: readonly LocatedId[]): boolean {
  const ofOthers = new Set(all.filter((other) => !alike.includes(other)).flatMap(({ requests }) => requests));
  const isOfOwnBatch = ({ requests }: LocatedId): boolean => !requests.some((request) => ofOthers.has(request));
  return siteOfGroup(alike).startsWith("at ") && alike.some(isOfOwnBatch);
}

/**
 * A hunt knows a run by its first site, so a frequent flaw would hide a rarer one in the same runs. Of the independent sites,
 * the one that has been first least often therefore moves to the front.
 */
function withRarestFirst(groups: readonly (readonly LocatedId[])[], countOfRuns: CountOfRuns) {
  const candidates = groups.filter((alike, index) => index === 0 || isIndependent(alike, groups.flat()));
  const [rarest] = candidates.toSorted(
    (first, second) => countOfRuns(siteOfGroup(first)) - countOfRuns(siteOfGroup(second)),
  );

  return rarest === undefined ? groups : [rarest, ...groups.filter((alike) => alike !== rarest)];
}

/**
 * Groups the ids by their likeliest site. A worker may die just after a failed call, and either may have lost the id. If that call
 * alone has lost other ids of the run, nothing speaks for a second flaw. So the site of such a death comes last, where it does not
 * name the bug. It stays in the list, so that a parked bug cannot hide a flaw there.
 */
function groupedBySite(located: readonly LocatedId[], countOfRuns: CountOfRuns): readonly (readonly LocatedId[])[] {
  const certain = new Set(located.flatMap(({ sites }) => (sites.length === 1 ? sites.map(({ site }) => site) : [])));
  const hasOtherExplanation = ({ sites }: LocatedId): boolean => sites.slice(1).some(({ site }) => certain.has(site));

  const groups = [...Map.groupBy(located, ({ sites }) => sites[0]?.site).values()];
  const doubtful = groups.filter((alike) => alike.every(hasOtherExplanation));
  const others = groups.filter((alike) => !doubtful.includes(alike));
  return [...withRarestFirst(others, countOfRuns), ...doubtful];
}

/** At most `count` of the items, and always the same ones. Every second or fourth id could leave out a worker, if they take their jobs in turns. */
const sampleOf = <Item>(items: readonly Item[], count: number): readonly Item[] =>
  createRandom(0, "healthy ids").shuffle(items).slice(0, count);

/**
 * The sites of the accepted ids that lack an effect, in the order of their first ids. The first is most likely that of the
 * flaw, because further ids may only have been in the same batch, or have waited behind it. Empty if Minos has not seen the ids
 * in the requests between the services, or too few healthy ones. `events` are those of the history. In a hunt, `countOfRuns` may put
 * another site first.
 */
export function sitesOfLosses(
  effects: Effects,
  requests: readonly TracedRequest[],
  events: readonly HistoryEvent[],
  countOfRuns: CountOfRuns = () => 0,
): readonly LossSite[] {
  const lost = new Set(missingEffects(effects, () => true).map(({ submission }) => submission));
  const healthy = effects.submissions.all.filter((submission) => submission.accepted !== null && !lost.has(submission));
  if (lost.size === 0 || healthy.length < healthyIds.min) return [];

  const index = new RequestIndex(requests, effects);
  const attempts = effects.calls.filter(({ result }) => result !== "lookup");
  const callsById = Map.groupBy(
    attempts.flatMap((call) => call.ids.map((id) => ({ id, call }))),
    ({ id }) => String(id),
  );
  const allVisitsOf = (submission: Submission): readonly Visit[] => {
    const calls = callsById.get(submission.id)?.map(({ call }) => call) ?? [];
    return visitsOf(submission, calls, index);
  };

  const sample = sampleOf(healthy, healthyIds.max);
  const broadcastKinds = broadcastKindsOf(sample.map(allVisitsOf));
  const wayOf = (submission: Submission): readonly Visit[] =>
    allVisitsOf(submission).filter(({ kind, isPushed = false }) => !(isPushed && broadcastKinds.has(kind)));

  const healthyWays = sample.map(wayOf);
  const usual = usualStepsOf(
    effects.promise.source === "both" ? healthyWays : healthyWays.map(untilLastCall),
    requests,
  );
  if (usual.every(isCall)) return [];

  const unanswered = requests
    .filter(({ ids, answer }) => ids.length === 0 && answer === undefined)
    .filter(({ broken }) => broken !== "request-lost" && broken !== "request-withheld")
    .filter((request) => index.endsConnection(request));
  const traffic = { usual, exits: nodeEvents(events, "exited"), calls: effects.calls, unanswered };
  const located = [...lost].map((submission): LocatedId => {
    const way = wayOf(submission);
    const lastCaller = visitOfLastTry(way, usual)?.caller;
    const ofId = [...index.certainRequestsOf(Number(submission.id))];
    const ofLastCaller = ofId.filter(({ caller }) => caller === lastCaller);
    return { id: submission.id, sites: possibleSitesOf(way, traffic), requests: ofLastCaller };
  });
  return groupedBySite(located, countOfRuns).map((alike) => ({
    ...alike[0]?.sites[0],
    ids: alike.slice(0, maxShown).map(({ id }) => id),
  }));
}
