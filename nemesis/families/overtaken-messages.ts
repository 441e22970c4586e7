// The family `overtaken-messages`: some messages between peers are held on their old connections, the system moves on,
// and then they arrive (`../faults/late-messages.ts`).
//
//   messages of a node   |- collected -|------------- held -------------| delivered
//   the system                         |-- an election, for example --|
//
// The variants differ in what overtakes the messages. Each hold is as short as that event allows, because a receiver
// closes a connection that stays silent for long. All times are in elections (`common/sequence-builder.ts`).
import type { Sequence } from "../trial.js";
import { logUniform } from "./common/distributions.js";
import { inTurn, newSequence, type TrialContext } from "./common/family.js";
import { cutStep, type SequenceBuilder, type UntimedStep } from "./common/sequence-builder.js";
import { adminActionsOf, drawAllowed, fromMs, linksAround, linksFrom, linksTo, named } from "./interruptions.js";
import { canLoseEachLeader } from "./transitions.js";

export function overtakenMessages(context: TrialContext): readonly Sequence[] {
  const { limits, group } = context;
  // Each receiver may be cut off for a while, which is too much for a system that needs survivors.
  if (group.members.length < 2 || limits.system.needsSurvivor === true) return [];
  if (!limits.capabilities["late-messages"].able || limits.hasReplicatedPeers === false) return [];

  const withElections = canLoseEachLeader(context) ? [byElection, byLaterElection, byOperator] : [];
  const sequence = newSequence(context);
  inTurn([byNewConnection, byCatchUp, ...withElections], context)?.(sequence);
  return sequence.finish();
}

/** Holds the next messages on these links. Some holds take a single message, and some a whole exchange. */
function hold(sequence: SequenceBuilder, links: string[]) {
  const collectMs = sequence.toMs(logUniform(sequence.random, 0.01, 0.15));
  return { kind: "late-messages", links, collect_ms: collectMs } as const;
}

/** A hold ends a little after the other steps, so that its messages meet the recovery at different stages. */
const afterOtherSteps = (sequence: SequenceBuilder) =>
  ({ until: "last-step", linger_ms: sequence.toMs(logUniform(sequence.random, 0.03, 0.5)) }) as const;

/** No hold is longer than this, even if the other steps are not over. */
const maxHold = 5;
/** By this time, a hold has collected its messages. */
const collectedAt = 0.2;

const oneWayLinksOf = (sequence: SequenceBuilder, role: string): string[] =>
  sequence.random.pick([linksFrom, linksTo])(sequence, role);

/** Nothing else happens. The sender connects again, and repeats or continues its messages. */
function byNewConnection(sequence: SequenceBuilder): void {
  const { random, roles } = sequence;
  const length = fromMs(sequence, 300) + logUniform(random, 0.15, 0.8);
  sequence.add(0, length, hold(sequence, oneWayLinksOf(sequence, random.pick(roles))));
}

/** A follower misses writes. The held messages are from before that, or from its first attempt to catch up. */
function byCatchUp(sequence: SequenceBuilder): void {
  const { random, roles } = sequence;
  const [, follower = ""] = roles;
  const held = hold(sequence, oneWayLinksOf(sequence, follower));
  const cut = cutStep(linksAround(sequence, follower), "reset");
  const absence: UntimedStep = { ...cut, until: "writes", write_count: random.integer(20, 80) };

  if (random.chance(0.5)) {
    sequence.add(0, maxHold, { ...held, ...afterOtherSteps(sequence) });
    sequence.add(collectedAt, 1, absence);
  } else {
    sequence.add(0, 1, absence);
    sequence.add(0, logUniform(random, 0.3, 1.5), { ...held, when: "catch-up" });
  }
}

/** Cuts the leader off until another one has taken a write. Its process lives on, and so do its old connections. */
function deposeLeader(sequence: SequenceBuilder, startAt: number): void {
  const [leader = ""] = sequence.roles;
  sequence.add(startAt, 2.5, { ...cutStep(linksAround(sequence, leader), "reset"), until: "first-write" });
}

/** The proposals of a leader, or the answers to them, arrive when it has been replaced. */
function byElection(sequence: SequenceBuilder): void {
  const [leader = ""] = sequence.roles;
  sequence.add(0, maxHold, { ...hold(sequence, oneWayLinksOf(sequence, leader)), ...afterOtherSteps(sequence) });
  deposeLeader(sequence, collectedAt);
}

/** The messages between the followers, which are mostly votes, arrive when a later round has decided the election. */
function byLaterElection(sequence: SequenceBuilder): void {
  const [, voter = "", ...others] = sequence.roles;
  const links = others.map((other) => `${voter}>${other}`);
  deposeLeader(sequence, 0);
  sequence.add(0, maxHold, { ...hold(sequence, links), when: "election", ...afterOtherSteps(sequence) });
}

/** The messages of a node arrive after it was removed from its group, or after an admin action. */
function byOperator(sequence: SequenceBuilder): void {
  const role = sequence.random.pick(sequence.roles);
  const change = drawAllowed(sequence, [
    [{ kind: "member-remove", target: named(role) }, 1],
    [{ kind: "member-replace", target: named(role) }, 1],
    ...adminActionsOf(sequence, role, 2),
  ]);
  if (change === null) return;

  sequence.add(0, sequence.between(1, 2.5), hold(sequence, linksFrom(sequence, role)));
  sequence.add(sequence.between(0, collectedAt), sequence.between(0.5, 1), change);
}
