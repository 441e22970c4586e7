// Mutants in the order of ballots (`core/ballot.ts`) and in the election of a leader
// (`core/ballot-leader-election.ts`).
// `../mutant.ts` explains the fields of a mutant.
import type { Mutant } from "../mutant.js";

export const electionBugs: readonly Mutant[] = [
  {
    id: "M26",
    kind: "must",
    title: "ballots not unique",
    description:
      "Ballots are compared without their owner, so two nodes that take over at the same time " +
      "can share one. If an acceptor restarts in between, it promises to both. Both nodes then " +
      "lead, and acceptances for one count for the other. If it does not restart, the second " +
      "candidate gets no promise and no notice of the leader, and never steps down.",
    schedule:
      "Two nodes that cannot hear each other take over with the same number. The third node " +
      "promises to one, restarts, and promises to the other. Both propose, and the acceptances " +
      "of the third node reach the first.",
    patch: {
      file: "core/ballot.ts",
      find: "return left.number - right.number || left.priority - right.priority || left.node - right.node;",
      replace:
        "return left.number - right.number || left.priority - right.priority || (left.number === 0 ? left.node - right.node : 0);",
    },
  },
  {
    id: "M47",
    kind: "must",
    title: "election gossips the greatest ballot",
    description:
      "A heartbeat reply carries the greatest ballot that the sender knows, not its own. After " +
      "the leader dies, two followers hear its ballot from each other and believe that it is " +
      "alive. No node ever takes over.",
    schedule: "The leader goes down, or is cut off from all others.",
    patch: {
      file: "core/ballot-leader-election.ts",
      find: "      ballot: this.#ballot,\n      leader: this.#leader,\n",
      replace: "      ballot: greaterBallot(this.#ballot, this.#leader),\n      leader: this.#leader,\n",
    },
  },
  {
    id: "M48",
    kind: "should",
    title: "election without the quorum-connected check",
    description:
      "A node takes over although it does not hear a majority. If only one node is connected to " +
      "a majority, the others keep bidding with greater ballots, but never get enough promises. " +
      "The group then serves no client for much longer than four election time-outs. It " +
      "recovers when the links return, so Minos must check availability while they are cut.",
    schedule: "Quorum loss: all five nodes are connected only to one node, which is not the leader.",
    patch: {
      file: "core/ballot-leader-election.ts",
      find: "const quorumConnected = this.#replies.size + 1 >= this.#majority;",
      replace: "const quorumConnected = this.#majority > 0;",
    },
  },
];
