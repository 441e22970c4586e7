// What the parts of this folder share: the list of the transitions that they have sighted, and their view of the cluster.
//
// A step of a sequence must hear of a transition at its first sign, or it would come too late. The history must get only
// what is certain. So a *sighting* begins at the first sign, and is recorded at its end only if it was proven by then.
import type { GroupLayout, NodeName } from "../../cluster/index.js";
import type { TimeNs, Transition, TransitionKind } from "../../history/index.js";

export interface Sighting {
  readonly kind: TransitionKind;
  /** Until an election is decided, this is a candidate. */
  node: NodeName;
  peers: readonly NodeName[];
  readonly group: number | undefined;
  seenBy: Transition["seen_by"];
  readonly beganNs: TimeNs;
  /** The last time at which the transition is known to have been under way. */
  lastNs: TimeNs;
  isProven: boolean;
  isOver: boolean;
}

/** The groups and their leaders, as the statuses show them now. */
export interface Layout {
  /** All groups, also those that share their nodes, without the members that a fault has removed. */
  readonly groups: () => readonly GroupLayout[];
  readonly leaderOf: (group: number) => NodeName | null;
}

export const groupsWith = (node: NodeName, { groups }: Layout): readonly GroupLayout[] =>
  groups().filter(({ members }) => members.includes(node));

export class Sightings {
  /** All sightings, in the order of their beginnings. */
  readonly all: Sighting[] = [];
  readonly #unrecorded: Transition[] = [];

  begin(first: Omit<Sighting, "lastNs" | "isOver">): Sighting {
    const sighting = { ...first, lastNs: first.beganNs, isOver: false };
    this.all.push(sighting);
    return sighting;
  }

  end(sighting: Sighting, completed: boolean): void {
    if (sighting.isOver) return;
    sighting.isOver = true;
    if (!sighting.isProven) return;

    const { kind, node, peers, group, beganNs, lastNs, seenBy } = sighting;
    const times = { began_ns: Math.round(beganNs), ended_ns: Math.round(Math.max(beganNs, lastNs)) };
    this.#unrecorded.push({ kind, node, peers, group, ...times, completed, seen_by: seenBy });
  }

  /** Returns the transitions that have ended since the last call. */
  takeEnded(): readonly Transition[] {
    return this.#unrecorded.splice(0);
  }
}
