// Says what Minos did to the system, as in "At 5.000 s, Minos paused n1 for 500 ms and delayed the messages to n1 by
// 900 ms for 4.80 s." Each length is the measured one, from the request of a fault to the request of its end.
import { groupBy } from "../../checker/index.js";
import { timeOfStop, type FaultEvidence } from "../../history/index.js";
import { byName } from "../order.js";
import { isRecorded } from "../payload.js";
import { singledOut, type FaultSpan } from "../viewer/src/faults.js";
import { duration, plural, seconds } from "../viewer/src/format.js";
import type { Run } from "../viewer/src/run.js";
import { listed } from "./phrases.js";
import { endOf, startOf, type Disturbance, type Scene } from "./scene.js";
import { serviceConnectionsPhrase } from "./service-connections.js";
import { hasRow, specsOf, type BuiltInKind, type SpecOf } from "./specs.js";

/** What the phrase for a fault is made of. */
interface Parts {
  /** The nodes at which the fault was aimed, as in `n1 and n2`. */
  readonly nodes: string;
  /** The traffic that it hit, as in `the messages from n1 to n2 and n3`. */
  readonly messages: string;
  /** Its length, as in `for 500 ms`. */
  readonly lasting: string;
  /** The file call at which it came, such as `sync wal/#.wal`, if it has one. */
  readonly point: string;
  /** The held bytes that reached their receivers at its end. */
  readonly lateBytes: number;
  /** Whether the evidence shows that a group was between two leaders. */
  readonly isDuringFailover: boolean;
}

/** Joins the values of one field in faults that are told as one, as in `20 or 40`. Empty if none has the field. */
const either = (values: readonly (string | number | undefined)[]): string =>
  [...new Set(values)].filter((value) => value !== undefined).join(" or ");

const latencyPhrase = ({ messages, lasting }: Parts, specs: readonly SpecOf<"latency" | "link-latency">[]): string =>
  `delayed ${messages} by ${either(specs.map((spec) => spec.latency_ms))} ms ${lasting}`;

/** What has happened to a file call at a crash point, by the field `how`. Any other value names an error. */
const crashPointActions: { readonly [How in SpecOf<"crash-point">["how"]]?: string } = {
  hang: "blocked",
  hold: "held",
  release: "let pass",
  any: "disturbed",
};

function crashPointPhrase({ nodes, point }: Parts, specs: readonly SpecOf<"crash-point">[]): string {
  const cutsPower = specs.every((spec) => spec.power_cut === true);
  // A node that never comes to its crash point is stopped all the same.
  if (point === "") return `${cutsPower ? "cut the power of" : "killed"} ${nodes}`;

  const modes = specs.map((spec) => spec.how);
  const actions = modes.map((mode) => crashPointActions[mode]);
  const call = `the call "${point}" of ${nodes}`;
  const failure = actions.includes(undefined)
    ? `made ${call} fail with ${either(modes)}`
    : `${either(actions)} ${call}`;

  const adminAction = either(specs.map((spec) => spec.operation));
  const during = adminAction === "" ? "" : ` during the admin action ${adminAction}`;
  const atStart = specs.every((spec) => spec.starting === true) ? " while it restarted" : "";
  const stop = specs.some((spec) => spec.stop === "terminate") ? "stopped it" : "killed it";
  return `${failure}${during}${atStart}, and then ${cutsPower ? "cut its power" : stop}`;
}

function slowCallPhrase({ nodes, lasting, point }: Parts, specs: readonly SpecOf<"slow-call">[]): string {
  const calls = `${point === "" ? "file calls" : `the call "${point}"`} of ${nodes}`;
  const latency = either(specs.map((spec) => spec.latency_ms));
  return latency === "" ? `held ${calls} ${lasting}` : `slowed ${calls} by ${latency} ms ${lasting}`;
}

/** What Minos has done as the outside service, by the field `how`. */
const serviceActions: Readonly<Record<SpecOf<"outside-service">["how"], string>> = {
  "lose-answer": "dropped every second answer of the outside service",
  refuse: "refused all calls to the outside service",
  hold: "held the calls of one caller to the outside service",
  throttle: "refused all calls to the outside service with a rate limit",
  "fail-after": "let every second call to the outside service fail after its work was done",
};

