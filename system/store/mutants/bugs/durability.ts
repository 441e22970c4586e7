// Mutants in what survives a crash: a node does not write something that it must remember, relies on a write before it
// is durable, or reads its disk back wrongly.
// `../mutant.ts` explains the fields of a mutant.
import type { Mutant } from "../mutant.js";

export const durabilityBugs: readonly Mutant[] = [
  {
    id: "M19",
    kind: "must",
    title: "promise not persisted",
    description:
      "A follower keeps a promise only in memory until it accepts something under it. If it " +
      "crashes before that, it remembers only the older promise. It then helps the old leader " +
      "to decide, although the new leader counts on it.",
    schedule:
      "An acceptor crashes after its Promise and before the AcceptSync that answers it. When it " +
      "restarts, it reaches the old leader but not the new one.",
    patch: {
      file: "core/sequence-paxos-state.ts",
      find:
        '    this.outbox.store({ type: "promised", ballot });\n' +
        "    this.hooks.promised(ballot);\n" +
        "  }\n" +
        "\n" +
        "  accept(ballot: Ballot): void {\n",
      replace:
        '    if (this.role === "leader") this.outbox.store({ type: "promised", ballot });\n' +
        "    this.hooks.promised(ballot);\n" +
        "  }\n" +
        "\n" +
        "  accept(ballot: Ballot): void {\n" +
        '    this.outbox.store({ type: "promised", ballot });\n',
    },
  },
  {
    id: "M20",
    kind: "must",
    title: "accepted ballot not persisted",
    description:
      "The log is written to disk, but not the ballot under which it was accepted. After a " +
      "restart, the log counts as accepted under no ballot. In an election it loses against " +
      "undecided entries of another node.",
    schedule:
      "A leader is cut off and appends commands of its own. The others decide under a greater " +
      "ballot. One of them restarts, and the old leader takes over with its promise.",
    patch: {
      file: "core/sequence-paxos-state.ts",
      find: '    this.#accepted = ballot;\n    this.outbox.store({ type: "accepted", ballot });\n',
      replace: "    this.#accepted = ballot;\n",
    },
  },
  {
    id: "M21",
    kind: "must",
    title: "no fsync before Accepted",
    description:
      "A follower sends Accepted before its write is on disk. The leader decides and answers. " +
      "If the follower then loses power, the write is gone, and no majority of disks holds it.",
    schedule:
      "A leader decides a write with one follower, whose disk is slow. The follower loses power " +
      "before the write is durable, and returns. The leader is cut off, and the two others " +
      "elect a new leader.",
    patch: {
      file: "core/sequence-paxos-follower.ts",
      find: '    outbox.sendAfterPersist(promised.node, { type: "Accepted", ballot: promised, length: log.length });',
      replace:
        '    outbox.sendNow(promised.node, { type: "Accepted", ballot: promised, length: log.length } as never);',
    },
  },
  {
    id: "M22",
    kind: "must",
    title: "torn tail accepted",
    description:
      "After a restart, the node trusts the last batch of its write-ahead log without checking " +
      "the checksum. If a power failure left only some sectors of it, the node returns with " +
      "commands that no client sent, or cannot read its log.",
    schedule: "A node loses power during a write, and only some sectors reach the disk.",
    patch: {
      file: "runtime/wal-format.ts",
      find: "  if (segment.readUInt32LE(at + 16) !== batchChecksum(segment, at, length, salt)) return null;\n",
      replace: "  void salt;\n",
    },
  },
  {
    id: "M24",
    kind: "should",
    title: "ballot and log in two files",
    description:
      "The accepted ballot and the log are written one after the other, not together. After a " +
      "crash in between, an old log counts as accepted under the newer ballot. Its undecided " +
      "entries then win against decided ones.",
    schedule:
      "A leader is cut off and appends commands of its own. The others decide under a greater " +
      "ballot. The old leader returns, is synchronized, and crashes between the two writes. " +
      "Then the new leader is cut off, and the others elect a new one.",
    patch: {
      file: "core/outbox.ts",
      find:
        "    const persist = this.#operations.length === 0 ? null : { write: ++this.#lastWrite, operations: this.#operations };\n" +
        "    const sendAfterPersist: AfterPersist[] = [];\n" +
        "    for (const [to, answers] of this.#answers)\n" +
        '      sendAfterPersist.push({ after: 0, to, message: { type: "RoutedReply", answers } });\n' +
        "    for (const { to, message } of this.#guarded) sendAfterPersist.push({ after: this.#lastWrite, to, message });\n" +
        "    const effects: CoreEffects = { sendNow: this.#now, persist, sendAfterPersist, replies: this.#replies };\n" +
        "    this.#now = [];\n" +
        "    this.#guarded = [];\n" +
        "    this.#operations = [];\n",
      replace:
        '    const ballots = this.#operations.filter(({ type }) => type === "accepted" || type === "promised");\n' +
        '    const log = this.#operations.filter(({ type }) => type !== "accepted" && type !== "promised");\n' +
        '    const split = log.length > 0 && ballots.some(({ type }) => type === "accepted");\n' +
        "    const waiting = split ? this.#guarded : [];\n" +
        "    if (split) {\n" +
        "      this.#guarded = [];\n" +
        "      this.#operations = ballots;\n" +
        "    }\n" +
        "    const persist = this.#operations.length === 0 ? null : { write: ++this.#lastWrite, operations: this.#operations };\n" +
        "    const sendAfterPersist: AfterPersist[] = [];\n" +
        "    for (const [to, answers] of this.#answers)\n" +
        '      sendAfterPersist.push({ after: 0, to, message: { type: "RoutedReply", answers } });\n' +
        "    for (const { to, message } of this.#guarded) sendAfterPersist.push({ after: this.#lastWrite, to, message });\n" +
        "    const effects: CoreEffects = { sendNow: this.#now, persist, sendAfterPersist, replies: this.#replies };\n" +
        "    this.#now = [];\n" +
        "    this.#guarded = waiting;\n" +
        "    this.#operations = split ? log : [];\n",
    },
  },
  {
    id: "M41",
    kind: "must",
    title: "restarted leader keeps its ballot",
    description:
      "A node that was the leader continues to lead under the same ballot after a restart. It " +
      "does not know what it had sent but not yet stored. So it proposes other commands at the " +
      "same places, and there are two different logs under one ballot.",
    schedule:
      "A leader sends an Accept to one follower, and crashes before its own write is durable. " +
      "It restarts, reaches the other follower and takes a write. Then the first follower takes " +
      "over.",
    patch: {
      file: "core/sequence-paxos.ts",
      find: "    this.state.restore(state);\n    if (state.promised.number > 0) this.#follower.restart();\n",
      replace:
        "    const { promised, accepted } = state;\n" +
        "    if (promised.number > 0 && promised.node === this.state.self) {\n" +
        "      const below = { ...promised, number: promised.number - 1 };\n" +
        "      this.state.restore({ ...state, promised: below, accepted: { ...below, number: 0 } });\n" +
        "      this.state.accept(accepted);\n" +
        "      this.#leader.start(promised);\n" +
        "      return;\n" +
        "    }\n" +
        "    this.state.restore(state);\n" +
        "    if (promised.number > 0) this.#follower.restart();\n",
    },
  },
];
