// Says what Minos did to the system, as in "At 5.000 s, Minos paused n1 for 500 ms and delayed the messages to n1 by
// 900 ms for 4.80 s." Each length is the measured one, from the request of a fault to the request of its end. Each
// kind of fault words its own phrase, from the parts that this file gathers.
import { timeOfStop } from "../../history/index.js";
import type { PhraseParts } from "../../nemesis/index.js";
import { byName } from "../order.js";
import { isRecorded } from "../payload.js";
import { singledOut, type FaultSpan } from "../viewer/src/faults.js";
import { duration, plural, seconds } from "../viewer/src/format.js";
import { listed } from "./phrases.js";
import { endOf, startOf, type Disturbance, type Scene } from "./scene.js";

/** Names the traffic on some links, such as `n1>n2`. A target that is a node stands for all its links. */
function messagesOn(targets: readonly string[]): string {
  const links = targets.map((target) => target.split(">"));
  const senders = new Set(links.map(([from = ""]) => from).toSorted(byName));
  const receivers = new Set(links.flatMap(([, to]) => to ?? []).toSorted(byName));
  if (receivers.size === 0) return `the messages of ${listed(senders)}`;

  const isOneWay = [...senders].every((node) => !receivers.has(node));
  if (isOneWay && senders.size * receivers.size === links.length)
    return `the messages from ${listed(senders)} to ${listed(receivers)}`;

  const [center, ...otherCenters] = singledOut(targets);
  const peers = [...senders, ...receivers].filter((node) => node !== center);
  const isStar = otherCenters.length === 0 && links.length === 2 * new Set(peers).size;
  if (isStar) return `the messages that ${center} exchanged with ${listed(peers)}`;

  // In a partition into two sides, the far side is all that the first sender cannot reach.
  const [firstSender] = senders;
  const farSide = [...receivers].filter((node) => targets.includes(`${firstSender}>${node}`));
  const nearSide = [...senders].filter((node) => !farSide.includes(node));
  const isCutOff = (near: string): boolean =>
    farSide.every((far) => targets.includes(`${near}>${far}`) && targets.includes(`${far}>${near}`));
  if (links.length === 2 * nearSide.length * farSide.length && nearSide.every(isCutOff))
    return `the messages that ${listed(nearSide)} exchanged with ${listed(farSide)}`;
  return `the messages on ${links.length} of the links among ${listed([...senders, ...receivers].toSorted(byName))}`;
}

function partsOf(faults: readonly FaultSpan[], hasEnded: boolean): PhraseParts {
  const records = faults.map(({ record }) => record);
  const targets = records.flatMap((record) => record.targets);
  const listedByName = (names: Iterable<string>): string => listed([...names].toSorted(byName));

  return {
    nodes: listedByName(singledOut(targets)),
    messages: messagesOn(targets),
    lasting: hasEnded ? `for ${duration(endOf(faults) - startOf(faults))}` : "for the rest of the run",
    records,
    listed,
    listedByName,
    plural,
  };
}

/** The phrase that follows "Minos", for one fault or for several of one kind that are told as one. */
export function phraseOf(faults: readonly FaultSpan[], { faultKinds }: Pick<Scene, "faultKinds">): string {
  const [first] = faults;
  if (first === undefined) return "";
  const { kind, title, healRequestedNs, confirmedOffNs } = first.record;

  const parts = partsOf(faults, (healRequestedNs ?? confirmedOffNs) !== null);
  const specs = faults.map(({ record }) => record.spec);
  const at = parts.nodes === "" ? "" : ` at ${parts.nodes}`;
  const phrase = faultKinds.get(kind)?.phrase?.(specs, parts) ?? `injected "${title}"${at} ${parts.lasting}`;

  const isConfirmed = faults.some(({ record }) => record.confirmedOnNs !== null);
  return isConfirmed ? phrase : `${phrase} (without seeing it take effect)`;
}

/** Faults of one kind are told as one if they begin and end within this share of their length. */
const sameTimeShare = 0.1;

/** Groups the faults of a sequence that differ only in their targets, such as the delays of several links. */
function toldTogether(faults: readonly FaultSpan[]): readonly (readonly FaultSpan[])[] {
  const isAlike = (first: FaultSpan, second: FaultSpan): boolean => {
    const offsetNs = Math.max(Math.abs(first.fromNs - second.fromNs), Math.abs(first.toNs - second.toNs));
    return first.record.kind === second.record.kind && offsetNs <= sameTimeShare * (first.toNs - first.fromNs);
  };
  return [...Map.groupBy(faults, (fault) => faults.find((other) => isAlike(other, fault)) ?? fault).values()];
}

/** A sentence tells at most this many faults of a sequence, which are its last ones. */
const maxPhrases = 4;

/** Says when faults began. A fault that strikes later than its request gets a range of time. */
function describeStart({ run, faultKinds }: Scene, faults: Disturbance): string {
  const { kind = "", targets = [], confirmedOnNs: confirmedNs = null } = faults[0]?.record ?? {};
  const requestedNs = startOf(faults);
  if (faultKinds.get(kind)?.strikesLater !== true || confirmedNs === null) return `At ${seconds(requestedNs)}`;

  const events = run.payload.marks.map(({ timeNs, node, what }) => ({ time: timeNs, node, what }));
  const stopNs = timeOfStop({ targets, requestedNs, confirmedNs }, events);
  return `Between ${seconds(requestedNs)} and ${seconds(stopNs)}`;
}

/** Faults that begin within this time of each other are told with one time. */
const sameStartNs = 3e8;

function describeDisturbance(scene: Scene, disturbance: Disturbance): string {
  const told = toldTogether(disturbance).slice(-maxPhrases);
  const untoldCount = disturbance.length - told.flat().length;
  const after = untoldCount === 0 ? "" : `, after ${plural(untoldCount, "other fault")} in quick succession`;

  // Without its own time, a later fault would seem to overlap the first one.
  const firstNs = startOf(told[0] ?? []);
  const timedPhrases = told.map((faults) => {
    const phrase = phraseOf(faults, scene);
    return startOf(faults) - firstNs > sameStartNs ? `at ${seconds(startOf(faults))} ${phrase}` : phrase;
  });
  return `${describeStart(scene, told.flat())}${after}, Minos ${listed(timedPhrases)}.`;
}

/** The sentences about the faults of a scene. */
export function describeFaults(scene: Scene): readonly string[] {
  const { run, disturbances, untold, backgrounds } = scene;
  // A history that was read from a file may omit its faults, so the story must not claim that there were none.
  if (disturbances.length + backgrounds.length === 0)
    return isRecorded(run.payload.plan) ? [] : ["Minos had injected no fault."];

  const sentences = disturbances.map((disturbance) => describeDisturbance(scene, disturbance));
  if (untold.length > 0)
    sentences.push(`It injected ${plural(untold.flat().length, "more fault")} before the violation.`);

  const inBackground = backgrounds.map((fault) => `${phraseOf([fault], scene)} (from ${seconds(fault.fromNs)})`);
  if (inBackground.length > 0) sentences.push(`In the background, Minos ${listed(inBackground)}.`);
  return sentences;
}