const podRemovals: Readonly<Record<SpecOf<"delete-pod">["how"], string>> = {
  delete: "deleted",
  evict: "asked Kubernetes to evict",
  force: "forcibly deleted",
};

/** The phrases that follow "Minos". A kind without a row is named by its title, and so is a fault of the user. */
const phrases: { readonly [Kind in BuiltInKind]?: (parts: Parts, specs: readonly SpecOf<Kind>[]) => string } = {
  kill: ({ nodes, lasting }) => `took ${nodes} down with SIGKILL ${lasting}`,
  terminate: ({ nodes, lasting }) => `shut ${nodes} down ${lasting}`,
  restart: ({ nodes }) => `restarted ${nodes}`,
  pause: ({ nodes, lasting }) => `paused ${nodes} ${lasting}`,
  "hold-threads": ({ lasting }, specs) =>
    `held single threads ${lasting} (${either(specs.map((spec) => spec.hold_ms))} ms at a time)`,
  "pause-program": ({ nodes, lasting }) => `paused one program of ${nodes} ${lasting}`,
  "power-cut": ({ nodes }, specs) =>
    `cut the power of ${nodes}${specs.every((spec) => spec.flush === true) ? " after a flush" : ""}`,
  "kill-again": ({ nodes }) => `killed ${nodes} several times in a row`,
  "kill-caller": ({ nodes }, specs) =>
    `killed ${nodes} just after the answer to ${listed(specs.flatMap(({ requests }) => requests ?? "a request"))}`,
  "kill-after": ({ nodes }, specs) =>
    `killed ${nodes} just after the admin action ${either(specs.map((spec) => spec.operation))}`,
  "crash-point": crashPointPhrase,
  "slow-call": slowCallPhrase,
  operation: ({ nodes }, specs) => `asked ${nodes} for the admin action ${either(specs.map((spec) => spec.name))}`,

  partition: ({ messages, lasting }, specs) =>
    `${specs.every((spec) => spec.mode === "stall") ? "held back" : "blocked"} ${messages} ${lasting}`,
  latency: latencyPhrase,
  "link-latency": latencyPhrase,
  "late-messages": ({ messages, lasting, lateBytes }) =>
    `held ${messages} on their old connections ${lasting} while new connections could pass (${plural(lateBytes, "byte")} arrived late)`,
  "left-behind": ({ nodes, lasting }) =>
    `cut ${nodes} off ${lasting} while the others went on writing and were restarted`,

  "member-add": ({ nodes }) => `added ${nodes} to its group`,
  "member-remove": ({ nodes }) => `removed ${nodes} from its group`,
  "member-replace": ({ nodes }) => `removed and killed ${nodes} in order to add it again with an empty disk`,

  "delete-pod": ({ nodes }, specs) => `${either(specs.map((spec) => podRemovals[spec.how]))} the pod of ${nodes}`,
  "rolling-restart": ({ nodes }) => `began a rolling restart of ${nodes}`,
  "cut-off": ({ nodes, lasting }, specs) =>
    `cut ${nodes} off from ${listed(specs.map((spec) => (spec.from === "dns" ? "DNS" : "the API server")))} ${lasting}`,
  "isolate-machine": ({ nodes, lasting }) => `cut the machine of ${nodes} off from the rest of the cluster ${lasting}`,
  "kill-operator": ({ isDuringFailover }) => `killed the operator${isDuringFailover ? " while no leader served" : ""}`,

  "client-death": ({ nodes }) => `let clients of ${nodes} die in the middle of their requests`,
  "lost-answers": ({ nodes, lasting }) => `dropped some answers of ${nodes} to its clients ${lasting}`,
  "closed-connections": ({ nodes, lasting }) => `closed some connections of the clients of ${nodes} ${lasting}`,
  "late-requests": ({ nodes, lasting }) => `let some requests to ${nodes} arrive late ${lasting}`,
  "slow-clients": ({ lasting }) => `let half of the clients read slowly ${lasting}`,
  "large-values": ({ lasting }, specs) =>
    `wrote values of up to ${either(specs.map((spec) => spec.bytes))} bytes ${lasting}`,
  "bulk-load": ({ lasting }) => `wrote much data to further keys ${lasting}`,
  "load-pause": ({ lasting }, specs) =>
    `sent no ${specs.every((spec) => spec.of === "writes") ? "writes" : "requests"} ${lasting}`,
  "outside-service": ({ lasting }, specs) => `${either(specs.map((spec) => serviceActions[spec.how]))} ${lasting}`,
};

