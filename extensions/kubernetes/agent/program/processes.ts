// Finds, stops and signals the processes of pods. The agent sees all processes of its machine, and knows those of a pod
// and of a container by the ids in the paths of their control groups. That works with every container runtime.
import { readdirSync, readFileSync } from "node:fs";
import type { ContainerFacts, Undo } from "./protocol.js";

interface ProcessFacts {
  readonly pid: number;
  readonly parent: number;
  readonly isStopped: boolean;
  readonly cpuTimeMs: number;
  readonly startTicks: number;
  /** False for a copy of the container runtime that has not yet become the container's program. */
  readonly hasExecuted: boolean;
  /** The path of its control group. */
  readonly group: string;
}

/** The flag PF_FORKNOEXEC of linux/sched.h. */
const forkedWithoutExec = 0x40;
const msPerTick = 10;
/** A new process may still be moved into its control group. After this time, the group is remembered. */
const settledAfterMs = 2_000;
/** A container that starts during a suspension runs for about this long. */
const watchEveryMs = 10;
const maxStopRounds = 20;

const knownGroups = new Map<number, { readonly firstSeenMs: number; group?: string }>();

function read(pid: number | "self", file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "latin1");
  } catch {
    // The process has ended.
    return "";
  }
}

/** systemd writes the dashes of a pod's uid as underscores. */
const groupOf = (pid: number): string =>
  /[^:\n]*pod[\da-f]{8}.*/.exec(read(pid, "cgroup"))?.[0].replaceAll("_", "-") ?? "";

const namespaceDepthOf = (pid: number | "self"): number =>
  /^NSpid:.*/m.exec(read(pid, "status"))?.[0].split("\t").length ?? 0;

function rememberedGroupOf(pid: number): string {
  const known = knownGroups.get(pid) ?? { firstSeenMs: performance.now() };
  knownGroups.set(pid, known);
  if (performance.now() - known.firstSeenMs < settledAfterMs) return groupOf(pid);

  known.group ??= groupOf(pid);
  return known.group;
}

/** Lists the pids of the machine, and forgets those that have ended, because they will be used again. */
export function listPids(): readonly number[] {
  const pids = new Set(readdirSync("/proc").map(Number).filter(Number.isInteger));
  for (const pid of knownGroups.keys()) if (!pids.has(pid)) knownGroups.delete(pid);
  return [...pids];
}

/** Reads a process that runs inside a container. Returns null for any other, and for one that has ended. */
function factsOf(pid: number): ProcessFacts | null {
  const stat = read(pid, "stat");
  // proc_pid_stat(5) numbers the fields from 1. The third one follows the program's name, which may hold anything.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const field = (number: number): number => Number(fields[number - 3]);
  const [state] = fields;
  const hasEnded = stat === "" || (state === "Z" && field(20) <= 1);
  if (hasEnded || namespaceDepthOf(pid) <= namespaceDepthOf("self")) return null;

  return {
    pid,
    parent: field(4),
    isStopped: state === "T",
    cpuTimeMs: (field(14) + field(15)) * msPerTick,
    startTicks: field(22),
    hasExecuted: (field(9) & forkedWithoutExec) === 0,
    group: groupOf(pid),
  };
}

/** The processes of the pod or the container with this id, oldest first. */
export function processesOf(id: string, exceptGroups: ReadonlySet<string> = new Set()): readonly ProcessFacts[] {
  // A short id would match the processes of strangers.
  if (!/^[\da-f-]{32,}$/.test(id)) throw new Error(`"${id}" is not the id of a pod or a container`);

  const isWanted = (group: string): boolean => group.includes(id) && !exceptGroups.has(group);
  return listPids()
    .filter((pid) => isWanted(rememberedGroupOf(pid)))
    .flatMap((pid) => factsOf(pid) ?? [])
    .filter(({ group }) => isWanted(group))
    .toSorted((left, right) => left.startTicks - right.startTicks);
}

function send(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}

export function observeContainer(containerId: string): ContainerFacts | null {
  const processes = processesOf(containerId);
  const [first] = processes;
  if (first === undefined) return null;

  // The kubelet starts its probes in a paused container too. They do not descend from the container's program.
  const family = new Set([first.pid]);
  for (const { pid, parent } of processes) if (family.has(parent)) family.add(pid);
  const own = processes.filter(({ pid }) => family.has(pid));
  return { isPaused: first.isStopped, cpuTimeMs: own.reduce((sum, { cpuTimeMs }) => sum + cpuTimeMs, 0) };
}

export function signalContainer(containerId: string, signal: NodeJS.Signals): boolean {
  const processes = processesOf(containerId);
  const targets = signal === "SIGKILL" ? processes : processes.slice(0, 1);
  for (const { pid } of targets) send(pid, signal);
  return targets.length > 0;
}

/** Implements `Faults.suspend`. */
export function suspend(podUid: string, containerIds: readonly string[]): Undo {
  const stopped = new Set<number>();
  // A process may fork while the others are being stopped, so this goes on until it finds no further one.
  const stopGroup = (stoppedGroup: string): void => {
    for (let round = 0; round < maxStopRounds; round++) {
      const running = processesOf(podUid).filter(({ pid, group }) => group === stoppedGroup && !stopped.has(pid));
      if (running.length === 0) return;

      for (const { pid } of running) {
        stopped.add(pid);
        send(pid, "SIGSTOP");
      }
    }
  };

  const seenGroups = new Set(processesOf(podUid).map(({ group }) => group));
  for (const group of seenGroups) if (containerIds.some((id) => group.includes(id))) stopGroup(group);

  const timer = setInterval(() => {
    const newProcesses = processesOf(podUid, seenGroups);
    for (const group of new Set(newProcesses.map((facts) => facts.group))) {
      // To stop the runtime before it has started the program would make the kubelet's call hang. Only the oldest
      // process tells that, because the runtime may run hooks in the container first.
      if (newProcesses.find((facts) => facts.group === group)?.hasExecuted !== true) continue;
      seenGroups.add(group);
      stopGroup(group);
    }
  }, watchEveryMs);

  return async () => {
    clearInterval(timer);
    continueAll(processesOf(podUid).filter(({ pid }) => stopped.has(pid)));
  };
}

/** Ends all suspensions of a pod, also those of an earlier agent. */
export function continuePod(podUid: string): void {
  continueAll(processesOf(podUid).filter(({ isStopped }) => isStopped));
}

/** Children go on first, because a parent such as `su` stops itself again when it finds its child stopped. */
function continueAll(oldestFirst: readonly ProcessFacts[]): void {
  for (const { pid } of oldestFirst.toReversed()) send(pid, "SIGCONT");
}
