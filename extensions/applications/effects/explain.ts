// Words the violations of the model `effects`. Each message says what happened to one id: when it was submitted, and
// which calls or listings show its effects. A hint follows where the evidence points to a remedy.
import { formatDuration } from "../../../common/index.js";
import { nodeEvents, type DeclaredEvent, type HistoryEvent, type Operation } from "../../../history/index.js";
import {
  clientOf,
  describeWith,
  seconds,
  violationAt,
  type Clock,
  type Violation,
  type ViolationClass,
} from "../../../checker/index.js";
import { hitLanded } from "../cells/events.js";
import { adviceOnAnswers, adviceOnSteps, firstSeriesOf } from "./first-id.js";
import { describeWebhook } from "../webhooks/evidence.js";
import { deliveryOf } from "./promise.js";
import { hasSucceeded, routeOf } from "./routes.js";
import {
  atDisturbedWebhook,
  callsOf,
  overtakingOf,
  windowOfDuplicate,
  windowOfLoss,
  windowUntil,
  type Overtaking,
} from "./windows.js";
import {
  firstPossibleSubmit,
  type Effects,
  type EffectSequence,
  type MissingEffect,
  type Occurrence,
  type Submission,
  type TimedCall,
} from "./submissions.js";
import { triesAheadOf } from "./refused-for-good.js";
import { atBrokenRequest } from "./broken-requests.js";
import {
  insertsRepeated,
  isIdempotentMethod,
  type EffectsAwaited,
  type LossSite,
  type RepeatedInsert,
} from "./events.js";

export const modelName = "effects";

/** The first effect of an id. */
export interface FirstEffect {
  readonly submission: Submission;
  readonly occurrence: Occurrence;
}

/** A missing effect, with the request or the call at which its id was lost, if the run has found that out (../way/sites.ts). */
export type LocatedLoss = MissingEffect & Omit<LossSite, "ids">;

/** Formats the moment of an operation, as in `at 1.203 s`. */
type At = Parameters<Parameters<typeof describeWith>[1]>[0];

const troubleClauses = {
  "lose-answer": ", whose answer Minos dropped",
  hold: ", which Minos held",
  refuse: ", which Minos refused",
  throttle: ", which Minos refused with a rate limit",
  "fail-after": ", which Minos answered with 500 after the work was done",
  "refuse-id": ", which Minos refused",
  "refuse-id-for-good": ", which Minos refused for good",
} as const;

/** Names a call, as in `POST /charges by relay-1 at 1.203 s, whose answer Minos dropped`. */
function describeCall({ method, path, caller, timeNs, trouble }: TimedCall): string {
  const request = `${method} ${path === "" ? "/" : path}`;
  return `${request} by ${caller} at ${seconds(timeNs)}${trouble === undefined ? "" : troubleClauses[trouble]}`;
}

/** A sentence on an id that may have blocked the others, with a space before it. Empty if there are no tries. */
function describeTries(tries: readonly TimedCall[]): string {
  const [first] = tries;
  if (first === undefined) return "";
  return ` It may be waiting behind the id ${first.ids[0]}, which Minos refused for good from ${seconds(first.timeNs)} on, and which the application tried ${tries.length} times.`;
}

/** Says how an id was submitted, as a sentence. */
function describeSubmits({ id, submits, accepted }: Submission, at: At): string {
  const [first] = submits;
  const submitted = `The id ${id} was submitted by ${clientOf(first)} ${at(first, "call")}`;
  if (submits.length === 1) return `${submitted}, ${accepted === null ? "without a definite answer" : "and accepted"}.`;

  const again = `${submitted}, and again after ${first.outcome === "fail" ? "a refusal" : "an indeterminate answer"}`;
  return accepted === null ? `${again}.` : `${again}. It was accepted ${at(accepted)}.`;
}

