// The `OperatingSystem` for Linux: it reads the state of processes and sockets from /proc. proc(5) describes the files.
import { once } from "node:events";
import { closeSync, existsSync, openSync, readdirSync, readFileSync, readlinkSync, readSync } from "node:fs";
import { Worker } from "node:worker_threads";
import { scriptText, orElse } from "../../../common/index.js";
import type { Address } from "../../names.js";
import type { OpenSocket, OperatingSystem, ProcessFacts, ProcessTable, TcpConnection } from "./operating-system.js";
import { oneAtATime } from "./turns.js";
import { SocketFinder } from "./socket-finder.js";

/** /proc counts CPU time in hundredths of a second on every Linux (USER_HZ). */
const msPerTick = 10;
const pageBytes = 4096;

/** 127.0.0.1, ::1, and all addresses, as the kernel writes them. */
const loopbackOrAnyAddress = /^(?:0100007F|0+|0{16}FFFF00000100007F|0{24}01000000)$/;
/** A closed socket stays in the table for a while, with this inode. */
const closedInode = "0";

/** A table that holds no data, and reads each fact from /proc when it is asked for. */
const liveTable: ProcessTable = {
  pids: listPids,
  newestPid: () => Number(readText("/proc/sys/kernel/ns_last_pid")) || null,
  factsOf: readProcess,
  commandOf: (pid) => readText(`/proc/${pid}/cmdline`)?.replaceAll("\0", " ") ?? "",
  environmentOf: (pid) => readText(`/proc/${pid}/environ`)?.split("\0") ?? [],
  residentLimitOf,
};

let socketFinder: SocketFinder | undefined;

