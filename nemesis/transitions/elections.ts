// Recognises elections from the leaders that the nodes name in their statuses.
//
//   n1 names   n1  n1  (no answer) ...
//   n2 names   n1  n1  n1  none  none  n2
//   n3 names   n1  n1  n1  n1    none  n2
//                          |-election-|
//
// An election is under way while some member knows no leader, and no majority names one. The time before, in which the
// followers still wait for a dead leader, does not belong to it. The election counts once, when a majority names the
// winner, however many rounds of votes that took. A quick election falls between two statuses, and then has no length.
//
// The old leader may win again. That counts only if there is proof that it had lost the lead, because followers that
// restart also know no leader for a moment.
import type { GroupLayout, GroupStatus, NodeName, NodeStatus } from "../../cluster/index.js";
import type { TimeNs } from "../../history/index.js";
import { agreedLeader } from "../faults/view.js";
import { groupsWith, type Layout, type Sighting, type Sightings } from "./sightings.js";

/** What is known of one group. */
interface Leadership {
  readonly leader: NodeName;
  /** The leader has exited, or has itself reported that it does not lead. */
  hasLostLead: boolean;
  /** Whether the leader has named itself yet. Its own status may be the last one to show its victory. */
  hasClaimedLead: boolean;
  ballot: string | undefined;
  election: Sighting | null;
}

export class Elections {
  readonly #statuses = new Map<NodeName, NodeStatus>();
  readonly #byGroup = new Map<number, Leadership>();

  /** Without `electsLeaders`, the leader may be appointed, and so its return is no election. */
  constructor(
    private readonly sightings: Sightings,
    private readonly layout: Layout,
    private readonly electsLeaders: boolean,
  ) {}

  /** Takes a node's status, or null if the node did not answer. */
  seeStatus(node: NodeName, status: NodeStatus | null, timeNs: TimeNs): void {
    if (status === null) this.#statuses.delete(node);
    else this.#statuses.set(node, status);

    for (const layout of groupsWith(node, this.layout)) {
      if (layout.members.length > 1) this.#update(layout, node, timeNs);
    }
  }

  seeExit(node: NodeName): void {
    this.#statuses.delete(node);
    for (const leadership of this.#byGroup.values()) leadership.hasLostLead ||= leadership.leader === node;
  }

  #update(layout: GroupLayout, node: NodeName, timeNs: TimeNs): void {
    const { group } = layout;
    const reported = this.#statusOf(node, group);
    const agreed = agreedLeader(this.#statuses.values(), layout);
    const known = this.#byGroup.get(group);
    if (known === undefined) {
      if (agreed !== null) this.#appoint(group, agreed);
      return;
    }

    if (node === known.leader && reported !== undefined) seeOwnStatus(known, reported);
    if (agreed === null) {
      if (reported?.leader === null) this.#seeLeaderless(known, layout, node, timeNs);
      return;
    }

    // The followers may name a dead leader for a while, so its victory needs its own word too.
    const isNamedAgain = agreed === known.leader;
    if (isNamedAgain && this.#statusOf(agreed, group)?.leader !== agreed) return;

    const hasWonAgain = known.hasLostLead && this.electsLeaders;
    if (!isNamedAgain || hasWonAgain) {
      this.#complete(known, layout, agreed, timeNs);
    } else if (known.election !== null) {
      this.sightings.end(known.election, false);
      known.election = null;
    }
  }

  /** A member knows no leader, and no majority names one. */
  #seeLeaderless(known: Leadership, layout: GroupLayout, node: NodeName, timeNs: TimeNs): void {
    // The old leader may be cut off. What it reports then says nothing about the others.
    if (node === known.leader) return;
    known.election ??= this.#begin(known, layout, node, timeNs);
    known.election.lastNs = timeNs;
  }

  #complete(known: Leadership, layout: GroupLayout, winner: NodeName, timeNs: TimeNs): void {
    const { group, members } = layout;
    const election = known.election ?? this.#begin(known, layout, winner, timeNs);
    const isVoter = (member: NodeName): boolean =>
      member !== winner && (election.peers.includes(member) || this.#statusOf(member, group)?.leader === winner);

    election.peers = members.filter((member) => isVoter(member) || (member === election.node && member !== winner));
    election.node = winner;
    election.isProven = true;
    this.sightings.end(election, true);
    this.#appoint(group, winner);
  }

  /** The voters are the members that answer, apart from the old leader. */
  #begin({ leader }: Leadership, { group, members }: GroupLayout, node: NodeName, beganNs: TimeNs): Sighting {
    const peers = members.filter((member) => member !== node && member !== leader && this.#statuses.has(member));
    return this.sightings.begin({ kind: "election", node, peers, group, seenBy: "status", beganNs, isProven: false });
  }

  #appoint(group: number, leader: NodeName): void {
    const own = this.#statusOf(leader, group);
    const hasClaimedLead = own?.leader === leader;
    const ballot = hasClaimedLead ? own?.ballot : undefined;
    this.#byGroup.set(group, { leader, hasLostLead: false, hasClaimedLead, ballot, election: null });
  }

  #statusOf(node: NodeName, group: number): GroupStatus | undefined {
    return this.#statuses.get(node)?.groups.find((status) => status.group === group);
  }
}

/** Learns from the leader's own status whether it has lost the lead. A new term of the same leader shows that too. */
function seeOwnStatus(known: Leadership, { leader, ballot }: GroupStatus): void {
  const namesItself = leader === known.leader;
  if (known.hasClaimedLead) {
    known.hasLostLead ||= !namesItself || ballot !== known.ballot;
  } else if (namesItself) {
    known.hasClaimedLead = true;
    known.ballot = ballot;
  }
}
