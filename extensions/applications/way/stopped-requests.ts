// Finds the regular requests of an application that stopped for good, and tells them with the fault before that.
//
// A fault may end a sweep, a heartbeat or a poll without any visible harm. The violation then comes with a later fault
// that is harmless by itself, and a story of that fault alone would send the reader to the wrong place:
//
//   POST /sweep   |  |  |  |  |
//   faults                    x killed while it holds a lock          x killed with a job        ✗ the job is lost
//
// Requests count by their kind, whoever sends them, because another replica may take such a duty over.
import { nodeEvents, runnerEvents, type History, type TimeNs } from "../../../history/index.js";
import { windowOf } from "../../../reports/viewer/src/facts.js";
import { faultsDuring, type FaultSpan } from "../../../reports/viewer/src/faults.js";
import { duration, plural, seconds } from "../../../reports/viewer/src/format.js";
import { abbreviated } from "./way.js";
import { describeFaults, listed, type Scene, type Story } from "../../../reports/index.js";
import { waysOf } from "./figure.js";
import { serviceCalled } from "../effects/events.js";
import type { TracedRequest } from "../requests/events.js";

/** A request to another service, or a call to the outside service. */
type Sent = Pick<TracedRequest, "time" | "caller" | "kind" | "ids"> & { readonly connection?: number };

interface StoppedKind {
  readonly kind: string;
  readonly caller: string;
  readonly lastNs: TimeNs;
  readonly usualGapNs: number;
}

/** A kind is regular if it has come this often, and its usual pace accounts for this share of the time until its last one. */
const regular = { minCount: 3, minShareOfTime: 1 / 3 };
/** A kind has stopped if it is silent for this many of its usual gaps, and for longer than ever before. */
const silentGaps = 5;
/** A service sends some requests only in its first seconds. Without a fault, a kind that ends this early is one of them. */
const warmUpNs = 3e9;
/** A driver prepares each statement once on each connection, and so stops by itself. */
const preparation = /^preparation of/;
const limits = { faults: 2, kindsOfFault: 3, kindLength: 60 };

const gapsOf = (values: readonly number[]): readonly number[] =>
  values.slice(1).map((value, index) => value - (values[index] ?? value));

const quantileOf = (values: readonly number[], share: number): number =>
  values.toSorted((one, other) => one - other)[Math.floor(share * values.length)] ?? 0;

/** Replicas may send at almost the same time, which makes most gaps tiny. So the upper quartile counts as the usual one. */
const usualOf = (gaps: readonly number[]): number => quantileOf(gaps, 0.75);

/** Returns the function that counts the load's operations up to a time. Those of Minos' waits and final reads are left out. */
function loadCounterOf(history: History): (timeNs: TimeNs) => number {
  const finalReads = history.others.find((event) => event.type === "phase" && event.phase === "final-read");
  const rests = runnerEvents(history.others, "checkpoint");

  return (timeNs) => {
    const untilNs = Math.min(timeNs, finalReads?.type === "phase" ? finalReads.time : Infinity);
    const calledBy = (limitNs: TimeNs): number => history.calledBy(Math.min(limitNs, untilNs));
    return rests.reduce(
      (count, { time, detail }) => count - calledBy(time) + calledBy(detail.began_ns),
      calledBy(untilNs),
    );
  };
}

/** Many requests stop only because the load does. So the load must have gone on, unless a timer has driven the kind. */
function isSilenceOfItsOwn(series: readonly Sent[], countLoadUntil: (timeNs: TimeNs) => number): boolean {
  const timesNs = series.map(({ time }) => time);
  const counts = timesNs.map(countLoadUntil);
  const loadPerGap = usualOf(gapsOf(counts));
  if (countLoadUntil(Infinity) - (counts.at(-1) ?? 0) > silentGaps * Math.max(1, loadPerGap)) return true;

  const gapsNs = gapsOf(timesNs);
  const isSteady = usualOf(gapsNs) <= 1.5 * quantileOf(gapsNs, 0.25);
  return isSteady && loadPerGap > 2 && series.every(({ ids }) => ids.length === 0);
}

/** Whether a kind has come again after a restart of its caller, and only ever while that warmed up. */
function isOfStartUp(series: readonly Sent[], { others }: History): boolean {
  const starts = nodeEvents(others, "started");
  const followsRestart = ({ time, caller }: Sent): boolean =>
    starts.some((start) => start.node === caller && start.time <= time && time - start.time <= warmUpNs);
  return series.some(followsRestart) && series.every((sent) => sent.time <= warmUpNs || followsRestart(sent));
}

/**
 * Whether a kind only sets up connections that then live on. While faults break one connection after another, such a kind comes
 * regularly, and it rightly stops with them.
 */
function isOfNewConnections(
  series: readonly Sent[],
  byConnection: ReadonlyMap<Sent["connection"], readonly Sent[]>,
): boolean {
  const onConnectionOf = ({ connection }: Sent): readonly Sent[] => byConnection.get(connection) ?? [];
  const isEarly = (sent: Sent): boolean => sent.time - (onConnectionOf(sent)[0]?.time ?? 0) <= warmUpNs;
  const livesOn = (sent: Sent): boolean => (onConnectionOf(sent).at(-1)?.time ?? 0) - sent.time > warmUpNs;

  const connections = new Set(series.map(({ connection }) => connection));
  return connections.size >= regular.minCount && series.every(isEarly) && series.some(livesOn);
}

