// `machine.json`: which machine made a run, and how busy it was meanwhile.
import { cpus, hostname, loadavg } from "node:os";

export interface MachineLoad {
  readonly name: string;
  readonly processors: number;
  /** The share of the processors' time that any program used, from 0 to 1; null if unknown. */
  readonly busy_share: number | null;
  /** The one-minute load average at the end of the run. */
  readonly load_average: number;
}

/** A container has a host name of its own, so its engine sets MINOS_MACHINE. */
export const machineName = (): string => process.env["MINOS_MACHINE"] || hostname();

function processorTimes() {
  const all = cpus().map(({ times }) => times);
  return {
    processors: all.length,
    busyMs: all.reduce((sum, { user, nice, sys, irq }) => sum + user + nice + sys + irq, 0),
    idleMs: all.reduce((sum, { idle }) => sum + idle, 0),
  };
}

/** Begins to measure. The returned function gives the load since then. */
export function watchMachine(): () => MachineLoad {
  const before = processorTimes();
  return () => {
    const { processors, busyMs, idleMs } = processorTimes();
    const [busy, idle] = [busyMs - before.busyMs, idleMs - before.idleMs];
    return {
      name: machineName(),
      processors,
      busy_share: busy + idle > 0 ? Number((busy / (busy + idle)).toFixed(3)) : null,
      load_average: Number((loadavg()[0] ?? 0).toFixed(2)),
    };
  };
}