export const procSystem: OperatingSystem = {
  processes: () => Promise.resolve(liveTable),
  processesSync: () => liveTable,
  listeners: async (ports) =>
    listeningSockets()
      .filter((socket) => ports.includes(socket.localPort) && loopbackOrAnyAddress.test(socket.localHex))
      .map(({ inode }) => inode)
      .map(socketsByInode()),
  async diallers(connections) {
    socketFinder ??= new SocketFinder();
    const inodes = (await socketFinder.inodesOf(connections)) ?? (await inodesInTables(connections));
    const socketOf = socketsByInode(rememberDialler);
    return inodes.map((inode) => (inode === closedInode ? null : (recentDiallerOf(inode) ?? socketOf(inode))));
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

/** Reads the facts of a process. Returns null if there is no such process. */
export function readProcess(pid: number): ProcessFacts | null {
  const text = readText(`/proc/${pid}/stat`);
  if (text === null) return null;
  const { threads, ...facts } = parseStat(text);

  // If the main thread has ended, the process looks dead, although its other threads still hold its ports and files.
  // So the state of those threads counts then. It also does if a tracer has stopped the main thread, perhaps alone.
  const isOfOneThread = facts.state === "exited" || (facts.state === "paused" && statFields(text)(3) === "t");
  return isOfOneThread && threads > 1 ? { ...facts, state: stateOfThreads(pid) } : facts;
}

/** Splits the text of /proc/<pid>/stat. The result takes the number of a field from 3 on, as in proc_pid_stat(5). */
export function statFields(text: string): (position: number) => string {
  // Field 2 is the name in parentheses, which may itself hold parentheses and spaces. So splitting begins at field 3.
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  return (position) => {
    const value = fields[position - 3];
    if (value === undefined) throw new Error(`/proc/<pid>/stat has no field ${position}`);
    return value;
  };
}

/** Parses the text of /proc/<pid>/stat. */
export function parseStat(text: string): ProcessFacts & { readonly threads: number } {
  const field = statFields(text);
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

/**
 * A process's hard limit of resident memory, or null. Linux does not enforce this limit, and children inherit it. So
 * cluster/local/marks.ts can set it to a special value that labels all processes of a node.
 */
function residentLimitOf(pid: number): bigint | null {
  const limit = /^Max resident set +\S+ +(\d+) /m.exec(readText(`/proc/${pid}/limits`) ?? "")?.[1];
  return limit === undefined ? null : BigInt(limit);
}

const capabilityBits = { SYS_PTRACE: 19n, SYS_ADMIN: 21n };

/** Whether this process has a capability of Linux now. */
export function hasCapability(name: keyof typeof capabilityBits): boolean {
  const hex = /^CapEff:\s*(\w+)/m.exec(readText("/proc/self/status") ?? "")?.[1] ?? "0";
  const effective = BigInt(`0x${hex}`);
  return ((effective >> capabilityBits[name]) & 1n) === 1n;
}

export interface TcpSocket {
  readonly state: "listening" | "established" | "other";
  /** The two IP addresses in the kernel's hexadecimal form, in which 127.0.0.1 is `0100007F`. */
  readonly localHex: string;
  readonly remoteHex: string;
  readonly localPort: number;
  readonly remotePort: number;
  readonly inode: string;
}

const tcpTables: readonly string[] = ["/proc/net/tcp", "/proc/net/tcp6"];
/** The kernel's codes for the states of a TCP socket. */
const socketStates: Readonly<Record<string, TcpSocket["state"]>> = { "0A": "listening", "01": "established" };
/** The size of one read from a table of sockets, which is about two rows. */
const tableChunkBytes = 300;

/** All TCP sockets in the network namespace of a process. Default: of this one. */
export function allTcpSockets(pid: number | "self" = "self"): readonly TcpSocket[] {
  const tables = tcpTables.map((path) => readText(path.replace("/net/", `/${pid}/net/`)) ?? "");
  return tables.flatMap((table) => table.trim().split("\n").slice(1).map(parseTcpSocket));
}

/** The listening TCP sockets in the network namespace of a process. Default: of this one. */
export function listeningSockets(pid: number | "self" = "self"): readonly TcpSocket[] {
  // `readListeners` is fast, but relies on the order in which Linux lists sockets. An emulation such as gVisor may use
  // another order. The file tested here exists only on real Linux (since 6.1), so without it the whole table is read.
  if (!existsSync("/proc/sys/net/ipv4/tcp_ehash_entries"))
    return allTcpSockets(pid).filter(({ state }) => state === "listening");

  const hasIpv6Sockets = !/^TCP6: inuse 0$/m.test(readText(`/proc/${pid}/net/sockstat6`) ?? "");
  return tcpTables
    .slice(0, hasIpv6Sockets ? 2 : 1)
    .map((path) => path.replace("/net/", `/${pid}/net/`))
    .filter(existsSync)
    .flatMap(readListeners);
}

/**
 * Linux lists the listening sockets of a table first. To list the others, it walks a hash table of megabytes. So this
 * reads in small pieces, and stops at the first socket that does not listen.
 */
function readListeners(table: string): readonly TcpSocket[] {
  const file = openSync(table, "r");
  const buffer = Buffer.allocUnsafe(tableChunkBytes);
  const sockets: TcpSocket[] = [];
  let partialRow = "";

  try {
    for (;;) {
      const length = readSync(file, buffer);
      if (length === 0) return sockets;
      const rows = (partialRow + buffer.toString("latin1", 0, length)).split("\n");
      partialRow = rows.pop() ?? "";

      // Only the header has no colon.
      for (const socket of rows.filter((row) => row.includes(":")).map(parseTcpSocket)) {
        if (socket.state !== "listening") return sockets;
        sockets.push(socket);
      }
    }
  } finally {
    closeSync(file);
  }
}

/** Reads a row of one of the `tcpTables`. */
export function parseTcpSocket(row: string): TcpSocket {
  const [, local = "", remote = "", state = "", , , , , , inode = ""] = row.trim().split(/\s+/);
  const [localHex = "", localPort = ""] = local.split(":");
  const [remoteHex = "", remotePort = ""] = remote.split(":");
  return {
    state: socketStates[state] ?? "other",
    localHex,
    remoteHex,
    localPort: Number.parseInt(localPort, 16),
    remotePort: Number.parseInt(remotePort, 16),
    inode,
  };
}

/** The inodes of a process's open sockets; empty if it is gone or another user's. */
export const socketInodes = (pid: number): ReadonlySet<string> => new Set(socketLinks(pid).keys());

/** The path in /proc of each open socket of a process, by the socket's inode. */
function socketLinks(pid: number): ReadonlyMap<string, string> {
  const links = new Map<string, string>();
  for (const entry of namesIn(`/proc/${pid}/fd`)) {
    const path = `/proc/${pid}/fd/${entry}`;
    const inode = /^socket:\[(\d+)\]$/.exec(linkOf(path))?.[1];
    if (inode !== undefined) links.set(inode, path);
  }
  return links;
}

/**
 * The descriptors with which processes have last dialled, the latest first. A node that is refused dials again and again,
 * mostly with the same few descriptors. Looking at these saves listing the hundreds that the nodes have open.
 */
let recentDiallers: readonly { readonly pid: number; readonly path: string }[] = [];
const maxRecentDiallers = 24;

function rememberDialler(pid: number, path: string): void {
  const others = recentDiallers.filter((dialler) => dialler.path !== path);
  recentDiallers = [{ pid, path }, ...others].slice(0, maxRecentDiallers);
}

function recentDiallerOf(inode: string): OpenSocket | undefined {
  // An error for a descriptor that is closed would cost far more than the test.
  const dialler = recentDiallers.find(({ path }) => existsSync(path) && linkOf(path) === `socket:[${inode}]`);
  if (dialler === undefined) return undefined;

  rememberDialler(dialler.pid, dialler.path);
  return { isHeldBy: (pid) => pid === dialler.pid };
}

/**
 * Returns a function that makes an `OpenSocket` from an inode. All sockets that it makes share one cache, so that the
 * open files of each process are listed only once.
 */
function socketsByInode(onFound?: (pid: number, path: string) => void): (inode: string) => OpenSocket {
  const linksByPid = new Map<number, ReadonlyMap<string, string>>();
  return (inode) => ({
    isHeldBy(pid) {
      const links = linksByPid.get(pid) ?? socketLinks(pid);
      linksByPid.set(pid, links);

      const path = links.get(inode);
      if (path !== undefined) onFound?.(pid, path);
      return path !== undefined;
    },
  });
}

/**
 * The worker thread that searches the tables of sockets. Null before the first search, and while it is busy. A table of
 * 4,600 sockets takes 16 ms to read, which would delay the clients on the main thread. `fs.promises` is no help: it
 * needs a turn of the event loop for each 4 KB.
 */
let finderThread: Worker | null = null;
const inTurn = oneAtATime();

/** Looks up the inode of each connection's socket in /proc, for a machine on which `SocketFinder` does not work. */
export async function inodesInTables(connections: readonly TcpConnection[]): Promise<readonly string[]> {
  // A JVM dials 127.0.0.1 from an IPv6 socket, so each pattern also allows the prefix of an IPv4-mapped address.
  const patterns = connections.map(({ from, to }) => new RegExp(`${hexOf(from)} (?:0{16}FFFF0000)?${hexOf(to)} `));
  return (await findRows(patterns)).map((row) => (row === null ? closedInode : parseTcpSocket(row).inode));
}

/** For each pattern, finds the first row of the `tcpTables` that matches it, or null. */
function findRows(patterns: readonly RegExp[]): Promise<readonly (string | null)[]> {
  return inTurn(async () => {
    const finder = scriptText("cluster/scripts/find-sockets.cjs");
    const thread = finderThread ?? new Worker(finder, { eval: true, execArgv: [], workerData: tcpTables });
    // The thread is put back only after it has answered. So if it fails, the next search starts a new one.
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

/** Reads a file. Returns null if it does not exist or may not be read. */
export const readText = (path: string): string | null => orElse(null, () => readFileSync(path, "utf8"));

/** Lists a folder. Returns no names if it cannot be read. */
export const namesIn = (path: string): readonly string[] => orElse([], () => readdirSync(path));

/** Reads the target of a symbolic link. Returns "" if it cannot be read. */
export const linkOf = (path: string): string => orElse("", () => readlinkSync(path));
