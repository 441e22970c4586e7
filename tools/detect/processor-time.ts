// Divides the processor time of a command between Minos and the nodes, by looking at /proc twice a second.
//
// Each process that has started after the command counts, so the nodes in containers do too. The machine must therefore
// be idle otherwise. What a process uses after the last look is missed, and shows as the rest of the machine's time.
import { readdirSync, readFileSync } from "node:fs";
import { cpus } from "node:os";

/** Processor seconds. `runner` is Minos' Node.js, and `rest` is the kernel, the Docker engine and brief processes. */
export type ProcessorTime = Readonly<Record<Role | "rest", number>>;
type Role = "nodes" | "runner" | "proxy" | "interceptor";

const lookEveryMs = 500;
const ticksPerSecond = 100;

function roleOf(name: string, commandLine: string): Role | null {
  if (commandLine === "") return null;
  if (name.startsWith("minos-intercept")) return "interceptor";
  if (/toxiproxy/.test(commandLine.slice(0, 300))) return "proxy";
  return /^(?:perl|sockets-)/.test(name) || /dist\/cli\/main\.js|host-runs|judge-runs/.test(commandLine)
    ? "runner"
    : "nodes";
}

const allPids = (): readonly string[] => readdirSync("/proc").filter((name) => /^\d+$/.test(name));
const busySeconds = (): number =>
  cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys, 0) / 1000;

/** Begins to measure. The returned function ends that, and gives the result. */
export function measureProcessorTime(): () => ProcessorTime {
  const earlierPids = new Set(allPids());
  const busyBefore = busySeconds();
  const processes = new Map<string, { readonly role: Role | null; readonly seconds: number }>();

  function lookAt(pid: string): void {
    const stat = readFileSync(`/proc/${pid}/stat`, "latin1");
    const name = stat.slice(stat.indexOf("(") + 1, stat.lastIndexOf(")"));
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");

    // Pids are reused, so the start time is a part of the key. A change of the name is the start of another program.
    const key = `${pid} ${fields[19]} ${name}`;
    const role = processes.get(key)?.role ?? roleOf(name, readFileSync(`/proc/${pid}/cmdline`, "latin1"));
    processes.set(key, { role, seconds: (Number(fields[11]) + Number(fields[12])) / ticksPerSecond });
  }

  const timer = setInterval(() => {
    for (const pid of allPids()) {
      try {
        if (!earlierPids.has(pid)) lookAt(pid);
      } catch {
        // The process has ended since the listing.
      }
    }
  }, lookEveryMs);

  return () => {
    clearInterval(timer);
    const time = { nodes: 0, runner: 0, proxy: 0, interceptor: 0, rest: busySeconds() - busyBefore };
    for (const { role, seconds } of processes.values()) {
      if (role === null) continue;
      time[role] += seconds;
      time.rest -= seconds;
    }
    return time;
  };
}
