// Controls: changes to the store that look like bugs, but are harmless. They test Minos from the other side than the
// mutants do, because a violation that it reports in a control is a false alarm.
// `../mutant.ts` explains the fields of a mutant.
import type { Mutant } from "../mutant.js";

export const controls: readonly Mutant[] = [
  {
    id: "C1",
    kind: "control",
    title: "a Promise without the accepted-ballot guard",
    description:
      "A follower sends the end of its log with every Promise, even if its accepted ballot " +
      "shows that the leader's log is newer. This is not a bug: the leader compares the ballots " +
      "first, and drops entries that it does not choose.",
    schedule: "Any election.",
    patch: {
      file: "core/sequence-paxos-follower.ts",
      find: "splitIntoMessages(greater ? log.slice(base) : [])",
      replace: "splitIntoMessages(log.slice(Math.max(base, log.start)))",
    },
  },
  {
    id: "C2",
    kind: "control",
    title: "a late Decide that carries the chosen index",
    description:
      "If a follower promises late, the leader sends it an AcceptSync, and then a Decide with " +
      "the index that is already decided. This is not a bug: the AcceptSync said the same, and a " +
      "decided index never falls.",
    schedule: "A follower promises after the leader has begun to decide.",
    patch: {
      file: "core/sequence-paxos-leader.ts",
      find: '    if (this.#state.phase === "accept") this.#synchronise(from, peer, peer.promise);\n',
      replace:
        '    if (this.#state.phase === "accept") {\n' +
        "      this.#synchronise(from, peer, peer.promise);\n" +
        "      this.#sendDecide(from, peer);\n" +
        "    }\n",
    },
  },
];
