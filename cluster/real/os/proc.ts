// Reads the state of processes and sockets from Linux's /proc.
import { once } from "node:events";
import { closeSync, existsSync, openSync, readdirSync, readFileSync, readlinkSync, readSync } from "node:fs";
import { Worker } from "node:worker_threads";
import { scriptText, orElse } from "../../../common/index.js";
import type { Address } from "../../names.js";
import type { OpenSocket, OperatingSystem, ProcessFacts, ProcessTable } from "./operating-system.js";
import { oneAtATime } from "./turns.js";

/** /proc counts CPU time in hundredths of a second on every Linux (USER_HZ). */
const msPerTick = 10;
const pageBytes = 4096;

/** 127.0.0.1, ::1, and all addresses, as the kernel writes them. */
const ownAddresses = /^(?:0100007F|0+|0{16}FFFF00000100007F|0{24}01000000)$/;
/** A closed socket stays in the table for a while, with this inode. */
const closedInode = "0";

/** Reads each fact when it is asked for. */
const liveTable: ProcessTable = {
  pids: listPids,
  factsOf: readProcess,
  commandOf: (pid) => readText(`/proc/${pid}/cmdline`)?.replaceAll("\0", " ") ?? "",
  environmentOf: (pid) => readText(`/proc/${pid}/environ`)?.split("\0") ?? [],
  residentLimitOf,
};

export const procSystem: OperatingSystem = {
  processes: () => Promise.resolve(liveTable),
  processesSync: () => liveTable,
  listeners: async (ports) =>
    listeningSockets()
      .filter((one) => ports.includes(one.localPort) && ownAddresses.test(one.localHex))
      .map(({ inode }) => inode)
      .map(socketsByInode()),
  async diallers(connections) {
    // A JVM dials 127.0.0.1 from an IPv6 socket, whose addresses have a prefix.
    const patterns = connections.map(({ from, to }) => new RegExp(`${hexOf(from)} (?:0{16}FFFF0000)?${hexOf(to)} `));
    const inodes = (await findRows(patterns)).map((row) => (row === null ? closedInode : parseTcpSocket(row).inode));
    const socketOf = socketsByInode();
    return inodes.map((inode) => (inode === closedInode ? null : socketOf(inode)));
  },
  withoutTracers(pids) {
    const tracers = pids.map((pid) => Number(/^TracerPid:\s*(\d+)/m.exec(readText(`/proc/${pid}/status`) ?? "")?.[1]));
    return pids.filter((pid) => !tracers.includes(pid));
  },
  ephemeralPorts() {
    const [from, to] = readText("/proc/sys/net/ipv4/ip_local_port_range")?.trim().split(/\s+/).map(Number) ?? [];
    return from !== undefined && to !== undefined && from <= to ? { from, to } : { from: 32_768, to: 60_999 };
  },
  bootId: () => readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim(),
};

/** Null when there is no such process. */
export function readProcess(pid: number): ProcessFacts | null {
  const text = readText(`/proc/${pid}/stat`);
  if (text === null) return null;
  const { threads, ...facts } = parseStat(text);
  // If the main thread has ended, the process looks dead. But other threads still hold its ports
  // and files.
  return facts.state === "exited" && threads > 1 ? { ...facts, state: stateOfThreads(pid) } : facts;
}

/** `man proc_pid_stat`; the name in parentheses may itself hold parentheses and spaces. */
export function parseStat(text: string): ProcessFacts & { readonly threads: number } {
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  const field = (number: number): string => {
    const value = fields[number - 3];
    if (value === undefined) throw new Error(`/proc/<pid>/stat has no field ${number}`);
    return value;
  };
  return {
    pid: Number.parseInt(text, 10),
    parent: Number(field(4)),
    state: stateOf(field(3)),
    threads: Number(field(20)),
    startTime: field(22),
    cpuTimeMs: (Number(field(14)) + Number(field(15))) * msPerTick,
    residentBytes: Number(field(24)) * pageBytes,
  };
}

function stateOf(letter: string): ProcessFacts["state"] {
  if (letter === "T" || letter === "t") return "paused";
  if (letter === "Z" || letter === "X" || letter === "x") return "exited";
  return "running";
}

function stateOfThreads(pid: number): ProcessFacts["state"] {
  const states = namesIn(`/proc/${pid}/task`).flatMap((thread) => {
    const text = readText(`/proc/${pid}/task/${thread}/stat`);
    return text === null ? [] : [parseStat(text).state];
  });
  return states.find((state) => state === "running") ?? states.find((state) => state === "paused") ?? "exited";
}

/** The pids of all users' processes. */
export function listPids(): readonly number[] {
  return namesIn("/proc")
    .filter((name) => /^\d+$/.test(name))
    .map(Number);
}

/** A process's hard limit of resident memory, or null. Kernels ignore it since 2.4.30. */
function residentLimitOf(pid: number): bigint | null {
  const limit = /^Max resident set +\S+ +(\d+) /m.exec(readText(`/proc/${pid}/limits`) ?? "")?.[1];
  return limit === undefined ? null : BigInt(limit);
}

const capabilityBits = { SYS_PTRACE: 19n, SYS_ADMIN: 21n };

