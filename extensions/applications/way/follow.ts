// Follows the id of a violation through its run, chooses a healthy id to stand beside it, and finds where their ways
// (way.ts) part. The healthy id is one that was submitted at about the same time, met no fault, and went the most
// common way. So what differs between the two is seldom chance.
import { isOfVariant } from "../cells/cell.js";
import type { Effects, Submission } from "../effects/submissions.js";
import {
  describeMachine,
  logEntriesOf,
  nameOf,
  type LogEntry,
  type LogTable,
  type Scene,
  type Story,
} from "../../../reports/index.js";
import { windowOf } from "../../../reports/viewer/src/facts.js";
import { duration, seconds } from "../../../reports/viewer/src/format.js";
import { withHits } from "./hits.js";
import { RequestIndex } from "./requests.js";
import { decisiveStepOf, isOverlap, stepsUntilViolation, tellWay, type ToldWay } from "./sentences.js";
import { signatureOf, withFoldedRepeats, withHiddenSteps } from "./shorten.js";
import { arrowsOf, eventSteps, inOrder, logSteps, requestStep, resetSteps, withCutOffRequest } from "./steps.js";
import { isArrow, isDisturbed, lifelinesOf, type Step, type Way, type Ways } from "./way.js";
import type { Traffic } from "./traffic.js";
import { figureOf } from "./figure.js";
import type { TracedRequest } from "../requests/events.js";

interface Followed {
  readonly submission: Submission;
  readonly steps: readonly Step[];
}

/** The healthy id is chosen among this many. */
const maxCandidates = 30;

const submittedNsOf = ({ submits }: Submission): number => submits[0].callNs;
const effectCountOf = ({ steps }: Followed): number => steps.filter(({ effect }) => effect !== undefined).length;

/** The ids that had an effect, and no second one on its route. Of a client's listings, the last ones count. */
function idsWithOneEffect({ sequences }: Effects): ReadonlySet<string> {
  const bySource = Map.groupBy(sequences, (sequence) =>
    sequence.listing ? JSON.stringify(sequence.listing.key) : sequence,
  );
  const latest = [...bySource.values()].flatMap((alike) => alike.slice(-1));
  const groups = latest.flatMap(({ occurrences }) => [
    ...Map.groupBy(occurrences, ({ id, call }) => `${id} ${call?.route}`).values(),
  ]);

  const ids = new Set(groups.flat().map(({ id }) => id));
  for (const [, second] of groups) if (second !== undefined) ids.delete(second.id);
  return ids;
}

function healthyBeside(failed: Submission, { run }: Scene, traffic: Traffic, index: RequestIndex): Followed | null {
  const { effects, variant } = traffic;
  const accused = new Set(run.payload.verdict.violations.flatMap(({ operations }) => operations));
  const troubled = new Set(effects.calls.flatMap(({ trouble, ids }) => (trouble === undefined ? [] : ids.map(String))));
  const completed = idsWithOneEffect(effects);
  const plain = effects.submissions.all.filter(
    ({ id, key, submits: [first] }) =>
      first.outcome === "ok" &&
      isOfVariant(variant, Number(id), typeof first.key === "string" ? first.key : key) &&
      completed.has(id) &&
      !troubled.has(id) &&
      !accused.has(first.index),
  );

  // The ids before the failed one come first, because the later ones may have queued behind its fault.
  const earlier = plain.filter((other) => submittedNsOf(other) < submittedNsOf(failed));
  const nearest = [...earlier.toReversed(), ...plain.slice(earlier.length)].slice(0, maxCandidates);
  const followed = nearest.map((submission) => ({ submission, steps: arrowsOf(submission, effects, index) }));

  // An id on another branch never comes to the step that was hit, and so cannot show what should have followed.
  const hitKind = traffic.hits.find(({ detail }) => String(detail.id) === failed.id)?.detail.step.kind;
  const onBranch = followed.filter(({ steps }) => steps.some(({ kind }) => kind === hitKind));
  const candidates = onBranch.length > 0 ? onBranch : followed;

  const mostEffects = Math.max(...candidates.map(effectCountOf));
  const healthy = candidates.filter((way) => effectCountOf(way) === mostEffects && !way.steps.some(isDisturbed));
  const byShape = [...Map.groupBy(healthy, ({ steps }) => steps.map(signatureOf).join()).values()];
  return byShape.sort((first, second) => second.length - first.length)[0]?.[0] ?? null;
}