/** Why the outside service could not recognise the second call as a repeat. */
function remedyOf(first: TimedCall, second: TimedCall): string {
  if (first.method === "MAIL" && first.trouble !== undefined && first.idempotency_key === undefined)
    return "SMTP has no idempotency keys, so a sender that tries again can promise only at-least-once. If your receivers drop repeats by their Message-ID, name that header in the option idempotency_keys.";

  const firstKey = first.idempotency_key;
  const secondKey = second.idempotency_key;
  const lacksKey = firstKey === undefined || secondKey === undefined;
  if (lacksKey && isIdempotentMethod(first.method) && (first.path !== second.path || first.digest !== second.digest))
    return `A ${first.method} is a repeat only if it has the same address and the same body, but these two differed in their ${first.path === second.path ? "queries or bodies" : "paths"}. Build the request once and send it with each try, or send the same header Idempotency-Key. If a new body only replaces the old one, give the route \`idempotent: true\`.`;
  if (lacksKey && first.trouble === undefined)
    return "Minos did not disturb the first call, so look for what made the application repeat its work, such as a crash or a failed commit. If a repeat cannot be ruled out, exactly once needs an idempotency key: send the same header Idempotency-Key with each try.";
  if (lacksKey)
    return "A caller without an answer cannot know whether its call was carried out, so exactly once needs an idempotency key: send the same header Idempotency-Key with each try.";
  if (firstKey === secondKey)
    return "The calls had the same idempotency key, but the service was told to ignore keys. Exactly once needs a service that honours them.";
  return `The calls had different idempotency keys, "${firstKey}" and "${secondKey}". Exactly once needs the same key for each try of one id.`;
}

/**
 * The site of a duplicate, or null if the faults must tell its bug apart. Exactly once needs the same idempotency key for each try,
 * so a route without one is a single bug, whatever has made the application try again. An application that looks its ids
 * up may do without keys, and so may one that promises less.
 */
function siteOfDuplicate(
  effects: Effects,
  { submits }: Submission,
  first?: TimedCall,
  second?: TimedCall,
): string | null {
  const reliesOnKeys =
    deliveryOf(effects.promise, second?.route) === "exactly-once" &&
    !effects.calls.some(({ result }) => result === "lookup");
  // The application may have taken a second submit for new work, which no key of a call can prevent.
  if (!reliesOnKeys || submits.length > 1 || first === undefined || second === undefined) return null;

  const route = second.route ?? second.method;
  if (first.idempotency_key === undefined || second.idempotency_key === undefined)
    return `at ${route} without an idempotency key`;
  return first.idempotency_key === second.idempotency_key ? null : `at ${route} with a new idempotency key`;
}

/** The site of a duplicate whose id was stored twice by requests of this kind. */
export const siteOfInsert = (kind: string): string => `at a repeated ${kind}`;

function describeOvertaking({ count, timeNs }: Overtaking): string {
  return count === 1
    ? `A later id on its key had its effect by ${seconds(timeNs)}.`
    : `Of ${count} ids that followed it on its key, most had their effects by ${seconds(timeNs)}.`;
}

/** Says what may have freed an id after the wait for it: the end of these `tries`, a restart of some nodes, or else the next ids. */
function describeLateEffect(timeNs: number, tries: readonly TimedCall[], restarted: readonly string[]): string {
  const seen = `Minos saw its effect only at ${seconds(timeNs)}`;
  if (tries.length > 0) return `${seen}.${describeTries(tries)}`;
  if (restarted.length > 0) return `${seen}, after a restart of ${restarted.join(" and ")}.`;
  return `${seen}, when the load had begun again, so such a job may wait for ever if no other follows it.`;
}

/** Whether the missing effects may only be late, because neither the user nor the client has ruled that out. */
export const isOnlyOverdue = (awaited: EffectsAwaited | undefined): boolean =>
  awaited?.outcome === "stopped" && awaited.is_bound_assumed === true;

/** The class of a missing effect, and the sentences on why Minos has stopped waiting for it. */
function describeWait(awaited: EffectsAwaited | undefined) {
  if (awaited === undefined) return { name: "lost effect", wait: "", hints: [] };
  if (awaited.outcome === "no-work-left")
    return {
      name: "lost effect",
      wait: " All faults were healed, and the client said that no work was left.",
      hints: [],
    };

  const bound = formatDuration(awaited.bound_ms);
  const wait = ` All faults were healed, and no further effect had arrived for ${bound}.`;
  if (isOnlyOverdue(awaited)) {
    const hint =
      "It may only be late. To decide that, state --recovery-bound, or give the client the function settled.";
    return { name: "overdue effect", wait, hints: [hint] };
  }

  const hint = `If the application may take longer than ${bound} to try again, raise --recovery-bound.`;
  return { name: "lost effect", wait, hints: [hint] };
}

