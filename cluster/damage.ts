// What Minos no longer requires of a node once a fault has damaged its disk. The node may refuse to run, and its log
// may be wrong. The system as a whole must still give correct answers.
import { normalize } from "node:path";
import { panicAsNotice, type ExitRule } from "./expected-exits.js";
import type { Launch } from "./launch.js";
import type { NodeStatus } from "./status.js";
import type { DiskFile } from "./system.js";

export interface DamagedFile extends Omit<DiskFile, "bytes"> {
  /** The whole file before and after the change. Null: there is no such file. */
  readonly before: Buffer | null;
  readonly after: Buffer | null;
}

/** Whether Minos writes the file before each start, in which case the node would never see damage to it. */
export const isRewritten = (path: string, files: Launch["files"]): boolean =>
  files.some((file) => file.once !== true && normalize(file.path) === path);

export type DiskState = "wiped" | "full" | "corrupt";

/**
 * A damaged node may panic and exit. On a wiped or full disk, it must exit with an error code.
 * On corrupt files it may end in any way, because many programs abort at a wrong checksum.
 */
export const exitOnDamage = (state: DiskState): ExitRule => ({
  cause: "damaged-disk",
  allows: (end) => end.type === "panic" || state === "corrupt" || (end.code ?? 0) !== 0,
  report: panicAsNotice("on its damaged disk"),
});

/** Removes the ballot and the log from a status. A node may hold corrupt data as long as it serves none of it. */
export const withoutLog = (status: NodeStatus): NodeStatus => ({
  ...status,
  groups: status.groups.map(({ ballot: _ballot, decidedIndex: _index, logHash: _hash, ...group }) => group),
});
