// Says which role each node had, what the cluster did after the faults, and whether the machine kept up. All of it
// comes from the statuses that Minos has polled, so a time may be late, and a short term of a leader may be missing.
import type { GroupRecord, LeaderRecord, MarkRecord, NodeLane } from "../payload.js";
import { duration, seconds } from "../viewer/src/format.js";
import { leaderTerms } from "../viewer/src/leader-terms.js";
import { listed } from "./phrases.js";
import type { Scene } from "./scene.js";

type Mark<What> = Extract<MarkRecord, { readonly what: What }>;

/** The marks of one kind within the scene. */
const marksIn = <What extends MarkRecord["what"]>({ run, fromNs, toNs }: Scene, what: What): readonly Mark<What>[] =>
  run.payload.marks.filter(
    (mark): mark is Mark<What> => mark.what === what && mark.timeNs >= fromNs && mark.timeNs <= toNs,
  );

/** The group that holds the violation's key, or else the only one. Null if several may be meant. */
export function groupOf({ run, violation }: Scene): GroupRecord | null {
  const { groups } = run.payload;
  if (violation.group !== undefined) return groups.find(({ group }) => group === violation.group) ?? null;
  return groups.length === 1 ? (groups[0] ?? null) : null;
}

/** What a node had last said about its role by this time. */
const lastAnswerOf = ({ records }: NodeLane, timeNs: number): LeaderRecord | undefined =>
  records.findLast((record) => record.timeNs <= timeNs && record.role !== "silent");

const roleAt = ({ records }: NodeLane, timeNs: number): LeaderRecord | undefined =>
  records.findLast((record) => record.timeNs <= timeNs);

/** The roles at the start of the scene. A single node has none that would be worth a sentence. */
export function describeRoles({ run, fromNs }: Scene, group: GroupRecord | null): readonly string[] {
  if (group === null || group.nodes.length < 2) return [];

  const leaders = group.nodes.filter((lane) => roleAt(lane, fromNs)?.role === "leader").map(({ node }) => node);
  const ofGroup = run.payload.groups.length > 1 ? ` of group ${group.group}` : "";
  const [leader, ...rivals] = leaders;
  if (leader === undefined) return [];
  if (rivals.length > 0) return [`At first, ${listed(leaders)} each claimed to be the leader${ofGroup}.`];

  const followers = group.nodes.filter((lane) => lane.node !== leader && roleAt(lane, fromNs)?.leader === leader);
  const following = followers.length === 0 ? "" : `, and ${listed(followers.map(({ node }) => node))} followed it`;
  return [`At first, ${leader} was the leader${ofGroup}${following}.`];
}

/** The changes of the leader. One that is elected again has replaced nobody, and does not count. */
const electionsIn = (scene: Scene, group: GroupRecord | null): readonly Mark<"leader-change">[] =>
  marksIn(scene, "leader-change").filter(({ detail }) => detail.group === group?.group && detail.from !== detail.to);

/** Any election leaves a shorter time without a leader, which is not worth a sentence. */
const minLeaderlessNs = 1e9;

/** Says when the polls first showed the last leader of the scene. It may have been elected well before that. */
function describeElections(scene: Scene, group: GroupRecord | null): readonly string[] {
  const elections = electionsIn(scene, group);
  const last = elections.at(-1);
  if (group === null || last === undefined) return [];

  // The leader's own status may show its term a few polls before the change is recorded.
  const terms = leaderTerms([group], scene.run.endNs).filter(({ fromNs }) => fromNs <= last.timeNs);
  const ownTerm = terms.findLast(({ node, fromNs }) => node === last.detail.to && fromNs >= scene.fromNs);
  const seenNs = ownTerm?.fromNs ?? last.timeNs;
  const seen = `${last.detail.to} was first seen leading at ${seconds(seenNs)}.`;
  const change = elections.length === 1 ? seen : `Minos saw the leader change ${elections.length} times; ${seen}`;

  const earlierEndsNs = terms.filter((term) => term !== ownTerm).map(({ toNs }) => toNs);
  const leaderlessNs = earlierEndsNs.length === 0 ? 0 : seenNs - Math.max(...earlierEndsNs);
  if (leaderlessNs < minLeaderlessNs) return [change];
  return [
    change,
    `The status polls showed no leader for ${duration(leaderlessNs)} before that, but they can miss a short term.`,
  ];
}

