// What Minos no longer requires of a node once a fault has damaged its disk. The node may refuse to run, and what it
// reports about its replicated log may be wrong. The system as a whole must still give correct answers.
import { normalize } from "node:path";
import { panicAsNotice, type ExitRule } from "./expected-exits.js";
import type { Launch } from "./launch.js";
import type { NodeStatus } from "./status.js";
import type { DiskFile } from "./system.js";

export interface DamagedFile extends Omit<DiskFile, "bytes"> {
  /** The whole file before the damage, or null if the file did not exist. */
  readonly before: Buffer | null;
  /** The whole file after the damage, or null if the damage removes the file. */
  readonly after: Buffer | null;
}

/** Whether Minos writes the file before each start, in which case the node would never see damage to it. */
export const isRewritten = (path: string, files: Launch["files"]): boolean =>
  files.some((file) => file.once !== true && normalize(file.path) === path);

export type DiskState = "wiped" | "full" | "corrupt";

/**
 * Returns the rule that says which exits and panics of a node are no crash, if its disk is in this state. A panic in
 * the node's output is always allowed. On a wiped or full disk, an exit is allowed only with a code other than 0. On
 * corrupt files any exit is allowed, also by a signal, because many programs abort when a checksum is wrong.
 */
export const exitOnDamage = (state: DiskState): ExitRule => ({
  cause: "damaged-disk",
  allows: (end) => end.type === "panic" || state === "corrupt" || (end.code ?? 0) !== 0,
  report: panicAsNotice("on its damaged disk"),
});

/**
 * Removes from a status the fields that Minos compares between replicas: the ballot (Raft's term), and the length and
 * hash of the log. These may be wrong on a damaged node, which is acceptable as long as it serves no corrupt data.
 */
export const withoutLog = (status: NodeStatus): NodeStatus => ({
  ...status,
  groups: status.groups.map(({ ballot: _ballot, decidedIndex: _index, logHash: _hash, ...group }) => group),
});
