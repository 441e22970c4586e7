// Mutants that break the isolation of transactions. The store runs one transaction after another, so it has no
// concurrency control that could be broken. Instead, each patch adds a shortcut that lets transactions overlap.
// `../mutant.ts` explains the fields of a mutant.
import type { Patch } from "../../../../plan/index.js";
import type { Mutant } from "../mutant.js";

/**
 * A patch that lets the transactions that are decided together read from one shared snapshot of the keys, which grows
 * stale as they run. Both arguments are conditions in source code, over a transaction's `steps`, the current step's
 * index `at`, and its `key`. A step is [action, key, value], where the action "r" is a read. A key enters the snapshot
 * at the first step for which `entersIf` holds, and a read uses the snapshot if `usedIf` holds.
 */
const readsSnapshot = (entersIf: string, usedIf: string): Patch => ({
  file: "core/group-state.ts",
  find: "    while (replica.applied < due) {\n",
  replace: `    const machine = replica.stateMachine;
    const snapshot = new Map();
    machine.transact = (steps) =>
      steps.map((step, at) => {
        const [action, key] = step;
        if (!snapshot.has(key) && ${entersIf}) snapshot.set(key, machine.step(["r", key, null]));
        return action === "r" && ${usedIf} ? snapshot.get(key) : machine.step(step);
      });
    while (replica.applied < due) {
`,
});

/**
 * A condition for `readsSnapshot`: the transaction's first write of the key comes after the current step. In it,
 * `other` and `own` are the action and the key of each step that is searched.
 */
const writesLater = 'steps.findIndex(([other, own]) => other !== "r" && own === key) > at';

export const isolationBugs: readonly Mutant[] = [
  {
    id: "M51",
    kind: "must",
    title: "a read outside the snapshot",
    description:
      "A read-only transaction reads its first key from a snapshot, and its other keys from the " +
      "current state. So it sees a part of a transaction that committed in between.",
    schedule: "A transaction appends to two keys. Another reads both, and is decided in the same round.",
    workload: "list-append",
    patch: readsSnapshot("true", 'key === steps[0]?.[1] && steps.every(([other]) => other === "r")'),
  },
  {
    id: "M52",
    kind: "must",
    title: "a write set applied in two parts",
    description:
      "A transaction without reads writes its first key at once, and its other keys after the " +
      "next transaction. That transaction comes after one part and before the other.",
    schedule: "A transaction appends to two keys. The next one reads both, or appends to them.",
    workload: "list-append",
    patch: {
      file: "core/key-value-state-machine.ts",
      find: "    return steps.map((step) => this.step(step));\n  }\n",
      replace: `    const isBlind = steps.every(([action]) => action !== "r");
    const later = steps.filter(([, key]) => isBlind && key !== steps[0]?.[1]);
    const answers = steps.map((step) => (later.includes(step) ? step : this.step(step)));
    for (const step of this.#later) this.step(step);
    this.#later = later;
    return answers;
  }

  #later: readonly TransactionStep[] = [];
`,
    },
  },
  {
    id: "M53",
    kind: "must",
    title: "a missing conflict check",
    description:
      "Two transactions that read and then write a key both commit, without a check for this " +
      "conflict. If they are decided together, they read the same value, and one update is lost.",
    schedule: "Two transactions read a key and write it. They are decided in the same round.",
    workload: "rw-register",
    patch: readsSnapshot(writesLater, writesLater),
  },
];
