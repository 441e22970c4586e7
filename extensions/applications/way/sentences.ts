// Tells the way of an id (way.ts) in three or four sentences: what is wrong in the end, its submit, the step that a fault
// has hit, and what followed. For example:
//
//   The id 1100000042 never had an effect. api accepted it at 3.149 s. At 3.198 s, after `DELETE FROM outbox` and
//   `COMMIT`, relay called `POST /charges`, which Minos refused. Minos saw no further request for it.
//
// Like every story, this states only what was recorded. Requests stand in backticks, which the pages show as code.
import { acceptedCountOf } from "../effects/checker.js";
import { siteOfInsert } from "../effects/explain.js";
import type { Effects, Submission } from "../effects/submissions.js";
import { login } from "../requests/protocols/protocol.js";
import { describeFaults, listed, nameOf, type Scene } from "../../../reports/index.js";
import { windowOf } from "../../../reports/viewer/src/facts.js";
import { seconds } from "../../../reports/viewer/src/format.js";
import { signatureOf } from "./shorten.js";
import { abbreviated, isDisturbed, isRepeatedEffect, type Interference, type Step } from "./way.js";

interface Account {
  readonly scene: Scene;
  readonly effects: Effects;
  readonly submission: Submission;
  /** All steps of the id but its log lines, without folds. */
  readonly steps: readonly Step[];
  /** The steps of the healthy id after the two ways have parted. */
  readonly healthyRest: readonly Step[];
  /** The second id of a violation that is about two. */
  readonly rival: Pick<Account, "submission" | "steps"> | null;
}

export interface ToldWay {
  readonly circumstances: readonly string[];
  readonly outcome: string;
  /** The outcome in a few words, for the end of the diagram. */
  readonly ending?: string;
  /** The numbers of the faults that `circumstances` tell. */
  readonly toldFaults?: readonly number[];
}

/** The story quotes the broken request at some length. Of any other one, the verb and the table are enough. */
const maxQuotedLengths = { broken: 72, other: 34 };
/** Matches the conditions and the values of an SQL statement. */
const detailsOfStatement = / (?:where|values|=) .*/i;

function quoted({ text, kind, to }: Step, maxLength = maxQuotedLengths.other): string {
  // In backticks, the handshake with a server would pass for a request of the application, such as the login of a user.
  if (kind === login) return `a new connection to ${to}`;

  const plain = text.replaceAll("`", "");
  const short = abbreviated(plain, maxLength);
  return `\`${short.endsWith("…") ? short.replace(detailsOfStatement, " …") : short}\``;
}

const isSent = ({ type }: Step): boolean => type === "request" || type === "call" || type === "webhook";
/** Matches the requests that only frame a transaction, and so do not say what it was for. */
const framing = /^(?:begin|start transaction|commit|rollback)\b[^;]*$/i;
const isSubstantial = (step: Step): boolean => isSent(step) && !framing.test(step.kind);

const isCertain = (step: Step): boolean => isSent(step) && step.isInferred !== true;

/** The first disturbed step. A broken request that names the id says more than a fault that only came at the same time. */
function firstDisturbed(steps: readonly Step[]): Step | undefined {
  const disturbed = steps.filter(isDisturbed);
  return disturbed.find(isCertain) ?? disturbed.find(isSent) ?? disturbed[0];
}

/** What has made an application send an insert again, if that is the site of the violation. */
function decisiveOfRepeatedInsert(steps: readonly Step[], site: string | undefined): Step | undefined {
  const [first, second] = steps.filter((step) => isCertain(step) && siteOfInsert(step.kind) === site);
  if (first === undefined || second === undefined) return undefined;

  return firstDisturbed(steps.slice(steps.indexOf(first), steps.indexOf(second) + 1));
}

/** An application repeats its work because of what went wrong between its first effect and its next try, or else before. */
function decisiveOfDuplicate(steps: readonly Step[], first: number): Step | undefined {
  const doneKinds = new Set(steps.slice(0, first).map(({ kind }) => kind));
  const retry = steps.findIndex(
    (step, index) => index > first && isCertain(step) && isSubstantial(step) && doneKinds.has(step.kind),
  );
  const afterEffect = steps.slice(first, retry === -1 ? undefined : retry);
  return firstDisturbed(afterEffect) ?? steps.slice(0, first).findLast(isDisturbed) ?? firstDisturbed(steps);
}

/**
 * The index of the step that had the first of two effects, or -1. `steps` end before the `second` effect.
 *
 * A listing only shows an effect that some earlier request had. That is taken to be the last request which its server has
 * answered twice, because a worker first fetches its job again, and then repeats the work.
 */