/**
 * The index in each way at which they part. That is the decisive step of the failed way, because the id has recovered
 * from any earlier detour. Without one, it is the first step that the healthy way lacks. Nodes work side by side, so the
 * order of the steps may differ without a meaning.
 */
function partingOf(failed: readonly Step[], healthy: readonly Step[]) {
  const unmatched: (string | null)[] = healthy.map(signatureOf);
  const submitIndex = failed.findIndex(({ type }) => type === "submit");
  const decisiveIndex = failed.findIndex(({ isDecisive }) => isDecisive === true);
  let inHealthy = 0;

  for (const [index, step] of failed.entries()) {
    // The answer to a submit comes after the steps that follow it in the diagram.
    const signature = signatureOf(step.type === "submit" ? { ...step, hasFailed: false } : step);
    const match = unmatched.indexOf(signature);
    const isCertain = isArrow(step) && step.isInferred !== true;
    const parts = decisiveIndex > submitIndex ? index === decisiveIndex : match === -1 && isCertain;
    if (parts) return { inFailed: index, inHealthy };
    // A repeated step must not stand for a later one of the healthy way, as a second BEGIN would.
    const isTooFar = match > inHealthy && failed.slice(0, index).some(({ kind }) => kind === step.kind);
    if (match === -1 || isTooFar) continue;

    unmatched[match] = null;
    if (isCertain || match === inHealthy) inHealthy = Math.max(inHealthy, match + 1);
  }
  return { inFailed: failed.length, inHealthy };
}

/** The request at the site of a lost id, if its connection has ended there and its caller has never named the id again. */
function cutOffRequestOf({ id }: Submission, { violation }: Scene, index: RequestIndex): TracedRequest | undefined {
  const requests = [...index.certainRequestsOf(Number(id))].toSorted((first, second) => first.time - second.time);
  const atSite = requests.findLast(({ kind }) => kind === violation.window?.requestOfSite);
  const isLastOfCaller = atSite === requests.findLast(({ caller }) => caller === atSite?.caller);

  return atSite?.answer !== undefined && isLastOfCaller && index.endsConnection(atSite) ? atSite : undefined;
}

function failedSteps(submission: Submission, scene: Scene, traffic: Traffic, index: RequestIndex): readonly Step[] {
  const hits = traffic.hits.filter(({ detail }) => String(detail.id) === submission.id);
  const span = { fromNs: submittedNsOf(submission), toNs: scene.toNs };
  const plainArrows = withHits(arrowsOf(submission, traffic.effects, index, scene.violation.operations), hits);
  // The repeats of a cell have shown that its hits alone are the cause, so the kills for other cells would only mislead.
  if (hits.length > 0 && scene.violation.experiment !== undefined) return plainArrows;

  const events = eventSteps(scene, span, lifelinesOf(plainArrows));

  const cutOff = cutOffRequestOf(submission, scene, index);
  const arrows = cutOff === undefined ? plainArrows : withCutOffRequest(plainArrows, events, cutOff);
  const steps = inOrder([...arrows, ...events, ...resetSteps(scene, arrows)]);
  if (events.length > 0 || arrows.some(isDisturbed)) return steps;

  const { likelyNs } = windowOf(scene.run, scene.violation);
  const suspects = index.brokenWithoutIds({ ...span, fromNs: likelyNs }).slice(0, 2);
  return inOrder([...steps, ...suspects.map((request) => requestStep(request, span.fromNs, true))]);
}

/** Marks the decisive step, or the step into which it was folded. */
function withDecisiveStep(steps: readonly Step[], decisive: Step | undefined): readonly Step[] {
  if (decisive === undefined) return steps;

  const drawn = steps.findLast((step) => step.timeNs <= decisive.timeNs && signatureOf(step) === signatureOf(decisive));
  return steps.map((step) => (step === drawn ? { ...step, isDecisive: true } : step));
}

export function endingOf({ submission, steps }: Followed): string {
  const last = steps.findLast(({ effect }) => effect !== undefined);
  if (last === undefined) return "No effect";
  const delay = duration(last.timeNs - submittedNsOf(submission));
  return `${last.type === "listing" ? "Listed" : "Carried out"} ${delay} after the submit`;
}

