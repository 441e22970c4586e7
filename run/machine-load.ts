// `machine.json`: which machine made a run, and how busy it was meanwhile.
import { cpus, hostname, loadavg } from "node:os";
import type { MachineLoad } from "../reports/index.js";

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