/** The type parameter tells the compiler that the row and the specs are of the same kind. */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters
function kindPhrase<Kind extends BuiltInKind>(
  kind: Kind,
  faults: readonly FaultSpan[],
  parts: Parts,
): string | undefined {
  return phrases[kind]?.(parts, specsOf(faults, kind));
}

/** The phrases of the faults that have hit one candidate of an election. */
const phrasesOfCandidates = {
  "client-pause": (candidate, lasting) => `paused ${candidate} ${lasting}`,
  "silent-connections": (candidate, lasting) => `stalled the connections of ${candidate} ${lasting}`,
  "closed-connections": (candidate) => `closed the connections of ${candidate}`,
  "lost-answers": (candidate) => `dropped answers to ${candidate}`,
  "late-requests": (candidate) => `let requests of ${candidate} arrive late`,
} satisfies { readonly [Kind in BuiltInKind]?: (candidate: string, lasting: string) => string };

function candidatePhrase(kind: string, faults: readonly FaultSpan[], { lasting }: Parts): string | undefined {
  if (!hasRow(phrasesOfCandidates, kind)) return undefined;
  const roles = specsOf(faults, kind).flatMap((spec) => spec.candidate ?? []);
  if (roles.length === 0) return undefined;

  const candidate = roles.every((role) => role === "leader")
    ? "the leading candidate"
    : "a candidate that did not lead";
  return phrasesOfCandidates[kind](candidate, lasting);
}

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

/** What Minos saw at each node when it confirmed a fault. */
function evidenceByNode({ record }: FaultSpan): NonNullable<FaultEvidence["nodes"]> {
  return record.evidence.find(({ stage }) => stage === "confirmed-on")?.evidence.nodes ?? {};
}

/** The file call that the evidence of a fault names, or "". */
function pointOf(fault: FaultSpan): string {
  const ofNodes = Object.values(evidenceByNode(fault));
  const points = ofNodes.map((ofNode) => ofNode.crash_point ?? ofNode.held_call);
  return points.find((point) => point !== undefined) ?? "";
}

function lateBytesOf(faults: readonly FaultSpan[]): number {
  const ends = faults.flatMap(({ record }) => record.evidence.filter(({ stage }) => stage === "confirmed-off"));
  const links = ends.flatMap(({ evidence }) => Object.values(evidence.links ?? {}));
  return links.reduce((sum, link) => sum + (link.late_bytes ?? 0), 0);
}

/** With `behind_ms`, a fault also has the peers of its victim as targets, which it only kills. Only a victim has `files`. */
function killedPeersOf(fault: FaultSpan): readonly string[] {
  const { targets } = fault.record;
  const [spec] = specsOf([fault], "power-cut", "crash-point");
  const victims = targets.filter((node) => evidenceByNode(fault)[node]?.files !== undefined);
  if (spec?.behind_ms === undefined || victims.length === 0) return [];
  return targets.filter((node) => !victims.includes(node));
}

/** The phrase for one fault, or for several of one kind that are told as one. */
export function phraseOf(faults: readonly FaultSpan[]): string {
  const [first] = faults;
  if (first === undefined) return "";
  const { kind, title, healRequestedNs, confirmedOffNs } = first.record;
  const killedPeers = faults.flatMap(killedPeersOf);
  const targets = faults.flatMap(({ record }) => record.targets).filter((node) => !killedPeers.includes(node));

  const hasEnded = (healRequestedNs ?? confirmedOffNs) !== null;
  const parts: Parts = {
    nodes: listed([...singledOut(targets)].toSorted(byName)),
    messages: messagesOn(targets),
    lasting: hasEnded ? `for ${duration(endOf(faults) - startOf(faults))}` : "for the rest of the run",
    point: pointOf(first),
    lateBytes: lateBytesOf(faults),
    isDuringFailover: first.record.evidence.some(({ evidence }) => evidence.during_failover === true),
  };

  const at = targets.length === 0 ? "" : ` at ${parts.nodes}`;
  const phrase =
    serviceConnectionsPhrase(faults, parts) ??
    candidatePhrase(kind, faults, parts) ??
    (hasRow(phrases, kind) ? kindPhrase(kind, faults, parts) : `injected "${title}"${at} ${parts.lasting}`);

  const memberChanges = specsOf(faults, "member-add", "member-remove", "member-replace");
  const nestedFault = either(memberChanges.map((spec) => spec.amid));
  const isConfirmed = faults.some(({ record }) => record.confirmedOnNs !== null);
  const additions = [
    killedPeers.length > 0 && `and killed ${listed(killedPeers)} around that time`,
    nestedFault !== "" && `with a ${nestedFault} during the change`,
    !isConfirmed && "without seeing it take effect",
  ].filter(Boolean);
  return [phrase, ...additions.map((addition) => `(${addition})`)].join(" ");
}