/** The regular kinds among these requests that had stopped well before `endNs`, up to which Minos has seen all of them. */
function stoppedKindsOf(sent: readonly Sent[], endNs: TimeNs, history: History): readonly StoppedKind[] {
  const countLoadUntil = loadCounterOf(history);
  const inOrder = sent.toSorted((one, other) => one.time - other.time);
  const byConnection = Map.groupBy(inOrder, ({ connection }) => connection);

  return [...Map.groupBy(inOrder, ({ kind }) => kind).values()].flatMap((series) => {
    const last = series.at(-1);
    if (last === undefined || series.length < regular.minCount) return [];

    const gapsNs = gapsOf(series.map(({ time }) => time));
    const usualGapNs = usualOf(gapsNs);
    const silenceNs = endNs - last.time;
    const pacedNs = gapsNs.reduce((sum, gapNs) => sum + Math.min(gapNs, 2 * usualGapNs), usualGapNs);
    const isSetUp =
      preparation.test(last.kind) || isOfStartUp(series, history) || isOfNewConnections(series, byConnection);
    const isRegular = pacedNs >= regular.minShareOfTime * last.time && !isSetUp;
    const hasStopped = silenceNs >= silentGaps * usualGapNs && gapsNs.every((gapNs) => gapNs < silenceNs);
    if (!isRegular || !hasStopped || !isSilenceOfItsOwn(series, countLoadUntil)) return [];

    return { kind: last.kind, caller: last.caller, lastNs: last.time, usualGapNs };
  });
}

/** The first fault that was on while the next request became due, or else the last fault before. */
function faultBefore({ lastNs, usualGapNs }: StoppedKind, { run }: Scene): FaultSpan | undefined {
  const begun = faultsDuring(run.faults, -Infinity, lastNs + 2 * usualGapNs);
  const foreground = begun.filter(({ record }) => record.spec.background !== true);
  const candidates = foreground.length > 0 ? foreground : begun;
  return candidates.find(({ toNs }) => toNs >= lastNs) ?? candidates.at(-1);
}

function describeKinds(kinds: readonly StoppedKind[], quote: string): string {
  // A slow request is more likely a duty of its own than a step of each job.
  const shown = kinds.toSorted((one, other) => other.usualGapNs - one.usualGapNs).slice(0, limits.kindsOfFault);
  const names = shown.map(({ kind }) => `${quote}${abbreviated(kind.replaceAll("`", ""), limits.kindLength)}${quote}`);
  const further = kinds.length > shown.length ? [plural(kinds.length - shown.length, "further request")] : [];

  const callers = listed(kinds.map(({ caller }) => caller));
  const pace = kinds.length === 1 ? `about every ${duration(shown[0]?.usualGapNs ?? 0)}` : "regularly";
  const lastNs = Math.max(...kinds.map((kind) => kind.lastNs));
  return `${listed([...names, ...further])}, which ${callers} had sent ${pace}, never came again after ${seconds(lastNs)}.`;
}

/** Adds to a story the regular requests that had stopped for good by the time of its violation. */
export function withStoppedRequests(
  story: Story,
  scene: Scene,
  history: History,
  requests: readonly TracedRequest[],
): Story {
  const calls = serviceCalled.in(history.others).map(({ time, detail }) => {
    const { caller, ids, route, method, path } = detail;
    return { time, caller, ids, kind: route ?? `${method} ${path}` };
  });
  // The file of a long run keeps only the broken requests in the end, and its silence then shows nothing.
  const recordedNs = requests.reduce((latest, { time, broken }) => (broken ? latest : Math.max(latest, time)), 0);
  const stopped = [
    ...stoppedKindsOf(requests, recordedNs, history),
    ...stoppedKindsOf(calls, history.endNs, history),
  ].filter(({ lastNs }) => lastNs < (scene.violation.timeNs ?? Infinity));

  const inOrder = stopped.toSorted((one, other) => one.lastNs - other.lastNs);
  const groups = [...Map.groupBy(inOrder, (kind) => faultBefore(kind, scene))]
    .map(([fault, kinds]) => ({ fault, kinds: kinds.filter(({ lastNs }) => fault !== undefined || lastNs > warmUpNs) }))
    .filter(({ kinds }) => kinds.length > 0)
    .slice(0, limits.faults);

  // The story of an id begins with its submit, quotes requests as code, and tells only the faults that the id has met.
  const ways = waysOf(story);
  const isOfId = ways !== null;
  const beginsNs = isOfId ? windowOf(scene.run, scene.violation).fromNs : story.fromNs;
  const toldFaults = ways?.toldFaults ?? story.faults;
  const quote = isOfId ? "`" : "";

  const before: string[] = [];
  const after: string[] = [];
  const faults = new Set(story.faults);
  for (const { fault, kinds } of groups) {
    if (fault === undefined || toldFaults.includes(fault.record.fault)) {
      after.push(describeKinds(kinds, quote));
      continue;
    }

    const ofFault = describeFaults({ ...scene, disturbances: [[fault]], untold: [], backgrounds: [] });
    (fault.fromNs < beginsNs ? before : after).push(...ofFault, describeKinds(kinds, quote));
    faults.add(fault.record.fault);
  }
  return { ...story, circumstances: [...before, ...story.circumstances, ...after], faults: [...faults] };
}