function indexOfFirstEffect(steps: readonly Step[], second: Step | undefined): number {
  if (second?.type !== "listing") return steps.findIndex(({ effect, kind }) => effect === 1 && kind === second?.kind);

  const answered = steps.filter(
    (step) => isCertain(step) && isSubstantial(step) && step.answer !== undefined && step.hasFailed !== true,
  );
  const earlierTries = answered.flatMap(
    (step, index) => answered.slice(0, index).findLast(({ kind, to }) => kind === step.kind && to === step.to) ?? [],
  );
  const first = earlierTries.at(-1);
  return first === undefined ? -1 : steps.indexOf(first);
}

export const isMissingEffect = ({ violation }: Scene): boolean =>
  violation.class === "lost effect" || violation.class === "overdue effect";

/** The steps that have led to a violation. Once Minos has given up on an effect, its further load may still free the job. */
export const stepsUntilViolation = (steps: readonly Step[], scene: Scene): readonly Step[] =>
  isMissingEffect(scene) ? steps.filter(({ timeNs }) => timeNs <= (scene.violation.timeNs ?? Infinity)) : steps;

/** The step that the story turns on. An id may survive several faults, so that need not be the first disturbed one. */
export function decisiveStepOf(allSteps: readonly Step[], { violation }: Scene): Step | undefined {
  const lastHit = allSteps.findLast(({ isHit }) => isHit === true);
  if (lastHit !== undefined) return lastHit;

  const ofInsert = decisiveOfRepeatedInsert(allSteps, violation.window?.site);
  if (ofInsert !== undefined) return ofInsert;

  const second = allSteps.find(isRepeatedEffect);
  const steps = second === undefined ? allSteps : allSteps.slice(0, allSteps.indexOf(second));
  const first = indexOfFirstEffect(steps, second);
  // A held call may be carried out only after its own retry, and is then the second effect.
  if (first !== -1) return decisiveOfDuplicate(steps, first) ?? (second?.interference && second);

  // If only some routes lack their effects, the faults on the others were harmless.
  const calls = steps.filter(({ type }) => type === "call");
  const doneRoutes = new Set(calls.flatMap(({ effect, kind }) => (effect === undefined ? [] : kind)));
  const inVain = calls.findLast((call) => isDisturbed(call) && !doneRoutes.has(call.kind));
  if (doneRoutes.size > 0 && inVain !== undefined) return inVain;

  const ofUsedUpTry = decisiveOfUsedUpTry(steps);
  if (ofUsedUpTry !== undefined) return ofUsedUpTry;

  // If the node that has accepted an id names other ids in its requests, and this one in none, the id has stayed there.
  const submit = steps.findLast(({ isAtTracedNode }) => isAtTracedNode === true);
  const last = steps.findLast((step) => isCertain(step) && isSubstantial(step)) ?? submit;

  // What has hit the node that had the id last comes first, and then the latest of the other faults.
  const sinceLast = last === undefined ? [] : steps.slice(steps.indexOf(last));
  return firstDisturbed(atNodesOf(last, sinceLast)) ?? firstDisturbed(steps.toReversed());
}

const atNodesOf = (request: Step | undefined, steps: readonly Step[]): readonly Step[] =>
  steps.filter(({ from }) => from === request?.from || from === request?.to);

/**
 * A queue may hand a job out again, only for the worker to find no row to work on any more. The id was then lost in the
 * last try that still found one, and the faults of the later deliveries are innocent.
 */
function decisiveOfUsedUpTry(steps: readonly Step[]): Step | undefined {
  const statements = steps.filter((step) => isCertain(step) && /^\d+ rows?$/.test(step.answer ?? ""));
  const latest = statements.at(-1);
  if (latest?.answer !== "0 rows") return undefined;

  const lastTry = statements.findLast(({ kind, answer }) => kind === latest.kind && answer !== latest.answer);
  if (lastTry === undefined) return undefined;

  const between = steps.slice(steps.indexOf(lastTry), steps.indexOf(latest));
  return firstDisturbed(atNodesOf(lastTry, between)) ?? firstDisturbed(between);
}

function describeSubmits({ id, submits, accepted }: Submission): string {
  const { node, callNs, outcome } = accepted ?? submits[0];
  const submitted = `The id ${id} was submitted${node === null ? "" : ` to ${node}`} at ${seconds(callNs)}`;
  if (accepted === null) return `${submitted}, ${outcome === "fail" ? "and refused" : "without a definite answer"}.`;
  if (accepted === submits[0]) return `${submitted}, and accepted.`;

  const firstAnswer = submits[0].outcome === "fail" ? "a refusal" : "an indeterminate answer";
  return `The id ${id} was submitted at ${seconds(submits[0].callNs)}, and accepted when it came again after ${firstAnswer}.`;
}

