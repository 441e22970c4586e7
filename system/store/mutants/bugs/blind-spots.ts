// Mutants that a short run of three nodes with the default limits cannot expose. Each needs something more: a long log,
// a small limit, a large group, or control of the clock and of random numbers. A search over many seeds finds them only
// if it varies these things, so they test that it does.
// `../mutant.ts` explains the fields of a mutant.
import type { Mutant } from "../mutant.js";

export const blindSpotBugs: readonly Mutant[] = [
  {
    id: "M85",
    kind: "must",
    title: "the log is misread beyond 1,024 entries",
    description:
      "The log keeps applied commands in chunks of 1,024, and always reads from the first chunk. A " +
      "follower that catches up gets old commands in the place of new ones.",
    schedule: "The log grows beyond 1,024 entries. A follower misses some of them, and returns.",
    patch: {
      file: "core/command-log.ts",
      find: "this.#chunks[Math.floor((index - this.#base) / CHUNK_LENGTH)]",
      replace: "this.#chunks[0]",
    },
  },
  {
    id: "M86",
    kind: "must",
    title: "a catch-up ends after 8,192 entries",
    description:
      "A long AcceptSync comes in parts of 8,192 commands. The follower takes the first part for " +
      "the whole, and appends the next new commands right behind it.",
    schedule: "A follower misses more than 8,192 commands, and returns.",
    patch: {
      file: "core/sequence-paxos-follower.ts",
      find: "      if (message.last) return message.suffix;\n",
      replace: "      if (message.last || message.suffix.length > 0) return message.suffix;\n",
    },
  },
  {
    id: "M87",
    kind: "must",
    title: "sessions expire by Date.now",
    description:
      "A session expires when it was idle for three seconds by the node's own clock. A node that applies the log " +
      "later measures different idle times, so the replicas expire different sessions and refuse different " +
      "requests.",
    schedule: "A node is paused or cut off for three seconds, and then catches up.",
    patch: {
      file: "core/sessions.ts",
      find: "acknowledgedBelow: number): Admission {\n",
      replace: `acknowledgedBelow: number): Admission {
    const used = this.#sessions.get(id);
    if (used !== undefined && Date.now() - used.usedMs > 3000) this.#expire(used);
    else if (used !== undefined) used.usedMs = Date.now();
`,
    },
  },
  {
    id: "M88",
    kind: "must",
    title: "Math.random chooses the session that expires",
    description:
      "When there are too many sessions, each node expires one of the two oldest at random. The replicas then " +
      "refuse different requests. Such a run can be repeated only because the simulation also controls " +
      "Math.random.",
    schedule: "With a small `sessions`, a client opens one more session.",
    patch: {
      file: "core/sessions.ts",
      find: "this.#expire(this.#oldest);",
      replace: "this.#expire(Math.random() < 0.5 ? this.#oldest : this.#oldest.newer);",
    },
  },
  {
    id: "M89",
    kind: "must",
    title: "a command refused as overloaded is proposed all the same",
    description:
      "The leader checks its limit of undecided commands only after it has proposed one more. " +
      "The client is told that its request certainly failed, but the request can be decided.",
    schedule:
      "With a small `pending`, the leader cannot decide for a while. It refuses a write until the " +
      "client gives up, and then it decides again.",
    patch: {
      file: "core/requests.ts",
      find: '    if (this.paxos.pending >= this.settings.limits.pendingOperations) return "overloaded";\n',
      replace: `    if (this.paxos.pending >= this.settings.limits.pendingOperations) {
      this.paxos.propose(command);
      return "overloaded";
    }
`,
    },
  },
  {
    id: "M90",
    kind: "must",
    title: "one follower's acceptance decides",
    description:
      "The leader decides a command once two nodes have accepted it. That is a majority in a group of three. In a " +
      "group of five or seven, the other nodes can elect a leader without these two.",
    schedule: "In a group of five, the leader and one follower are cut off and take a write.",
    patch: {
      file: "core/sequence-paxos-leader.ts",
      find: "lengths[this.#state.majority - 1]",
      replace: "lengths[Math.min(2, this.#state.majority) - 1]",
    },
  },
  {
    id: "M91",
    kind: "must",
    title: "three nodes are always a quorum",
    description:
      "A quorum has at most three nodes. That is right for groups of up to five nodes, but in a group of seven, three nodes are a minority.",
    schedule: "In a group of seven, the leader and two followers are cut off and take a write.",
    patch: {
      file: "core/sequence-paxos-state.ts",
      find: "this.majority = Math.floor(members.length / 2) + 1;",
      replace: "this.majority = Math.min(3, Math.floor(members.length / 2) + 1);",
    },
  },
];