/** Tells the first time that a controller has stopped each node, so that nobody takes that for a fault of Minos. */
function describeControllers(scene: Scene): readonly string[] {
  const exits = marksIn(scene, "exited").filter(({ detail }) => detail.by_controller === true);
  const firstExits = exits.filter((exit) => exit === exits.find(({ node }) => node === exit.node));

  const deeds = firstExits.map(({ node, timeNs }) => {
    const start = marksIn(scene, "started").find((mark) => mark.node === node && mark.timeNs >= timeNs);
    const comeback = start === undefined ? "" : ` (it started again ${duration(start.timeNs - timeNs)} later)`;
    return `${node} at ${seconds(timeNs)}${comeback}`;
  });
  return deeds.length === 0 ? [] : [`A controller, and not Minos, stopped ${listed(deeds)}.`];
}

/** The elections, the deeds of controllers, the snapshots and the crashes of the scene. */
export function describeReaction(scene: Scene, group: GroupRecord | null): readonly string[] {
  const sentences = [...describeElections(scene, group), ...describeControllers(scene)];

  const receivers = scene.run.payload.marks.flatMap(({ what, detail }) => {
    if (what !== "transition" || detail.kind !== "snapshot-transfer") return [];
    return detail.began_ns >= scene.fromNs && detail.began_ns <= scene.toNs ? detail.node : [];
  });
  if (receivers.length > 0) sentences.push(`A snapshot was sent to ${listed(receivers)}.`);

  // The message of a crash names its node already.
  const crashed = marksIn(scene, "exited").flatMap(({ node, expected }) => (expected ? [] : (node ?? [])));
  if (crashed.length > 0 && scene.violation.class !== "crash")
    sentences.push(`${listed(crashed)} exited without being asked to.`);
  return sentences;
}

/** Whether the node that gave the wrong answer had been replaced as the leader, and whether it had noticed that. */
export function replacementOf(scene: Scene, group: GroupRecord | null): { readonly hadNoticed: boolean } | null {
  const lane = group?.nodes.find(({ node }) => node === scene.culprit?.node);
  const lastChange = electionsIn(scene, group).findLast(({ detail }) =>
    [detail.from, detail.to].includes(lane?.node ?? ""),
  );
  if (lane === undefined || lastChange?.detail.from !== lane.node) return null;

  return { hadNoticed: lastAnswerOf(lane, scene.toNs)?.role !== "leader" };
}

/** A shorter standstill of Minos itself is usual on any machine. */
const minLagMs = 200;
/** A standstill explains nothing if the story is this many times as long, as with an outage of minutes. */
const maxSceneToLagRatio = 100;

/** The classes of violations that a late answer, a time-out or an expired lease can cause. */
const classesOfDelays: ReadonlySet<string> = new Set([
  "unavailable",
  "crash",
  "stuck work",
  "lost effect",
  "overdue effect",
  "duplicate effect",
  "two leaders",
  "lock held twice",
]);

/** A slow machine can make something late, or depose a leader. It does not make a sum wrong. */
function canOverloadExplain(scene: Scene): boolean {
  const { class: name, operations } = scene.violation;
  return classesOfDelays.has(name) || operations.length === 0 || electionsIn(scene, groupOf(scene)).length > 0;
}

/** Says if time ran faster than usual, and if an overloaded machine may have had a part in the violation. */
export function describeMachine(scene: Scene): readonly string[] {
  const { speed } = scene.run.payload.verdict;
  const sentences = speed === undefined ? [] : [`The system ran at ${speed.factor} times its normal speed.`];
  if (speed === undefined && !canOverloadExplain(scene)) return [];

  const starved = marksIn(scene, "node-starved").map(({ detail }) => detail.node);
  const lagsMs = marksIn(scene, "lag").flatMap(({ detail }) => (detail.worst === true ? [] : detail.lag_ms));
  const worstLagMs = Math.max(0, ...lagsMs);
  const isLagNotable = worstLagMs >= Math.max(minLagMs, (scene.toNs - scene.fromNs) / 1e6 / maxSceneToLagRatio);
  const signs = [
    ...(starved.length > 0 ? [`${listed(starved)} had to wait for a processor`] : []),
    ...(isLagNotable ? [`Minos itself stood still for ${duration(worstLagMs * 1e6)}`] : []),
  ];

  if (signs.length > 0) sentences.push(`The machine was overloaded at that time: ${signs.join(", and ")}.`);
  else if (speed?.keptUp === false) sentences.push("The machine did not keep up with that.");
  return sentences;
}
