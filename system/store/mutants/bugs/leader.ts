// Mutants in the leader of Sequence Paxos (`core/sequence-paxos-leader.ts`): in which log it adopts, in what it counts
// towards a majority, and in when it answers a client.
// `../mutant.ts` explains the fields of a mutant.
import type { Mutant } from "../mutant.js";

export const leaderBugs: readonly Mutant[] = [
  {
    id: "M01",
    kind: "must",
    title: "greatest promise by accepted ballot only",
    description:
      "A new leader compares promises only by their accepted ballot, and ignores the length of " +
      "the log. Of two logs with the same ballot it may adopt the shorter one. Commands that " +
      "only the longer log holds are then lost, even if they were decided.",
    schedule:
      "The leader decides a write with one follower; its messages to the other follower are " +
      "lost. The leader is cut off. The other follower, whose log is shorter, becomes leader " +
      "with the first one's promise.",
    patch: {
      file: "core/sequence-paxos-leader.ts",
      find: "return order > 0 || (order === 0 && left.length > right.length);",
      replace: "return order > 0;",
    },
  },
  {
    id: "M03",
    kind: "must",
    title: "leader forgets to set its accepted ballot",
    description:
      "The leader adopts and extends a log, but does not record that it accepted it under its " +
      "own ballot. In the next election, its log counts less than an older one, although it " +
      "helped to decide.",
    schedule:
      "The leader decides a write with one follower; its messages to the other follower are " +
      "lost. The first follower goes down, and the leader restarts or steps down. The other " +
      "follower becomes leader with the old leader's promise.",
    patch: {
      file: "core/sequence-paxos-leader.ts",
      find: "    state.accept(this.#ballot);\n",
      replace: "",
    },
  },
  {
    id: "M11",
    kind: "must",
    title: "commit at quorum-1",
    description:
      "The leader decides a command when one node fewer than a majority has accepted it: one node of three, or " +
      "two of five. In a group of three, a leader that is cut off therefore decides alone.",
    schedule:
      "The leader is cut off from the majority and takes a write. The others elect another " +
      "leader, which takes a write too.",
    patch: {
      file: "core/sequence-paxos-leader.ts",
      find: "return lengths[this.#state.majority - 1] ?? 0;",
      replace: "return lengths[this.#state.majority - 2] ?? 0;",
    },
  },
  {
    id: "M13",
    kind: "must",
    title: "reply before the quorum",
    description:
      "The leader applies and answers a command as soon as its own log holds it. A leader that " +
      "is cut off acknowledges writes that its successor never sees. It also shows them to its " +
      "own clients until it is replaced.",
    schedule: "The leader is cut off from the majority and takes a write. The others elect another leader.",
    patch: {
      file: "core/group-state.ts",
      find: "return paxos.state.decided;",
      replace:
        'return paxos.isLeader && paxos.state.phase === "accept" ? paxos.state.log.length : paxos.state.decided;',
    },
  },
];
