// Mutants in how snapshots are taken and installed, and in the clients' sessions, which a snapshot must carry. A
// session remembers its client's answers, so that a repeated request is not applied twice (`core/sessions.ts`). The
// setting `sessions` limits how many are open.
// `../mutant.ts` explains the fields of a mutant.
import type { Mutant } from "../mutant.js";

export const snapshotBugs: readonly Mutant[] = [
  {
    id: "M34",
    kind: "must",
    title: "deduplication lost in a snapshot",
    description:
      "A snapshot stores the clients' sessions, but not the answers that they have got. A node that starts from " +
      "the snapshot applies a repeated request again, while the others answer it from the session.",
    schedule: "A node restarts from a snapshot, or installs one. A client repeats a request from before it.",
    patch: {
      file: "core/sessions.ts",
      find: "    for (const [number, result] of answers) this.remember(id, number, result);\n",
      replace: "",
    },
  },
  {
    id: "M38",
    kind: "must",
    title: "snapshot index off by one",
    description:
      "A snapshot should name the index of the first command that it lacks, but names the index of its last " +
      "command. A node that starts from the snapshot applies that command a second time.",
    schedule: "A node restarts from a snapshot, or installs one.",
    patch: { file: "core/snapshot.ts", find: "return { index, ballot,", replace: "return { index: index - 1, ballot," },
  },
  {
    id: "M82",
    kind: "must",
    title: "accepted tail dropped at a snapshot",
    description:
      "When a node takes or installs a snapshot, it also deletes the accepted commands that are newer than the " +
      "snapshot from its disk. A majority may have counted on them, so a crash can lose a decided write.",
    schedule: "A node takes a snapshot while it holds commands that are not yet decided.",
    patch: {
      file: "core/sequence-paxos-state.ts",
      find: "const log = this.log.slice(snapshot.index);",
      replace: "const log = this.log.slice(snapshot.index, decided);",
    },
  },
  {
    id: "M83",
    kind: "must",
    title: "an expired session is silently reopened",
    description:
      "A request of an expired session opens that session again. Its answers are gone, so a " +
      "repeated request is applied a second time.",
    schedule:
      "With a small `sessions`, an answer is lost. Other clients open sessions until that one " +
      "expires, and then its client repeats the request.",
    patch: {
      file: "core/sessions.ts",
      find: "acknowledgedBelow: number): Admission {\n",
      replace: `acknowledgedBelow: number): Admission {
    if (this.refusal(id) === "session-expired") this.open(id);
`,
    },
  },
  {
    id: "M84",
    kind: "must",
    title: "the order of sessions is lost in a snapshot",
    description:
      "A snapshot lists the sessions by their ids, and not by their last use. A node that starts " +
      "from it expires different sessions than its peers do, and so refuses different requests.",
    schedule: "With a small `sessions`, a node starts from a snapshot. Then a client opens one more session.",
    patch: {
      file: "core/sessions.ts",
      find: "    return stored;\n",
      replace: "    return stored.sort(([left], [right]) => left - right);\n",
    },
  },
];