/** Whether this process has a capability of Linux now. */
export function hasCapability(name: keyof typeof capabilityBits): boolean {
  const all = BigInt(`0x${/^CapEff:\s*(\w+)/m.exec(readText("/proc/self/status") ?? "")?.[1] ?? 0}`);
  return ((all >> capabilityBits[name]) & 1n) === 1n;
}

export interface TcpSocket {
  readonly state: "listening" | "established" | "other";
  /** As the kernel writes them: hexadecimal, `0100007F` is 127.0.0.1. */
  readonly localHex: string;
  readonly remoteHex: string;
  readonly localPort: number;
  readonly remotePort: number;
  readonly inode: string;
}

const tcpTables: readonly string[] = ["/proc/net/tcp", "/proc/net/tcp6"];

/** All TCP sockets in the network namespace of a process. Default: of this one. */
export function allTcpSockets(pid: number | "self" = "self"): readonly TcpSocket[] {
  const tables = tcpTables.map((path) => readText(path.replace("/net/", `/${pid}/net/`)) ?? "");
  return tables.flatMap((table) => table.trim().split("\n").slice(1).map(parseTcpSocket));
}

/**
 * A table lists the listening sockets first. For the others the kernel walks a hash table of
 * megabytes, so this reads in small pieces, and no further than it must.
 */
export function listeningSockets(pid: number | "self" = "self"): readonly TcpSocket[] {
  // Only Linux itself has this file, since 6.1. An emulation such as gVisor may order its table otherwise.
  if (!existsSync("/proc/sys/net/ipv4/tcp_ehash_entries"))
    return allTcpSockets(pid).filter(({ state }) => state === "listening");
  const hasSix = !/^TCP6: inuse 0$/m.test(readText(`/proc/${pid}/net/sockstat6`) ?? "");
  return tcpTables
    .slice(0, hasSix ? 2 : 1)
    .map((path) => path.replace("/net/", `/${pid}/net/`))
    .filter(existsSync)
    .flatMap((table) => {
      const file = openSync(table, "r");
      const buffer = Buffer.allocUnsafe(300);
      const sockets: TcpSocket[] = [];
      try {
        for (let rest = "", length; (length = readSync(file, buffer)) > 0;) {
          const rows = (rest + buffer.toString("latin1", 0, length)).split("\n");
          rest = rows.pop() ?? "";
          for (const socket of rows.filter((row) => row.includes(":")).map(parseTcpSocket)) {
            if (socket.state !== "listening") return sockets;
            sockets.push(socket);
          }
        }
        return sockets;
      } finally {
        closeSync(file);
      }
    });
}

/** Reads a row of one of the `tcpTables`. */
function parseTcpSocket(row: string): TcpSocket {
  const [, local = "", remote = "", state, , , , , , inode = ""] = row.trim().split(/\s+/);
  const [localHex = "", localPort = ""] = local.split(":");
  const [remoteHex = "", remotePort = ""] = remote.split(":");
  return {
    state: state === "0A" ? "listening" : state === "01" ? "established" : "other",
    localHex,
    remoteHex,
    localPort: Number.parseInt(localPort, 16),
    remotePort: Number.parseInt(remotePort, 16),
    inode,
  };
}

/** The inodes of a process's open sockets; empty if it is gone or another user's. */
export function socketInodes(pid: number): ReadonlySet<string> {
  const targets = namesIn(`/proc/${pid}/fd`).map((entry) => linkOf(`/proc/${pid}/fd/${entry}`));
  return new Set(targets.flatMap((target) => /^socket:\[(\d+)\]$/.exec(target)?.[1] ?? []));
}

/** The sockets of one lookup read the open files of each process only once. */
function socketsByInode(): (inode: string) => OpenSocket {
  const read = new Map<number, ReadonlySet<string>>();
  return (inode) => ({
    isHeldBy(pid) {
      const inodes = read.get(pid) ?? socketInodes(pid);
      read.set(pid, inodes);
      return inodes.has(inode);
    },
  });
}

/**
 * A thread reads the tables. One of 4,600 sockets took 16 ms to read, which would delay the runner.
 * `fs.promises` needs a turn of the event loop for each 4 KB of it.
 */
let finderThread: Worker | null = null;
const inTurn = oneAtATime();

function findRows(patterns: readonly RegExp[]): Promise<readonly (string | null)[]> {
  return inTurn(async () => {
    const finder = scriptText("cluster/scripts/find-sockets.cjs");
    const thread = finderThread ?? new Worker(finder, { eval: true, execArgv: [], workerData: tcpTables });
    // Only a thread that has answered is used again.
    finderThread = null;
    thread.ref();
    thread.postMessage(patterns, []);
    const [rows] = (await once(thread, "message")) as [readonly (string | null)[]];
    thread.unref();
    finderThread = thread;
    return rows;
  });
}

/** An IPv4 address as the tables show it: 127.0.0.1:80 is `0100007F:0050`. */
function hexOf({ host, port }: Address): string {
  const bytes = Buffer.from(host.split(".").map(Number).toReversed());
  return `${bytes.toString("hex")}:${port.toString(16).padStart(4, "0")}`.toUpperCase();
}

/** Null where there is no such file, or it may not be read. */
export const readText = (path: string): string | null => orElse(null, () => readFileSync(path, "utf8"));

export const namesIn = (path: string): readonly string[] => orElse([], () => readdirSync(path));

export const linkOf = (path: string): string => orElse("", () => readlinkSync(path));
