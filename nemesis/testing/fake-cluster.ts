// A model cluster in virtual time, for executor tests. Its processes have pids and CPU time, and
// all live nodes exchange bytes. With defects, it ignores a call or applies it to another link.
import {
  capabilityNames,
  linkName,
  type Capabilities,
  type Cluster,
  type CutMode,
  type DirectedLink,
  type LinkShape,
  type NodeName,
  type ProcessObservation,
} from "../../cluster/index.js";
import { linksAmong } from "../faults/view.js";

export type Call = "kill" | "terminate" | "start" | "pause" | "resume" | "cut" | "heal" | "shape" | "healEverything";

export interface Defects {
  /** These calls answer and do nothing. */
  readonly ignores?: readonly Call[];
  /** These calls reject and do nothing. */
  readonly rejects?: readonly Call[];
  /** Cuts and shapes are done to this link instead. */
  readonly instead?: (link: DirectedLink) => DirectedLink;
  /** A process reports "paused" while its CPU time grows. */
  readonly pausesInNameOnly?: boolean;
  /** Not a defect: the processes use no CPU time. */
  readonly idles?: boolean;
  /** A restart brings a process that is never ready. */
  readonly neverReady?: boolean;
  /** Not a defect: the time from start to ready, and from the stop signal to the exit. */
  readonly bootMs?: number;
  readonly stopMs?: number;
  /** Not a defect: links without traffic. */
  readonly unused?: readonly string[];
  /** A node with a damaged disk exits at its start with code 1. Default: it does not notice. */
  readonly refusesDamage?: boolean;
  /** There is nothing on the disks that could be damaged. */
  readonly emptyDisks?: boolean;
}

interface FakeProcess {
  state: "running" | "paused" | "exited";
  pid: number;
  incarnation: number;
  cpuTimeMs: number;
  damaged?: boolean;
  startedMs?: number;
  endsMs?: number;
}

interface FakeLink {
  readonly link: DirectedLink;
  mode: CutMode | null;
  shape: LinkShape | null;
  offered: number;
  delivered: number;
  held: number;
  readonly late: { readonly dueMs: number; readonly bytes: number }[];
}

const stepMs = 10;
const bytesPerStep = 30;

export const allCapabilities = Object.fromEntries(
  capabilityNames().map((name) => [name, { able: true }]),
) as unknown as Capabilities;

export interface FakeCluster extends Cluster {
  readonly calls: readonly string[];
  crash(node: NodeName): void;
  whole(): boolean;
}

