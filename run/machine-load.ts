// Measures what goes into a run's `machine.json`: which machine made the run, and how busy it was meanwhile.
import { cpus, hostname, loadavg } from "node:os";
import type { MachineLoad } from "../reports/index.js";

/** Begins to measure. The returned function gives the load since then. */
export function measureMachineLoad(): () => MachineLoad {
  const before = processorTimes();

  return () => {
    const now = processorTimes();
    const busyMs = now.busyMs - before.busyMs;
    const totalMs = busyMs + now.idleMs - before.idleMs;
    const [lastMinuteAverage = 0] = loadavg();
    return {
      // A container has a host name of its own, so whoever starts Minos in one names the machine in MINOS_MACHINE.
      name: process.env["MINOS_MACHINE"] || hostname(),
      processors: now.processors,
      busy_share: totalMs > 0 ? Number((busyMs / totalMs).toFixed(3)) : null,
      load_average: Number(lastMinuteAverage.toFixed(2)),
    };
  };
}

/** The times of all processors together, since the machine started. */
function processorTimes() {
  const times = cpus().map((cpu) => cpu.times);
  return {
    processors: times.length,
    busyMs: times.reduce((sum, { user, nice, sys, irq }) => sum + user + nice + sys + irq, 0),
    idleMs: times.reduce((sum, { idle }) => sum + idle, 0),
  };
}
