// Finds all processes of a run, even daemons that have left their parent and their session. For that, each process that
// Minos starts gets a "mark", which names its run and its node, and which all its descendants inherit. The mark is
// carried in two ways:
// - In environment variables. These alone are not enough, because some programs, such as PostgreSQL and nginx,
//   overwrite their environment to show a title in `ps`.
// - In a huge limit of resident memory (`ulimit -m`), whose digits encode the mark. Kernels ignore this limit, and
//   programs rarely set it. Only Linux shows it for other processes.
import type { ProcessFacts, ProcessTable } from "../index.js";

export interface Mark {
  /** The first hexadecimal digits of the run's token, a random id (registry.ts). */
  readonly run: string;
  /** The node's position in its cluster, counted from 1, or 0 for a process that belongs to no node. */
  readonly node: number;
}

const tokenVariable = "MINOS_RUN_TOKEN";
const nodeVariable = "MINOS_NODE";
/** A mark has this many hexadecimal digits of the token. */
const runDigits = 10;
/** The lowest bits of an encoded mark hold the node's position, and the bits above them the digits of the token. */
const nodeBits = 12n;
/** Every limit that encodes a mark is at least this large, far beyond any real memory. */
const minLimitKb = 2n ** 52n;
const maxEncodedMark = minLimitKb - 1n;

export const markOf = (token: string, node = 0): Mark => ({ run: token.slice(0, runDigits), node });

/** Returns the environment variables that carry a mark. */
export function markedEnvironment(token: string, node = 0): Readonly<Record<string, string>> {
  return { [tokenVariable]: token, ...(node === 0 ? {} : { [nodeVariable]: String(node) }) };
}

/** Wraps a command in a shell that sets the limit with the mark. That silently fails if a lower hard limit is set. */
export function markedCommand(mark: Mark, command: readonly string[]): readonly [string, readonly string[]] {
  const script = process.platform === "linux" ? 'ulimit -m "$0" 2>/dev/null; exec "$@"' : 'exec "$@"';
  return ["/bin/sh", ["-c", script, String(limitOf(mark)), ...command]];
}

/** Encodes a mark as a limit in kilobytes. */
export function limitOf({ run, node }: Mark): bigint {
  return minLimitKb + (BigInt(`0x${run}`) << nodeBits) + BigInt(node);
}

/** Decodes the mark in a limit of resident memory, or returns null if it is an ordinary limit. */
export function markOfLimit(limitBytes: bigint | null): Mark | null {
  const value = (limitBytes ?? 0n) / 1024n - minLimitKb;
  if (value < 0n || value > maxEncodedMark) return null;
  const run = (value >> nodeBits).toString(16).padStart(runDigits, "0");
  return { run, node: Number(value % 2n ** nodeBits) };
}

export function markOfEnvironment(environment: readonly string[]): Mark | null {
  const valueOf = (name: string): string | undefined =>
    environment.find((entry) => entry.startsWith(`${name}=`))?.slice(name.length + 1);
  const token = valueOf(tokenVariable);
  return token === undefined ? null : markOf(token, Number(valueOf(nodeVariable) ?? 0));
}

export interface MarkedProcess extends ProcessFacts {
  readonly mark: Mark | null;
}

/** A list of all processes of the machine, each with its mark. */
export interface Census {
  readonly processes: readonly MarkedProcess[];
  /** Whether a listed process ended before it could be read, so that its mark is unknown. */
  readonly hasMissed: boolean;
}

type CachedProcess = { readonly process: MarkedProcess; readonly readAtMs: number };

interface CachedCensus {
  readonly processes: ReadonlyMap<number, CachedProcess>;
  readonly takenAtMs: number;
  /** The newest pid just before the census, if the kernel tells it. */
  readonly newestPid: number | null;
}

/** The kernel assigns pids in turn, and does not go through all of them within this time. */
const shortestTurnMs = 5_000;
/** How long an unrelated process stays cached, if Minos can tell that its pid has not been given out again. */
const maxCacheMs = 60_000;
/**
 * The last census of each table. With /proc, the table is always the same object, so the cache works. With ps, each table
 * is new, and nothing is reused.
 */
const cache = new WeakMap<ProcessTable, CachedCensus>();

/** Returns a function that tells whether a cached process is still the one that has its pid. Call this after listing the pids. */
function trustIn(
  last: CachedCensus | undefined,
  table: ProcessTable,
  nowMs: number,
): (cached: CachedProcess) => boolean {
  const from = last !== undefined && nowMs - last.takenAtMs < shortestTurnMs ? last.newestPid : null;
  const to = table.newestPid?.() ?? null;
  if (from === null || to === null) return ({ readAtMs }) => nowMs - readAtMs < shortestTurnMs;

  const isNew = (pid: number): boolean => (from <= to ? from < pid && pid <= to : from < pid || pid <= to);
  return ({ process: { pid }, readAtMs }) => !isNew(pid) && nowMs - readAtMs < maxCacheMs;
}

/**
 * Lists all processes. To save time, it seldom rereads unmarked ones. If the caller cares only for one `run`, the same
 * holds for the processes of all other runs.
 */
export function takeCensus(table: ProcessTable, run?: Mark["run"]): Census {
  const nowMs = performance.now();
  const last = cache.get(table);
  const newestPid = table.newestPid?.() ?? null;
  const pids = table.pids();
  const isTrusted = trustIn(last, table, nowMs);

  // A mark stays as it is, except in a child of Minos, which has Minos' own mark or none until it executes its program.
  const ownRun = last?.processes.get(process.pid)?.process.mark?.run;
  const hasFinalMark = ({ parent, mark }: MarkedProcess): boolean =>
    parent !== process.pid || (mark !== null && mark.run !== ownRun);
  const isForeign = ({ mark }: MarkedProcess): boolean => mark === null || (run !== undefined && mark.run !== run);

  const processes = new Map<number, CachedProcess>();
  let hasMissed = false;
  for (const pid of pids) {
    const earlier = last?.processes.get(pid);
    const isUnrelated = earlier !== undefined && isForeign(earlier.process) && hasFinalMark(earlier.process);
    if (isUnrelated && isTrusted(earlier)) {
      processes.set(pid, earlier);
      continue;
    }

    const facts = table.factsOf(pid);
    if (facts === null) {
      hasMissed ||= !isUnrelated;
      continue;
    }

    const isMarkKnown = earlier?.process.startTime === facts.startTime && hasFinalMark(earlier.process);
    const mark = isMarkKnown
      ? earlier.process.mark
      : (markOfLimit(table.residentLimitOf(pid)) ?? markOfEnvironment(table.environmentOf(pid)));
    processes.set(pid, { process: { ...facts, mark }, readAtMs: nowMs });
  }

  cache.set(table, { processes, takenAtMs: nowMs, newestPid });
  return { processes: [...processes.values()].map((cached) => cached.process), hasMissed };
}

/** The processes that satisfy `isOurs`, and all their descendants. */
export function withDescendants<T extends ProcessFacts>(
  all: readonly T[],
  isOurs: (facts: T) => boolean,
): readonly T[] {
  const children = Map.groupBy(all, ({ parent }) => parent);

  const found = new Set<T>();
  const add = (facts: T): void => {
    if (found.has(facts)) return;
    found.add(facts);
    for (const child of children.get(facts.pid) ?? []) add(child);
  };
  for (const facts of all) if (isOurs(facts)) add(facts);
  return all.filter((facts) => found.has(facts));
}