/** Faults of one kind are told as one if they begin and end within this share of their length. */
const sameTimeShare = 0.1;

/** Groups the faults of a sequence that differ only in their targets, such as the delays of several links. */
function toldTogether(faults: readonly FaultSpan[]): readonly (readonly FaultSpan[])[] {
  const isAlike = (first: FaultSpan, second: FaultSpan): boolean => {
    const offsetNs = Math.max(Math.abs(first.fromNs - second.fromNs), Math.abs(first.toNs - second.toNs));
    return first.record.kind === second.record.kind && offsetNs <= sameTimeShare * (first.toNs - first.fromNs);
  };
  return [...groupBy(faults, (fault) => faults.find((other) => isAlike(other, fault)) ?? fault).values()];
}

/** A sentence tells at most this many faults of a sequence, which are its last ones. */
const maxPhrases = 4;

/**
 * The kinds of faults that do not strike when they are requested. A crash point, for example, waits until its node makes
 * a certain call. So the story gives a range of time for such a fault, from its request to the exit of its nodes.
 */
const waitingKinds: ReadonlySet<string> = new Set<BuiltInKind>([
  "crash-point",
  "kill-after",
  "kill-caller",
  "power-cut",
]);

function describeStart(run: Run, faults: Disturbance): string {
  const { kind = "", targets = [], confirmedOnNs: confirmedNs = null } = faults[0]?.record ?? {};
  const requestedNs = startOf(faults);
  if (!waitingKinds.has(kind) || confirmedNs === null) return `At ${seconds(requestedNs)}`;

  const events = run.payload.marks.map(({ timeNs, node, what }) => ({ time: timeNs, node, what }));
  const stopNs = timeOfStop({ targets, requestedNs, confirmedNs }, events);
  return `Between ${seconds(requestedNs)} and ${seconds(stopNs)}`;
}

/** Faults that begin within this time of each other are told with one time. */
const sameStartNs = 3e8;

function describeDisturbance(run: Run, disturbance: Disturbance): string {
  const told = toldTogether(disturbance).slice(-maxPhrases);
  const untoldCount = disturbance.length - told.flat().length;
  const after = untoldCount === 0 ? "" : `, after ${plural(untoldCount, "other fault")} in quick succession`;

  // Without its own time, a later fault would seem to overlap the first one.
  const firstNs = startOf(told[0] ?? []);
  const timedPhrases = told.map((faults) =>
    startOf(faults) - firstNs > sameStartNs ? `at ${seconds(startOf(faults))} ${phraseOf(faults)}` : phraseOf(faults),
  );
  return `${describeStart(run, told.flat())}${after}, Minos ${listed(timedPhrases)}.`;
}

/** The sentences about the faults of a scene. */
export function describeFaults({ run, disturbances, later, backgrounds }: Scene): readonly string[] {
  // A history that was read from a file may omit its faults, so the story must not claim that there were none.
  if (disturbances.length + backgrounds.length === 0)
    return isRecorded(run.payload.plan) ? [] : ["Minos had injected no fault."];

  const sentences = disturbances.map((disturbance) => describeDisturbance(run, disturbance));
  if (later.length > 0) sentences.push(`It injected ${plural(later.flat().length, "more fault")} after that.`);

  const inBackground = backgrounds.map((fault) => `${phraseOf([fault])} (from ${seconds(fault.fromNs)})`);
  if (inBackground.length > 0) sentences.push(`In the background, Minos ${listed(inBackground)}.`);
  return sentences;
}
