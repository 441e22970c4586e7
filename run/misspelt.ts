// Finds the misspelt and missing fields of a test's parts. A run would ignore them, and a `cheker` would never judge.
// Other unknown fields are allowed, because a part may keep its own state.
import type { System } from "../cluster/index.js";
import type { Workload } from "../workloads/index.js";
import { UsageError } from "./exit-code.js";

// prettier-ignore
const fieldsOf = {
  system: [
    "upgradeTo", "runningVersion", "completeUpgrade",
    "version", "settings", "buildHash", "initialValue", "functions", "peerAddressing", "stopSignal", "timing",
    "defaults", "faults", "documentedWeaknesses", "crashPatterns", "filesToCollect", "wipedNodeMayRejoin",
    "refusesWipedNodes", "dataFiles", "damagePromise", "membership", "repeatsRequests",
    "reportsClock", "electsLeaders", "onlyLeaderServes", "owesRecovery", "checker", "refuses", "launch", "setUp",
    "servers", "clientsRoute", "status", "groupOfKey", "decisions", "connect", "libraryFlaws",
    "clientCommand", "clientsAt", "wrapDriver", "deterministic", "operations", "thresholds", "snapshotLines",
    "watchThresholds", "claimsDurability", "needsSurvivor",
  ] satisfies (keyof System)[],
  workload: [
    "description", "checker", "functions", "reads", "bearsKeys", "readsOf", "hasOwnFinalReads",
    "ownOptions", "prefers", "ownFaults",
    "signatures", "problemOfOperation", "floors", "floorsBeyond", "problems", "create", "native",
  ] satisfies (keyof Workload)[],
  on: [],
  nemesis: [],
};

/** Throws UsageError for a field that nearly has a known name, or that holds a checker which no run would call. */
export function refuseMisspelt(test: Partial<Record<keyof typeof fieldsOf, object | undefined>>): void {
  for (const part of ["system", "workload", "on", "nemesis"] as const) {
    const known: readonly string[] = fieldsOf[part];
    for (const [name, value] of Object.entries(test[part] ?? {})) {
      if (known.includes(name)) continue;
      const meant = known.find((one) => isNear(plain(name), plain(one), one.length < 8 ? 1 : 2));
      if (meant !== undefined) throw new UsageError(`test.${part}.${name}: unknown field`, `write "${meant}"`);
      if ([value].flat().some(isChecker))
        throw new UsageError(
          `test.${part}.${name}: no run calls a checker in this field`,
          'make it the "checker" of the system or the workload; all(one, other) combines several',
        );
    }
  }
}

// prettier-ignore
const neededOfSystem = [
  "name", "version", "buildHash", "initialValue", "functions", "peerAddressing", "ports", "stopSignal", "timing",
  "crashPatterns", "filesToCollect", "wipedNodeMayRejoin", "refuses", "status", "groupOfKey", "connect",
] satisfies (keyof System)[];

/** Throws UsageError if a value has the `launch` of a system, but lacks other fields that every system needs. */
export function refuseIncomplete(system: unknown): void {
  const has = (name: string): boolean => Reflect.get(Object(system), name) !== undefined;
  const missing = neededOfSystem.filter((name) => !has(name));
  if (has("launch") && missing.length > 0)
    throw new UsageError(`test.system lacks ${missing.join(", ")}`, "see docs/system-module.md#6-fill-in-the-rest");
}

const isChecker = (value: unknown): boolean => typeof Reflect.get(Object(value), "check") === "function";

const plain = (name: string): string => name.toLowerCase().replaceAll("_", "");

/** Whether at most `edits` letters must be added, dropped, changed or swapped. */
function isNear(one: string, other: string, edits: number): boolean {
  if (one === other) return true;
  if (one[0] === other[0]) return isNear(one.slice(1), other.slice(1), edits);
  const rests = [
    [one.slice(1), other],
    [one, other.slice(1)],
    [one.slice(1), other.slice(1)],
    [one.charAt(1) + one.charAt(0) + one.slice(2), other],
  ] as const;
  return edits > 0 && rests.some(([left, right]) => isNear(left, right, edits - 1));
}
