// The processor time of the programs that a runner starts for itself, and of the whole machine, from /proc.
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { basename } from "node:path";

/** Linux counts in these on every architecture that Node.js supports. */
const ticksPerS = 100;
const pollEveryMs = 250;
/** A new process may still become another program, as `runc` does. After so many looks it is what it is. */
const maxPollsOfOthers = 12;

const sum = (numbers: readonly (string | number)[]): number =>
  numbers.reduce<number>((all, one) => all + Number(one), 0);
const allPids = (): readonly string[] => readdirSync("/proc").filter((name) => /^\d+$/.test(name));

/** The seconds for which the machine's processors have worked since it booted. */
export function machineBusyS(): number {
  const [user = 0, nice = 0, system = 0, , , irq = 0, softIrq = 0] =
    readFileSync("/proc/stat", "latin1").match(/\d+/g) ?? [];
  return sum([user, nice, system, irq, softIrq]) / ticksPerS;
}

interface Helper {
  readonly name: string;
  readonly seconds: number;
}

/** Null for any other process, such as a node, Toxiproxy or the engine. Throws if the process is gone. */
function helperOf(pid: string, runner: number): Helper | null {
  const stat = readFileSync(`/proc/${pid}/stat`, "latin1");
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const [program = "", first = ""] = readFileSync(`/proc/${pid}/cmdline`, "latin1").split("\0");
  // Its own time, and that of the children that it has waited for, such as `ss`.
  const seconds = sum(fields.slice(11, 15)) / ticksPerS;
  // A node has a working directory of its own.
  if (Number(fields[1]) === runner)
    return readlinkSync(`/proc/${pid}/cwd`) === process.cwd()
      ? { name: first.endsWith("cluster/toxiproxy/main.js") ? "proxy" : basename(program), seconds }
      : null;
  if (program !== "node" || !/^NSpid:\s+\d+\s+\d/m.test(readFileSync(`/proc/${pid}/status`, "latin1"))) return null;
  if (first === "/proxy/server.mjs") return { name: "proxy", seconds };
  return first === "-e" ? { name: "tools in containers", seconds } : null;
}

/**
 * Watches the helpers of a runner that shares this process' working directory. No other run may use
 * containers meanwhile. The returned function stops, and gives the seconds by name. It misses what a
 * helper uses after the last poll, and a helper that lives between two polls.
 */
export function watchHelpers(runner: number): () => Readonly<Record<string, number>> {
  const polls = new Map(allPids().map((pid) => [pid, maxPollsOfOthers]));
  const helpers = new Map<string, Helper>();
  const timer = setInterval(() => {
    for (const pid of allPids()) {
      const polled = polls.get(pid) ?? 0;
      if (polled >= maxPollsOfOthers && !helpers.has(pid)) continue;
      polls.set(pid, polled + 1);
      try {
        const helper = helperOf(pid, runner);
        if (helper !== null) helpers.set(pid, helper);
        // Between its fork and its start, a node looks like a helper.
        else if (helpers.get(pid)?.seconds === 0) helpers.delete(pid);
      } catch {
        // It has ended, so the last poll stands.
      }
    }
  }, pollEveryMs);
  return () => {
    clearInterval(timer);
    const byName: Record<string, number> = {};
    for (const { name, seconds } of helpers.values()) if (seconds > 0) byName[name] = (byName[name] ?? 0) + seconds;
    return byName;
  };
}
