// The `OperatingSystem` for macOS, which has no /proc: it runs ps and lsof, and parses their output. It also works on
// Linux, where the tests use it. Starting these tools is slow, so concurrent callers share one run (turns.ts).
import { execFile, spawnSync } from "node:child_process";
import { setTimeout as elapse } from "node:timers/promises";
import { ClusterError } from "../../cluster.js";
import { findProgram } from "../programs.js";
import type { OpenSocket, OperatingSystem, ProcessFacts, ProcessTable } from "./operating-system.js";
import { batched } from "./turns.js";

/** The environment of the tools. It fixes their language and time zone, and lets them print paths in UTF-8. */
const env = { TZ: "UTC", LC_CTYPE: process.platform === "linux" ? "C.UTF-8" : "UTF-8" };
const runOptions = { encoding: "utf8", env, maxBuffer: 64 << 20 } as const;
/**
 * A tool that fails is tried up to this many times in all. One cause is Ctrl-C in a terminal: it also kills a running
 * ps, and Minos then still needs the answer to stop its nodes.
 */
const maxTries = 4;
const retryPauseMs = 100;
/** A tool that takes longer has hung. It is then not tried again for `avoidHungToolForMs`. */
const answerWithinMs = 20_000;
const avoidHungToolForMs = 120_000;

function pathOf(name: string): string {
  if (process.platform === "win32")
    throw new ClusterError("real nodes need Linux or macOS", "on Windows, run Minos in WSL");

  const path = findProgram(name);
  if (path === null)
    throw new ClusterError(
      `Minos needs the program ${name} to watch its nodes, but there is no ${name} on this machine`,
      "install it, or use --on simulation",
    );
  return path;
}

type Tool = "ps" | "lsof" | "sysctl";

/** When each program last hung. */
const hungAtMs = new Map<Tool, number>();
const hangError = (name: Tool): ClusterError =>
  new ClusterError(
    `${name} gave no answer within ${answerWithinMs / 1000} s`,
    `check whether ${name} works in a terminal`,
  );

/** Throws at once if the tool hung recently. Otherwise each waiting caller would use up the time limit again. */
function assertNotHung(name: Tool): void {
  if (performance.now() - (hungAtMs.get(name) ?? -Infinity) < avoidHungToolForMs) throw hangError(name);
}

/**
 * The error for a failed tool. The error of Node.js is not passed on, because it quotes the tool's output, which has
 * the environments of other programs and so perhaps their secrets.
 */
const failureError = (name: Tool, signalOrCode: unknown, stderr: string): ClusterError =>
  new ClusterError(
    `${name} keeps failing (${stderr.trim().split("\n")[0]?.slice(0, 200) || `it ended with ${String(signalOrCode)}`})`,
    `check whether ${name} works in a terminal`,
  );

async function run(name: Tool, args: readonly string[]): Promise<string> {
  for (let tries = 1; ; tries += 1) {
    assertNotHung(name);
    const answer = await runOnce(name, args);
    if (typeof answer === "string") return answer;
    if (tries === maxTries) throw answer;
    await elapse(retryPauseMs);
  }
}

function runOnce(name: Tool, args: readonly string[]): Promise<string | ClusterError> {
  return new Promise((resolve, reject) => {
    const child = execFile(pathOf(name), args, runOptions, (error, output, stderr) => {
      clearTimeout(timer);
      const foundNothing = name === "lsof" && error?.code === 1 && stderr === "";
      resolve(error === null || foundNothing ? output : failureError(name, error.signal ?? error.code, stderr));
    });

    // The option `timeout` of `execFile` is not used, because it waits until the killed tool has ended. A tool that is
    // stuck in the kernel may never end.
    const timer = setTimeout(() => {
      hungAtMs.set(name, performance.now());
      child.kill("SIGKILL");
      for (const stream of child.stdio) stream?.destroy();
      child.unref();
      reject(hangError(name));
    }, answerWithinMs);
  });
}

function runSync(name: Tool, args: readonly string[]): string {
  assertNotHung(name);
  const limit = { timeout: answerWithinMs, killSignal: "SIGKILL" } as const;
  const { error, status, signal, stdout, stderr } = spawnSync(pathOf(name), args, { ...runOptions, ...limit });
  if (error === undefined && status === 0) return stdout;

  if (error === undefined || !("code" in error) || error.code !== "ETIMEDOUT")
    throw failureError(name, signal ?? status, error?.message ?? stderr);
  hungAtMs.set(name, performance.now());
  throw hangError(name);
}

function psArguments(pids?: readonly number[]): readonly string[] {
  const columns = ["pid", "ppid", "rss", "stat", "time", "lstart", "command"].flatMap((name) => ["-o", `${name}=`]);
  // ps exits with 1 if it finds no process. Adding our own pid rules that out, so that exit code 1 means an error.
  const selection = pids === undefined ? ["-A"] : ["-p", [...new Set([process.pid, ...pids])].join()];
  const withEnvironment = process.platform === "linux" ? "e" : "-E";
  return [withEnvironment, "-ww", ...selection, ...columns];
}

/** The columns of a row before the command. The weekday of the start time is matched but not captured. */
const psRow = /^ *(\d+) +(\d+) +(\d+) +(\S+) +([\d:.-]+) +\w{3} (\w{3} +\d+ [\d:]{8} \d{4}) */;