/** A retry that comes only after the first fault has escaped the check of the first ids (first-id.ts). */
const hintOnAnswers = `If the first answer has caused an error, ${adviceOnAnswers}.`;
const hintOnInsert =
  "The application has sent the insert of this id twice. An insert without an answer may have been stored, so a second one needs a unique constraint.";
const hintOnConflict =
  "Minos answered a repeat with 409, because a call with its key was still open. If your provider never does that, give the route conflicts: false.";
const hintOnOptionalRoute = "If the promise does not cover that route, give it effect: false in the option routes.";

/** Words the violations of one source of effects (promise.ts). */
export class Explainer {
  readonly #insertsById: ReadonlyMap<string, RepeatedInsert>;

  constructor(
    private readonly effects: Effects,
    private readonly clock: Clock | undefined,
    private readonly events: readonly HistoryEvent[],
  ) {
    const { inserts = [] } = insertsRepeated.in(events)[0]?.detail ?? {};
    this.#insertsById = new Map(inserts.map((insert) => [insert.id, insert]));
  }

  /**
   * The repeated insert that explains why two calls with an id have had different keys. If the first insert may not have been
   * stored, a disturbed first call is the likelier cause.
   */
  guiltyInsertOf({ id, submits }: Submission, first: Occurrence, second: Occurrence): RepeatedInsert | undefined {
    if (submits.length > 1 || first.call?.idempotency_key === second.call?.idempotency_key) return undefined;

    const insert = this.#insertsById.get(id);
    return insert?.is_certain === true || first.call?.trouble === undefined ? insert : undefined;
  }

  duplicate(sequence: EffectSequence, submission: Submission, first: Occurrence, second: Occurrence): Violation {
    const { listing, occurrences } = sequence;
    const count = occurrences.filter(({ id }) => id === second.id).length;
    const times = count === 2 ? "twice" : `${count} times`;
    const further = count === 2 ? "" : ` The other ${count === 3 ? "call" : "calls"} came later.`;

    const insert = this.guiltyInsertOf(submission, first, second);
    const message = (at: At): string => {
      const evidence =
        first.call !== undefined && second.call !== undefined
          ? `The outside service carried it out ${times}: for ${describeCall(first.call)}, and again for ${describeCall(second.call)}.${further}`
          : `${this.#listed(listing, at)} had it ${times}.${this.#disturbance(submission)}`;
      return `${describeSubmits(submission, at)} ${evidence}${this.#webhook(submission)}`;
    };

    const ofCalls = first.call !== undefined && second.call !== undefined ? [remedyOf(first.call, second.call)] : [];
    const hints = [
      ...(insert === undefined ? ofCalls : [hintOnInsert]),
      ...(first.call?.trouble === undefined && first.call?.digest !== second.call?.digest ? [adviceOnSteps] : []),
      ...(callsOf(this.effects, submission).some(({ result }) => result === "conflict") ? [hintOnConflict] : []),
      ...(firstSeriesOf(this.effects).some(([call]) => call === first.call) ? [hintOnAnswers] : []),
      ...(submission.submits.length > 1
        ? ["The option resubmit says that the application recognises an id that it already has."]
        : []),
    ];
    const violation = this.#violation(
      "duplicate effect",
      submission.submits,
      listing,
      second.call?.timeNs,
      message,
      hints,
    );
    const ofRoute = this.#onRoute(second.call?.route);
    const seenNs = violation.timeNs ?? 0;
    if (insert !== undefined) {
      const { kind, from_ns: likelyNs, to_ns: toNs } = insert;
      const ofInsert = {
        fromNs: submission.submits[0].callNs,
        likelyNs,
        toNs,
        site: siteOfInsert(kind),
        requestOfSite: kind,
        step: kind,
      };
      return { ...violation, window: atBrokenRequest(ofInsert, ofRoute, submission, toNs, this.events) };
    }

