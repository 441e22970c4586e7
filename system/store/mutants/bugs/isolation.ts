// Bugs of isolation. The store runs one transaction after another, so each patch adds a shortcut
// that lets them overlap.
import type { Patch } from "../../patch.js";
import type { Mutant } from "../mutant.js";

/**
 * Commands that are decided together share a snapshot. A key enters it at the first step for which
 * `entersIf` holds, and a read uses it if `usedIf` holds.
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

const writesLater = 'steps.findIndex(([other, own]) => other !== "r" && own === key) > at';

const common = {
  kind: "must",
  checkers: ["isolation"],
  realCluster: { shows: "yes", why: "concurrent transactions are enough" },
} as const;

export const isolationBugs: readonly Mutant[] = [
  {
    ...common,
    id: "M51",
    title: "a read outside the snapshot",
    description:
      "A read-only transaction reads its first key from a snapshot, and its other keys from the " +
      "current state. So it sees a part of a transaction that committed in between.",
    schedule: "A transaction appends to two keys. Another reads both, and is decided in the same round.",
    workload: "list-append",
    classes: ["G-single"],
    patch: readsSnapshot("true", 'key === steps[0]?.[1] && steps.every(([other]) => other === "r")'),
  },
  {
    ...common,
    id: "M52",
    title: "a write set applied in two parts",
    description:
      "A transaction without reads writes its first key at once, and its other keys after the " +
      "next transaction. That transaction comes after one part and before the other.",
    schedule: "A transaction appends to two keys. The next one reads both, or appends to them.",
    workload: "list-append",
    classes: ["G0", "G1c", "G-single", "G0-process", "G0-realtime", "G-single-process", "G-single-realtime"],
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

  #later: readonly Step[] = [];
`,
    },
  },
  {
    ...common,
    id: "M53",
    title: "a missing conflict check",
    description:
      "Two transactions that read and then write a key both commit, without a check for this " +
      "conflict. If they are decided together, they read the same value, and one update is lost.",
    schedule: "Two transactions read a key and write it. They are decided in the same round.",
    workload: "rw-register",
    classes: ["lost update"],
    patch: readsSnapshot(writesLater, writesLater),
  },
];
