// Ballots are totally ordered by (number, priority, node). The course sometimes uses a hash, which
// can collide. Here the node's id makes a ballot unique.
import { nodeId, type Ballot } from "./interface.js";

/** Lower than every real ballot. It means "no leader". */
export const bottomBallot: Ballot = { number: 0, priority: 0, node: nodeId(0) };

/** Negative, zero or positive as `left` is below, equal to or above `right`. */
export function compareBallots(left: Ballot, right: Ballot): number {
  return left.number - right.number || left.priority - right.priority || left.node - right.node;
}

export function equalBallots(left: Ballot, right: Ballot): boolean {
  return compareBallots(left, right) === 0;
}

export function greaterBallot(left: Ballot, right: Ballot): Ballot {
  return compareBallots(left, right) >= 0 ? left : right;
}

/** `3.0.n2`. */
export function formatBallot(ballot: Ballot): string {
  return `${ballot.number}.${ballot.priority}.n${ballot.node}`;
}