/** Matches the kinds that Minos gives to requests that it cannot read. Unlike a statement, they do not hint at their server. */
const unreadableKind = /^(?:further )?(?:unknown|encrypted|unnamed) (?:request|message)\b/;

function actionOf(step: Step, maxLength?: number): string {
  if (step.type === "call") return `called ${quoted(step, maxLength)}`;
  if (step.type === "webhook") return `delivered the ${quoted(step, maxQuotedLengths.broken)}`;
  if (step.kind === login) return `opened ${quoted(step)}`;

  const receiver = unreadableKind.test(step.kind) ? ` to ${step.to}` : "";
  return `sent ${quoted(step, maxLength)}${receiver}`;
}

const deedOf = (step: Step): string => `${step.from} ${actionOf(step, maxQuotedLengths.broken)}`;

/** What the node of a step had last done for the id, as in "after `DELETE FROM outbox` and `COMMIT`". */
function describeLeadUp(step: Step, steps: readonly Step[]): string {
  const earlier = steps.slice(0, steps.indexOf(step)).filter(isSent);
  const ofNode = earlier.filter(({ from, to }) => step.from === undefined || from === step.from || to === step.from);
  const last = ofNode.findLast((other) => isSubstantial(other) && other.kind !== step.kind);
  if (last === undefined) return "";

  const closing = ofNode.slice(ofNode.indexOf(last)).find((other) => !isSubstantial(other));
  const isClosed = closing !== undefined && !/^(?:begin|start)/i.test(closing.kind);
  return ` after ${quoted(last)}${isClosed ? ` and ${quoted(closing)}` : ""},`;
}

/** The request and the answer of a handshake mean nothing to a reader, so a story only says that the connection has failed. */
const clauseOf = ({ kind }: Step, { clause }: Interference): string => (kind === login ? "which Minos broke" : clause);

function describeDecisive(step: Step, steps: readonly Step[]): string {
  const opening = `At ${seconds(step.timeNs)},${describeLeadUp(step, steps)}`;
  const deed = step.interference === undefined ? step.text : `${deedOf(step)}, ${clauseOf(step, step.interference)}`;

  const earlier = steps.slice(0, steps.indexOf(step)).filter(({ interference }) => interference !== undefined);
  const alikeCount = earlier.filter((other) => signatureOf(other) === signatureOf(step)).length;
  const other = earlier.findLast(({ kind }) => kind !== step.kind);
  const additions = [
    alikeCount > 0 ? ` (as on ${alikeCount === 1 ? "one earlier try" : `${alikeCount} earlier tries`})` : "",
    other === undefined ? "" : `; Minos had also disturbed ${quoted(other)} at ${seconds(other.timeNs)}`,
  ];
  return `${opening} ${deed}${additions.join("")}.`;
}

const maxInferredDeeds = 2;
/** The summaries that the decoder of Redis gives to answers whose values it hides. A story leaves them out, because they tell nothing. */
const vagueAnswers = ["a number", "a value"];
/** A second effect that comes at least this late gets its time in the story, because the delay points to a lease or a back-off. */
const minToldDelayNs = 5e9;