/** Reads the columns pid, ppid, rss, stat, time, lstart and command. Throws on any other row. */
export function parsePs(text: string): ProcessTable {
  const rows = new Map<number, { readonly facts: ProcessFacts; readonly command: string }>();
  for (const row of text.trimEnd().split("\n")) {
    const [columns, pid, parent, residentKb, state = "", time = "", started] = psRow.exec(row) ?? [];
    if (columns === undefined) throw new ClusterError(`ps printed a row in an unknown format: "${row.slice(0, 60)}"`);
    const facts = {
      pid: Number(pid),
      parent: Number(parent),
      state: stateOf(state),
      startTime: String(Date.parse(`${started} UTC`) / 1000),
      cpuTimeMs: millisecondsOf(time),
      residentBytes: Number(residentKb) * 1024,
    };
    rows.set(facts.pid, { facts, command: row.slice(columns.length) });
  }

  const commandOf = (pid: number): string => rows.get(pid)?.command ?? "";
  return {
    pids: () => [...rows.keys()],
    factsOf: (pid) => rows.get(pid)?.facts ?? null,
    commandOf,
    // ps does not show where the arguments end and the environment begins, so this returns the words of both.
    environmentOf: (pid) => commandOf(pid).split(" "),
    residentLimitOf: () => null,
  };
}

function stateOf(letters: string): ProcessFacts["state"] {
  if (/^[Tt]/.test(letters)) return "paused";
  // A zombie (Z) or dead (X) process with the flag "l" has threads left, which still hold its ports and files.
  return /^[ZX][^l]*$/.test(letters) ? "exited" : "running";
}

/** macOS prints `minutes:seconds.hundredths`, and Linux `[days-]hours:minutes:seconds`. */
function millisecondsOf(time: string): number {
  const [seconds = 0, minutes = 0, hours = 0, days = 0] = time.split(/[:-]/).map(Number).toReversed();
  return Math.round((((days * 24 + hours) * 60 + minutes) * 60 + seconds) * 1000);
}

/** A row of lsof for a TCP socket. The groups are the pid, the addresses and the state. */
const lsofRow = /^\S+ +(\d+) .* TCP (\S+) \((\w+)\) *$/gm;
/** An IPv4 address in the notation of IPv6, such as `[::ffff:127.0.0.1]`. */
const mappedIpv4Address = /\[::(?:ffff:)?(\d+\.[\d.]+)\]/g;

/** The pids that hold each socket, by `host:port` for a listener or `host:port->host:port`. */
export function parseLsof(text: string): ReadonlyMap<string, readonly number[]> {
  const holders = new Map<string, readonly number[]>();
  for (const [, pid, ends = "", state] of text.matchAll(lsofRow)) {
    // A JVM uses 127.0.0.1 through an IPv6 socket.
    const name = ends.replaceAll(mappedIpv4Address, "$1");
    if (state === "LISTEN" || name.includes("->")) holders.set(name, [...(holders.get(name) ?? []), Number(pid)]);
  }
  return holders;
}

const allProcesses = batched<void, ProcessTable>(async () => parsePs(await run("ps", psArguments())));
const processesByPid = batched<readonly number[], ProcessTable>(async (pids) =>
  parsePs(await run("ps", psArguments(pids.flat()))),
);
// The options of lsof ask for numbers instead of names (-n -P -l), no calls that may block (-b), and no warnings (-w).
const allSockets = batched<void, ReadonlyMap<string, readonly number[]>>(async () =>
  parseLsof(await run("lsof", ["-nPlbw", "-iTCP"])),
);

async function socketsNamed(names: readonly string[]): Promise<readonly (OpenSocket | null)[]> {
  const holders = await allSockets();
  return names.map((name) => {
    const pids = holders.get(name);
    return pids === undefined ? null : { isHeldBy: (pid) => pids.includes(pid) };
  });
}

/** Unlike `procSystem`, this cannot read resource limits, and sees the sockets of other users only as root. */
export const portableSystem: OperatingSystem = {
  processes: (pids) => (pids === undefined ? allProcesses() : processesByPid(pids)),
  processesSync: (pids) => parsePs(runSync("ps", psArguments(pids))),
  async listeners(ports) {
    const names = ports.flatMap((port) => ["127.0.0.1", "[::1]", "*"].map((host) => `${host}:${port}`));
    return (await socketsNamed(names)).filter((socket) => socket !== null);
  },
  async diallers(connections) {
    const names = connections.map(({ from, to }) => `${from.host}:${from.port}->${to.host}:${to.port}`);
    const first = await socketsNamed(names);
    if (!first.includes(null)) return first;

    // lsof may skip a socket while others open and close, so a missing one gets a second look.
    const second = await socketsNamed(names);
    return second.map((socket, index) => first[index] ?? socket);
  },
  // ps does not show tracers. Minos starts them only on Linux, where it reads /proc.
  withoutTracers: (pids) => pids,
  // Covers the defaults of macOS (from 49,152) and Linux.
  ephemeralPorts: () => ({ from: 32_768, to: 65_535 }),
  // The time of the boot (kern.boottime) cannot serve as its id, because it changes when the clock is set.
  // ../ownership.ts would then believe that all living runs belong to an earlier boot, and so are dead.
  bootId: () =>
    runSync("sysctl", ["-n", process.platform === "linux" ? "kernel.random.boot_id" : "kern.bootsessionuuid"]).trim(),
};