function notesOn(shown: readonly Step[], { requests }: Traffic, scene: Scene): readonly string[] {
  const recordedNs = requests.reduce((latest, { time, answer }) => Math.max(latest, answer?.time ?? time), -Infinity);
  const notes = [
    shown.some(({ isInferred }) => isInferred === true) &&
      "A request with a dotted arrow does not name the id. It is shown for its connection or its time, and may belong to other work.",
    requests.length === 0 &&
      "Minos saw no requests to a database or a queue. What a service does with its own files is not shown.",
    requests.length > 0 &&
      recordedNs < scene.toNs &&
      `The last request between services that Minos has recorded came at ${seconds(recordedNs)}.`,
  ];
  return notes.filter((note) => note !== false);
}

/** The two ways and their story, or null if the violation is not about an id that a client has submitted. */
function followId(
  scene: Scene,
  traffic: Traffic,
  entries: readonly LogEntry[],
): (ToldWay & { readonly ways: Ways }) | null {
  const { effects, requests } = traffic;
  const named = scene.violation.operations.flatMap(
    (row) => effects.submissions.all.find(({ submits }) => submits.some(({ index }) => index === row)) ?? [],
  );
  // Of two ids, the story follows the one that was there first.
  const submission = isOverlap(scene) ? named[0] : named.at(-1);
  if (submission === undefined) return null;

  const index = new RequestIndex(requests, effects);
  const failed = { submission, steps: failedSteps(submission, scene, traffic, index) };
  const rival = named.find((other) => other !== submission);
  const healthy = rival === undefined ? healthyBeside(submission, scene, traffic, index) : null;
  const other = rival === undefined ? healthy : { submission: rival, steps: arrowsOf(rival, effects, index) };

  // The times of log lines are less exact, so they would break up the repeats if they came in before the fold.
  const drawnSteps = (way: Followed) =>
    inOrder([...withFoldedRepeats(way.steps), ...logSteps(entries, way.submission)]);
  const ofFailed = withDecisiveStep(
    drawnSteps(failed),
    decisiveStepOf(stepsUntilViolation(failed.steps, scene), scene),
  );
  const ofOther = other === null ? [] : drawnSteps(other);
  const parting = healthy === null ? null : partingOf(ofFailed, ofOther);

  const healthyRest = parting === null ? [] : ofOther.slice(parting.inHealthy);
  const told = tellWay({ scene, effects, ...failed, healthyRest, rival: rival === undefined ? null : other });

  const failedWay: Way = {
    id: submission.id,
    title: nameOf(scene.violation),
    steps: withHiddenSteps(ofFailed, parting?.inFailed ?? ofFailed.length),
    partsAt: parting?.inFailed ?? null,
    ending: told.ending ?? endingOf(failed),
  };
  const otherWay: Way | null = other && {
    id: other.submission.id,
    title: healthy === null ? "the other id" : "healthy",
    steps: withHiddenSteps(ofOther, parting?.inHealthy ?? ofOther.length),
    partsAt: parting?.inHealthy ?? null,
    ending: endingOf(other),
  };
  const lacksOther = other === null ? ["Minos has found no healthy id to compare with."] : [];
  const notes = [...lacksOther, ...notesOn([...ofFailed, ...ofOther], traffic, scene)];
  return { ...told, ways: { failed: failedWay, other: otherWay, notes, toldFaults: told.toldFaults ?? [] } };
}

/** Tells the story anew as the way of its id, if it has one. */
export function withWayOfId(story: Story, scene: Scene, logs: LogTable, traffic: Traffic): Story {
  const { run, violation } = scene;
  // A mock or a proxy would only repeat the requests that the way already has as arrows.
  const entries = logEntriesOf(run, logs).filter(({ node }) => !logs.services.includes(node ?? ""));
  const followed = followId(scene, traffic, entries);
  if (followed === null) return story;

  return {
    ...story,
    circumstances: followed.circumstances,
    outcome: [followed.outcome],
    // The submits of other ids on the same key have no bearing on this one.
    indeterminateWrites: [],
    remarks: describeMachine(scene),
    figure: figureOf(followed.ways),
    advice: violation.hints ?? [],
  };
}