/** What has followed the decisive step, up to the second effect, and which step of the healthy id never came. */
function describeSequel(decisive: Step, { steps: allSteps, healthyRest }: Account): string {
  // An application may keep its work in files, and ask its database only about other things.
  const ofSender = allSteps.filter(({ from, to }) => from === decisive.from || to === decisive.from);
  if (decisive.isInferred === true && !ofSender.some(isCertain))
    return `No request of ${decisive.from} has named the id, so only its time ties this one to it, and another break may be the cause.`;

  const second = allSteps.find(isRepeatedEffect);
  const steps = second === undefined ? allSteps : allSteps.slice(0, allSteps.indexOf(second) + 1);
  const later = steps.slice(steps.indexOf(decisive) + 1).filter(isSent);
  // A long series of requests without ids is more likely a reconnect than work on this id.
  const isReconnect = later.filter((step) => isSubstantial(step) && !isCertain(step)).length > maxInferredDeeds;
  const own = isReconnect ? later.filter(isCertain) : later;
  const telling = own.some(isSubstantial) ? own.filter(isSubstantial) : own;

  // One worker may repeat what another has done for the id. A request that names no id repeats only one of its own sender.
  const originalOf = (step: Step): Step =>
    steps.find(({ kind, from }) => kind === step.kind && (isCertain(step) || from === step.from)) ?? step;
  if (decisive === second) {
    const first = steps.find(({ effect, kind }) => effect === 1 && kind === second.kind) ?? second;
    return `Its first effect had come at ${seconds(first.timeNs)}, when ${deedOf(first)}.`;
  }

  const repeats = telling.filter((step) => originalOf(step) !== step);
  const told = second !== undefined && repeats.length > 0 ? repeats : telling;
  const ends = told[0]?.kind === told.at(-1)?.kind ? told.slice(-1) : [...told.slice(0, 1), ...told.slice(-1)];

  const deeds = ends.map((step, index) => {
    const original = originalOf(step);
    const subject = step.from === ends[index - 1]?.from ? "" : `${step.from} `;
    const isNews =
      step.answer !== undefined &&
      !vagueAnswers.includes(step.answer) &&
      (step.hasFailed === true || step.answer !== original.answer) &&
      step.effect === undefined;
    const again = original === step || step.kind === login ? "" : " again";
    const time =
      step === second && step.timeNs - decisive.timeNs >= minToldDelayNs ? ` at ${seconds(step.timeNs)}` : "";
    return `${subject}${actionOf(step)}${again}${time}${isNews ? ` (${step.answer})` : ""}`;
  });
  const silence = "Minos saw no further request that named the id";
  const end = endOfRetries(decisive, steps);
  const missing = describeMissing(steps, healthyRest);
  if (end === undefined) return `${deeds.length === 0 ? silence : `Then ${listed(deeds)}`}${missing}.`;

  const afterEnd = deeds.length === 0 ? silence : "the call never came again";
  return `At ${seconds(end.timeNs)}, ${end.text}, and after that ${afterEnd}${missing}.`;
}

/**
 * A worker that tries a refused call again stops only when it goes down, so that event belongs to the story. It says more
 * than the requests with which the worker has kept its job until then.
 */
function endOfRetries(decisive: Step, steps: readonly Step[]): Step | undefined {
  const later = steps.slice(steps.indexOf(decisive) + 1);
  const isRetried = later.some(({ type, kind }) => type === "call" && kind === decisive.kind);
  if (decisive.type !== "call" || isRetried) return undefined;

  return later.find(({ type, from = decisive.from }) => type === "event" && from === decisive.from);
}

function describeMissing(steps: readonly Step[], healthyRest: readonly Step[]): string {
  const lacking = healthyRest.filter((step) => isSubstantial(step) && !steps.some(({ kind }) => kind === step.kind));
  const missing = lacking.find(isCertain) ?? lacking[0];
  return missing === undefined ? "" : `, whereas a healthy id went on with ${quoted(missing)}`;
}

/** The sentences for an id whose own steps no fault has hit. */
function describeUndisturbed({ scene, steps, healthyRest }: Account): readonly string[] {
  const last = steps.findLast((step) => isSubstantial(step) && step.isInferred !== true);
  const failure = last?.hasFailed === true ? `, which failed (${last.answer})` : "";
  const seen =
    last === undefined
      ? "Minos saw no request or call that named it"
      : `Its last step came at ${seconds(last.timeNs)}, when ${deedOf(last)}${failure}`;
  return [...describeFaults(scene).slice(0, 1), `${seen}${describeMissing(steps, healthyRest)}.`];
}

/** The fault of the decisive step, or else those of the first sentence of `describeFaults`. */
function faultsToldWith(decisive: Step | undefined, { disturbances, backgrounds }: Scene): readonly number[] {
  if (decisive === undefined) return (disturbances[0] ?? backgrounds).map(({ record }) => record.fault);
  return decisive.fault === undefined ? [] : [decisive.fault];
}

function describeKeys({ idempotencyKey: first }: Step, { idempotencyKey: second }: Step): string {
  if (first === undefined && second === undefined) return "without an idempotency key";
  if (first === undefined || second === undefined) return "once without an idempotency key";
  return first === second ? "in spite of the same idempotency key" : "with different idempotency keys";
}