export function createFakeCluster(nodes: readonly NodeName[], nowMs: () => number, defects: Defects = {}): FakeCluster {
  const calls: string[] = [];
  const damages = new Map<NodeName, { readonly after: Buffer | null }>();
  const processes = new Map<NodeName, FakeProcess>(
    nodes.map((node, index) => [node, { state: "running", pid: 100 + index, incarnation: 1, cpuTimeMs: 0 }]),
  );
  const links = new Map<string, FakeLink>(
    linksAmong(nodes).map((link) => [
      linkName(link),
      { link, mode: null, shape: null, offered: 0, delivered: 0, held: 0, late: [] },
    ]),
  );
  let reachedMs = 0;

  const processOf = (node: NodeName): FakeProcess => {
    const found = processes.get(node);
    if (found === undefined) throw new Error(`no node ${node}`);
    return found;
  };

  function step(atMs: number): void {
    for (const process of processes.values())
      if (process.state === "running" || (process.state === "paused" && defects.pausesInNameOnly))
        process.cpuTimeMs += defects.idles === true ? 0 : 1;
    for (const link of links.values()) {
      while (link.late[0] !== undefined && link.late[0].dueMs <= atMs) link.delivered += link.late.shift()?.bytes ?? 0;
      const ends = [processOf(link.link.from), processOf(link.link.to)];
      if (ends.some(({ state }) => state !== "running") || link.mode === "reset") continue;
      if (defects.unused?.includes(linkName(link.link)) === true) continue;
      link.offered += bytesPerStep;
      if (link.mode === "stall") link.held += bytesPerStep;
      else if (link.mode === null && link.shape?.latencyMs !== undefined)
        link.late.push({ dueMs: atMs + link.shape.latencyMs, bytes: bytesPerStep });
      else if (link.mode === null && link.shape?.bandwidthKbPerS !== undefined) {
        link.held += bytesPerStep;
        const passed = Math.min(link.held, link.shape.bandwidthKbPerS * stepMs);
        link.held -= passed;
        link.delivered += passed;
      } else if (link.mode === null) link.delivered += bytesPerStep;
    }
  }
  /** Advances the cluster to the current time. */
  function live(): void {
    for (const process of processes.values())
      if (process.endsMs !== undefined && nowMs() >= process.endsMs) {
        process.state = "exited";
        delete process.endsMs;
      }
    for (; reachedMs + stepMs <= nowMs(); reachedMs += stepMs) step(reachedMs + stepMs);
  }

  async function call(name: Call, what: string, action: () => void): Promise<void> {
    live();
    calls.push(`${name} ${what}`.trim());
    await Promise.resolve();
    if (defects.rejects?.includes(name)) throw new Error(`${name} was refused`);
    if (!defects.ignores?.includes(name)) action();
  }
  const linksOf = (asked: readonly DirectedLink[]): FakeLink[] =>
    asked.map((link) => {
      const found = links.get(linkName(defects.instead?.(link) ?? link));
      if (found === undefined) throw new Error(`no link ${linkName(link)}`);
      return found;
    });
  function healLink(link: FakeLink): void {
    link.delivered += link.held + link.late.reduce((sum, { bytes }) => sum + bytes, 0);
    Object.assign(link, { mode: null, shape: null, held: 0 });
    link.late.length = 0;
  }
  const failsToStart = ({ damaged = false }: FakeProcess): boolean => damaged && defects.refusesDamage === true;
  function start(node: NodeName): void {
    const process = processOf(node);
    if (process.state === "exited")
      Object.assign(process, {
        state: failsToStart(process) ? "exited" : "running",
        pid: process.pid + 100,
        incarnation: process.incarnation + 1,
        cpuTimeMs: 0,
        startedMs: nowMs(),
      });
  }
  const set = (node: NodeName, state: FakeProcess["state"]): void => {
    processOf(node).state = state;
  };

  return {
    nodes,
    calls,
    crash: (node) => set(node, "exited"),
    whole: () =>
      [...processes.values()].every(({ state }) => state === "running") &&
      [...links.values()].every(({ mode, shape }) => mode === null && shape === null),
    boot: () => Promise.resolve({ bootMs: 0, details: {} }),
    onEvent: () => undefined,
    clientAddress: () => ({ host: "127.0.0.1", port: 1 }),
    adminAddress: () => ({ host: "127.0.0.1", port: 1 }),
    status(node) {
      live();
      const process = processOf(node);
      if (process.state !== "running") return Promise.reject(new Error("no answer"));
      const booted = nowMs() - (process.startedMs ?? -Infinity) >= (defects.bootMs ?? 0);
      const ready = booted && !(defects.neverReady === true && process.incarnation > 1);
      return Promise.resolve({ node, ready, incarnation: process.incarnation, groups: [], suspected: [] });
    },
    processes: {
      start: (node) => call("start", node, () => start(node)),
      kill: (node) => call("kill", node, () => set(node, "exited")),
      terminate: (node) =>
        call("terminate", node, () => {
          processOf(node).endsMs = nowMs() + (defects.stopMs ?? 0);
          live();
        }),
      pause: (node) => call("pause", node, () => set(node, "paused")),
      resume: (node) => call("resume", node, () => set(node, "running")),
      observe(node): Promise<ProcessObservation> {
        live();
        const { state, pid, incarnation, cpuTimeMs } = processOf(node);
        const gone = state === "exited";
        return Promise.resolve({
          node,
          state,
          pid: gone ? null : pid,
          incarnation: gone && !failsToStart(processOf(node)) ? null : `${pid}@${incarnation}`,
          cpuTimeMs: gone ? null : cpuTimeMs,
          exitCode: gone && failsToStart(processOf(node)) ? 1 : null,
          exitSignal: gone && !failsToStart(processOf(node)) ? "SIGKILL" : null,
        });
      },
    },
    links: {
      cut: (asked, mode) =>
        call("cut", `${mode} ${asked.map(linkName).join(" ")}`, () => {
          for (const link of linksOf(asked)) link.mode = mode;
        }),
      heal: (asked) => call("heal", asked.map(linkName).join(" "), () => linksOf(asked).forEach(healLink)),
      shape: (asked, shape) =>
        call("shape", asked.map(linkName).join(" "), () => {
          for (const link of linksOf(asked)) link.shape = shape;
        }),
      observe() {
        live();
        return Promise.resolve(
          [...links.values()].map((link) => ({
            link: link.link,
            offeredBytes: link.offered,
            deliveredBytes: link.delivered,
            waitingBytes: link.late.reduce((sum, { bytes }) => sum + bytes, link.held),
            openConnections: link.mode === "reset" ? 0 : 1,
            acceptedConnections: 1,
            refusedConnections: null,
          })),
        );
      },
      attempt: (link) => Promise.resolve(links.get(linkName(link))?.mode === "reset" ? "refused" : "accepted"),
    },
    healEverything: () =>
      call("healEverything", "", () => {
        for (const link of links.values()) healLink(link);
        for (const node of nodes) start(node);
        for (const process of processes.values()) if (!failsToStart(process)) process.state = "running";
      }),
    disks: {
      wipe: () => Promise.reject(new Error("the fake wipes no disk")),
      breakSector: () => Promise.reject(new Error("the fake breaks no sector")),
      dataFiles: () => undefined,
      async read(node) {
        const { after: bytes = Buffer.from("data") } = damages.get(node) ?? {};
        return defects.emptyDisks === true || bytes === null ? [] : [{ path: "log", bytes }];
      },
      async overwrite(node, file) {
        damages.set(node, file);
        live();
        await Promise.resolve();
        processOf(node).damaged = true;
      },
    },
    teardown: () => Promise.resolve({ teardownMs: 0, leftBehind: [] }),
  };
}
