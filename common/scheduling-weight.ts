// Linux may divide the processors evenly among sessions (sched(7), "The autogroup feature"). Each node has a session of
// its own, so on a full machine a process that serves ten clusters would get no more time than one of their nodes.
import { writeFileSync } from "node:fs";
import { orElse } from "./or-else.js";

/** This value gives a session the weight of nine others. */
const niceness = -10;

/** Gives a detached child the share that one process for each of its runs would have. Without root, nothing changes. */
export function weighAsMany(pid: number): void {
  orElse(undefined, () => writeFileSync(`/proc/${pid}/autogroup`, String(niceness)));
}
