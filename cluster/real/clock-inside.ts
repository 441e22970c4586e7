// Sees the clock of a node whose status does not tell the time. libfaketime keeps the offset that it
// has applied last, and Linux lets Minos read that from the process's memory.
import { closeSync, openSync, readFileSync, readSync } from "node:fs";
import { messageOf } from "../../history/index.js";
import { allTcpSockets, readText, socketInodes } from "./os/index.js";

const libraryName = "/libfaketime";

/** A process of a node that listens on a port. Wrappers, such as a shell, do not. */
export interface Server {
  readonly pid: number;
  readonly name: string;
  readonly servesClients: boolean;
}

export function serversAmong(pids: readonly number[], clientPort: number): readonly Server[] {
  // The processes of a node share a network.
  const listening = pids[0] === undefined ? [] : allTcpSockets(pids[0]).filter(({ state }) => state === "listening");
  return pids.flatMap((pid) => {
    const held = socketInodes(pid);
    const ports = listening.filter(({ inode }) => held.has(inode)).map(({ localPort }) => localPort);
    const name = readText(`/proc/${pid}/comm`)?.trim() ?? `process ${pid}`;
    return ports.length === 0 ? [] : [{ pid, name, servesClients: ports.includes(clientPort) }];
  });
}

export const leaveClocksOut = "leave the faults of clocks out; the other faults do not need libfaketime";
export const reportClock =
  "let the node read its time for its status, and report that as `clock` (docs/faults.md#faults-of-clocks)";

/** The symbols of the kernel's fast clock (vdso(7)). Otherwise only the C library looks them up. */
const kernelClocks = ["__vdso_clock_gettime", "__kernel_clock_gettime"];

/** Why the library cannot reach the clock of this process; null if nothing shows that. */
export function whyOutOfReach({ pid, name }: Server): { readonly why: string; readonly advice: string } | null {
  try {
    const program = readFileSync(`/proc/${pid}/exe`);
    if (kernelClocks.some((symbol) => program.includes(symbol)))
      return {
        why: `${name} asks the kernel for the time without the C library, as Go programs and static binaries do`,
        advice: leaveClocksOut,
      };
    if (readFileSync(`/proc/${pid}/maps`, "utf8").includes(libraryName)) return null;
    return {
      why: `${name} has not loaded libfaketime`,
      advice:
        "it must be linked dynamically and not setuid, get LD_PRELOAD and FAKETIME_* through its wrappers, and be allowed to read the run's folder; or leave the faults of clocks out",
    };
  } catch (error) {
    return { why: `Minos may not look into ${name} (${messageOf(error)})`, advice: reportClock };
  }
}

/** The library's variables follow its last mapped part, within this many bytes. */
const maxVariableBytes = 1 << 17;

/** The offset in ms that the process got at its last reading of a clock; null if none. Throws if it may not be read. */
export function offsetInside(pid: number): number | null {
  const maps = readFileSync(`/proc/${pid}/maps`, "utf8").split("\n");
  const start = maps.findLast((line) => line.includes(libraryName))?.split("-")[0];
  if (start === undefined) return null;
  const bytes = Buffer.alloc(maxVariableBytes);
  const memory = openSync(`/proc/${pid}/mem`, "r");
  try {
    const length = readSync(memory, bytes, 0, bytes.length, BigInt(`0x${start}`));
    const seconds = /[+-]\d+\.\d{6}(?=\0)/.exec(bytes.toString("latin1", 0, length))?.[0];
    return seconds === undefined ? null : Number(seconds) * 1000;
  } finally {
    closeSync(memory);
  }
}