/** The clause on what is wrong, how a count of such ids goes on, and the words below the diagram. */
function wrongOf(account: Account): { clause: string; counted: string; ending?: string } {
  const { scene, steps, rival, healthyRest } = account;
  const { id } = account.submission;
  const effects = steps.filter(({ effect }) => effect !== undefined);
  const lacking = healthyRest.find(({ effect, kind }) => effect === 1 && !effects.some((own) => own.kind === kind));
  const ofLacking = lacking && (lacking.type === "listing" ? "its listed effect" : `the effect of ${quoted(lacking)}`);
  const missing = effects.length === 0 ? "an effect" : (ofLacking ?? "all of its effects");

  const [first] = effects;
  if (first !== undefined && !stepsUntilViolation(steps, scene).includes(first))
    return {
      clause: `The id ${id} had no effect while the load was off, but only at ${seconds(first.timeNs)}, when further ids had come`,
      counted: "were missing",
      ending: "The effect came only with further load",
    };

  switch (scene.violation.class) {
    case "lost effect":
      return effects.some(({ type }) => type === "listing") &&
        steps.findLast(({ type }) => type === "listing")?.hasFailed
        ? {
            clause: `The effect of the id ${id} was listed, and later missing`,
            counted: "were lost",
            ending: "The effect is gone",
          }
        : { clause: `The id ${id} never had ${missing}`, counted: "were lost", ending: "The effect never came" };
    case "overdue effect":
      return {
        clause: `The id ${id} did not have ${missing} when Minos stopped waiting`,
        counted: "are overdue",
        ending: "The effect has not come yet",
      };
    case "duplicate effect": {
      const second = effects.find(isRepeatedEffect);
      const alike = effects.filter(({ type, kind }) =>
        second?.type === "call" ? kind === second.kind : type === "listing",
      );
      const count = alike.at(-1)?.effect ?? 2;
      const times = count === 2 ? "twice" : `${count} times`;
      const clause =
        second?.type === "call"
          ? `The outside service carried the id ${id} out ${times}, ${describeKeys(alike[0] ?? second, second)}`
          : `The effect of the id ${id} was listed ${times}`;
      return { clause, counted: "happened more than once", ending: `The effect happened ${times}` };
    }
    case "key with two bodies":
      return {
        clause: "One idempotency key came with two different bodies",
        counted: "were tried again with another body",
        ending: "The retry had another body",
      };
    case "effect of a refused submit":
      return {
        clause: `The id ${id} had an effect, although its submit was refused`,
        counted: "had no accepted submit",
      };
    case "reordered effect":
      return {
        clause: `The id ${rival?.submission.id} was submitted after ${id}, but had its effect first`,
        counted: "came out of order",
      };
    default:
      return { clause: `The id ${id} shows the violation "${nameOf(scene.violation)}"`, counted: "show it" };
  }
}

/** The time at which a call began is derived from its rounded length, and may be this much too late. */
const roundingNs = 1e7;

/** The window of overlapping jobs reaches from the start of one call to the start of the other. */
function tellOverlap({ scene, submission, steps, rival }: Account): ToldWay | null {
  const { likelyNs, toNs } = windowOf(scene.run, scene.violation);
  const isCallSince = ({ type, timeNs }: Step, fromNs: number) => type === "call" && timeNs >= fromNs - roundingNs;

  const second = (rival?.steps ?? steps).find((step) => isCallSince(step, toNs));
  const first = steps.find((step) => step !== second && isCallSince(step, likelyNs));
  if (first === undefined || second === undefined) return null;

  const held = first.interference === undefined ? "" : `, ${first.interference.clause}`;
  const otherId = rival === null ? "the same id" : `the id ${rival.submission.id}, which has the same key`;
  return {
    circumstances: [
      describeSubmits(submission),
      `At ${seconds(likelyNs)},${describeLeadUp(first, steps)} ${deedOf(first)}${held}.`,
      `At ${seconds(toNs)},${describeLeadUp(second, rival?.steps ?? steps)} ${deedOf(second)} for ${otherId}.`,
    ],
    outcome: "Two jobs of one key ran at the same time, because a call began while another was still open.",
    ending: `Its call was still open at ${seconds(toNs)}`,
  };
}

export const isOverlap = ({ violation }: Scene): boolean => violation.class === "overlapping jobs";

export function tellWay(account: Account): ToldWay {
  const overlap = isOverlap(account.scene) ? tellOverlap(account) : null;
  if (overlap !== null) return overlap;

  const { scene, effects, submission } = account;
  const steps = stepsUntilViolation(account.steps, scene);
  const decisive = decisiveStepOf(steps, scene);
  const middle =
    decisive === undefined
      ? describeUndisturbed({ ...account, steps })
      : [describeDecisive(decisive, steps), describeSequel(decisive, { ...account, steps })];

  const { clause, counted, ...ending } = wrongOf(account);
  const { count } = scene.violation;
  const acceptedCount = acceptedCountOf(effects);
  const total = count === undefined ? "" : `; in all, ${count} of ${Math.max(count, acceptedCount)} effects ${counted}`;
  const circumstances = [describeSubmits(submission), ...middle];
  return { circumstances, outcome: `${clause}${total}.`, toldFaults: faultsToldWith(decisive, scene), ...ending };
}