    const site = siteOfDuplicate(this.effects, submission, first.call, second.call);
    const step = second.call?.route;
    const window = {
      ...atDisturbedWebhook(windowOfDuplicate(ofRoute, submission, seenNs, this.events), ofRoute, submission),
      ...(site !== null && { site }),
      ...(step !== undefined && { step }),
    };
    return { ...violation, window: atBrokenRequest(window, ofRoute, submission, seenNs, this.events) };
  }

  /** `repeat` has the idempotency key of an earlier call, and another body. */
  otherBody(submission: Submission, repeat: TimedCall): Violation {
    const ofRoute = this.#onRoute(repeat.route);
    const key = repeat.idempotency_key;
    const first = ofRoute.calls.find((call) => call.result === "carried-out" && call.idempotency_key === key);
    const earlier = first === undefined ? "a call during the boot" : describeCall(first);
    const message = (at: At): string =>
      `${describeSubmits(submission, at)} The idempotency key "${key}" came with one body in ${earlier}, and with another in ${describeCall(repeat)}.`;

    const hint =
      "The option same_body says that the provider refuses this. Build the body once, and send it with each try.";
    const violation = this.#violation("key with two bodies", submission.submits, null, repeat.timeNs, message, [hint]);
    return { ...violation, window: windowOfDuplicate(ofRoute, submission, repeat.timeNs, this.events) };
  }

  /** The effects with only the calls of one route. A disturbed call on another route explains nothing on this one. */
  #onRoute(route: string | undefined): Effects {
    if (route === undefined) return this.effects;
    return { ...this.effects, calls: this.effects.calls.filter((call) => routeOf(call) === route) };
  }

  refused({ listing }: EffectSequence, submission: Submission, { call }: Occurrence): Violation {
    const { id, submits } = submission;
    const [first] = submits;
    const message = (at: At): string => {
      const error = first.error == null ? "" : ` (${first.error})`;
      const evidence =
        call === undefined
          ? `${this.#listed(listing, at)} had it.`
          : `The outside service carried out ${describeCall(call)}.`;
      return `The id ${id} had an effect, although its submit by ${clientOf(first)} was refused ${at(first)}${error}. ${evidence}`;
    };

    const hint =
      "If that error leaves open whether the id was stored, the client must answer with the outcome `info` instead of `fail`.";
    const refusals = submits.filter(({ outcome }) => outcome === "fail");
    const violation = this.#violation("effect of a refused submit", refusals, listing, call?.timeNs, message, [hint]);
    return { ...violation, window: windowUntil(submission, first.returnNs ?? first.callNs) };
  }

  reordered({ listing }: EffectSequence, overtaken: FirstEffect, overtaker: FirstEffect): Violation {
    const earlier = overtaken.submission.accepted ?? overtaken.submission.submits[0];
    const later = firstPossibleSubmit(overtaker.submission);
    const earlierId = overtaken.submission.id;
    const laterId = overtaker.submission.id;
    const lateCall = overtaken.occurrence.call;
    const earlyCall = overtaker.occurrence.call;

    const message = (at: At): string => {
      const order = `The id ${earlierId} was accepted ${at(earlier)}, before ${laterId} was submitted ${at(later, "call")}.`;
      if (lateCall === undefined || earlyCall === undefined)
        return `${order} ${this.#listed(listing, at)} had them the other way round.`;
      return `${order} But ${laterId} had its effect first, with ${describeCall(earlyCall)}, and ${earlierId} only with ${describeCall(lateCall)}.`;
    };
    const violation = this.#violation("reordered effect", [later, earlier], listing, lateCall?.timeNs, message);
    return { ...violation, window: windowUntil(overtaken.submission, earlyCall?.timeNs ?? violation.timeNs ?? 0) };
  }

  neverSubmitted({ listing }: EffectSequence, { id }: Occurrence): Violation {
    const message = (at: At): string => `${this.#listed(listing, at)} had the id ${id}, which no client had submitted.`;
    return this.#violation("value from nowhere", [], listing, undefined, message);
  }

  /**
   * `awaited` tells how long the run has waited. The history of another tool has no such event. `lateNs` is the time of an
   * effect that came after that wait.
   */
  lost(missing: LocatedLoss, awaited: DeclaredEvent<EffectsAwaited> | undefined, lateNs?: number): Violation {
    const { submission, listing, route, site, step, request } = missing;
    const overtaking = overtakingOf(this.effects, missing);
    // The history of another tool may count lines, which must not be told as seconds.
    const overtaken = overtaking === null || awaited === undefined ? "" : ` ${describeOvertaking(overtaking)}`;

    const isAttempted = route !== undefined && callsOf(this.#onRoute(route.name), submission).length > 0;
    const ofRoute = this.#onRoute(isAttempted ? route.name : undefined);
    const lastCall = callsOf(ofRoute, submission).at(-1);
    const { name, wait, hints: hintsOnWait } = describeWait(awaited?.detail);
    const hints = route?.because === "attempted" ? [...hintsOnWait, hintOnOptionalRoute] : hintsOnWait;
    const where = route === undefined ? "" : ` on ${route.name}, but only on other routes`;
    const isBesideCalls = listing !== null && callsOf(this.effects, submission).some(hasSucceeded);
    const ending = site === undefined ? "" : ` Compared with the healthy ids, its way ended ${site}.`;
    const wasHit = hitLanded.in(this.events).some(({ detail }) => String(detail.id) === submission.id);
    const tries = overtaking === null && !wasHit ? triesAheadOf(this.effects, missing.accepted) : [];

    const evidenceOf = (at: At): string => {
      if (listing !== null) return `${this.#listed(listing, at)} lacked it.${this.#disturbance(submission)}`;
      if (lastCall === undefined) return "No call to the outside service ever named it.";
      return `The last call that named it was ${describeCall(lastCall)}${lastCall.result === "repeat" ? ", and had the idempotency key of an earlier call" : ""}.`;
    };
    const message = (at: At): string =>
      lateNs === undefined
        ? `${describeSubmits(submission, at)} It never had ${isBesideCalls ? "its listed effect" : "an effect"}${where}. ${evidenceOf(at)}${this.#webhook(submission)}${ending}${overtaken}${describeTries(tries)}${wait}`
        : `${describeSubmits(submission, at)} It had no effect while the load was off.${wait} ${describeLateEffect(lateNs, tries, this.#startedBetween(awaited?.time ?? 0, lateNs))}`;

    const timeNs = listing === null ? awaited?.time : undefined;
    const violation = this.#violation(name, submission.submits, listing, timeNs, message, hints);
    const seenNs = violation.timeNs ?? 0;
    const located = {
      ...windowOfLoss(ofRoute, missing, seenNs),
      ...(site !== undefined && { site }),
      ...(step !== undefined && { step }),
      ...(request !== undefined && { requestOfSite: request }),
    };
    const window = atDisturbedWebhook(located, ofRoute, submission);
    const refusedNs = tries[0]?.timeNs;
    if (refusedNs !== undefined)
      return { ...violation, window: { ...window, fromNs: Math.min(window.fromNs, refusedNs), likelyNs: refusedNs } };
    return { ...violation, window: atBrokenRequest(window, ofRoute, missing.submission, seenNs, this.events) };
  }

  #startedBetween(fromNs: number, toNs: number): readonly string[] {
    const starts = nodeEvents(this.events, "started").filter(({ time }) => time > fromNs && time < toNs);
    return [...new Set(starts.map(({ node }) => node))];
  }

  /** A sentence on the last disturbed call that has named an id, with a space before it. Empty if there was none. */
  #disturbance(submission: Submission): string {
    const call = callsOf(this.effects, submission).findLast(({ trouble }) => trouble !== undefined);
    return call === undefined ? "" : ` It was named by ${describeCall(call)}.`;
  }

  #webhook({ id }: Submission): string {
    return describeWebhook(this.effects.webhooks.get(id) ?? []);
  }

  #listed(listing: Operation | null, at: At): string {
    return listing === null ? "The effects" : `The effects that ${clientOf(listing)} listed ${at(listing)}`;
  }

  /** Without a `timeNs`, the violation has the time of its last operation. */
  #violation(
    name: ViolationClass,
    submits: readonly Operation[],
    listing: Operation | null,
    timeNs: number | undefined,
    write: (at: At) => string,
    hints: readonly string[] = [],
  ): Violation {
    const operations = listing === null ? submits : [...submits, listing];
    const message = [describeWith(this.clock, write), ...hints].join(" ");
    const violation = violationAt(name, [modelName, this.effects.promise.source], operations, message);
    return { ...violation, ...(timeNs !== undefined && { timeNs }), ...(hints.length > 0 && { hints }) };
  }
}
