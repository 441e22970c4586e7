// Ballots are totally ordered by (number, priority, node). The course sometimes uses a hash, which
// can collide. Here the node's id makes a ballot unique.
import { nodeId, type Ballot } from "./interface.js";

/** Lower than every real ballot. It means "no leader". */
export const bottomBallot: Ballot = { number: 0, priority: 0, node: nodeId(0) };

/** Each epoch has this many ballot numbers, so every ballot of an epoch exceeds all earlier ones. */
const NUMBERS_PER_EPOCH = 1_000_000_000;

export const epochOf = (ballot: Ballot): number => Math.floor(ballot.number / NUMBERS_PER_EPOCH);

/** What every member has promised and accepted when an epoch begins. It has no leader. */
export const bottomOf = (epoch: number): Ballot => ({ ...bottomBallot, number: epoch * NUMBERS_PER_EPOCH });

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
