// An index of stored runs. It rereads a plan and verdict only when they change.
import { createReadStream, type Dirent } from "node:fs";
import { lstat, readdir, readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { Readable } from "node:stream";
import { readVerdict, type CheckerResult, type Verdict } from "../../checker/index.js";
import type { ListedRun } from "../../reports/index.js";
import { timeOfStamp } from "./old-runs.js";
import type { Plan } from "../plan.js";

/** One run, as a list shows it. */
export interface StoredRun extends ListedRun {
  readonly name: string;
}

export interface StoredCampaign {
  readonly id: string;
  readonly name: string;
  readonly startedMs: number | null;
  /** Null: it has no summary yet. */
  readonly valid: boolean | "unknown" | null;
  readonly runs: number;
  readonly hasPage: boolean;
}

/** Everything about one run: what the list shows, and its plan and verdict. */
export interface StoredRunDetails {
  readonly run: StoredRun;
  readonly plan: Plan;
  readonly verdict: Verdict | null;
  /** Its files, by path in its folder, with their sizes. */
  readonly files: readonly { readonly path: string; readonly bytes: number }[];
}

interface Cached {
  /** Modification time and size of the plan and the verdict. */
  readonly state: string;
  readonly run: StoredRun;
}

/** `campaigns/NAME/TIME/run-0001/TIME` is the deepest; one more allows a folder of stores. */
const deepest = 6;
const readAtOnce = 32;
const filesAtMost = 20_000;
const refreshAfterMs = 1_000;

export class StoreIndex {
  readonly #root: string;
  readonly #cache = new Map<string, Cached>();
  #known: Promise<Listing> | null = null;
  #knownAtMs = 0;

  constructor(root: string) {
    this.#root = resolve(root);
  }

  /** All runs, newest first. The list is cached for a second. */
  async runs(): Promise<readonly StoredRun[]> {
    return (await this.#list()).runs;
  }

  async campaigns(): Promise<readonly StoredCampaign[]> {
    return (await this.#list()).campaigns;
  }

  /** Null: there is no such run. */
  async run(id: string): Promise<StoredRunDetails | null> {
    const run = (await this.runs()).find((one) => one.id === id);
    if (run === undefined) return null;
    const path = join(this.#root, id);
    const plan = (await readJson(join(path, "plan.json"))) as Plan | null;
    if (plan === null) return null;
    const verdict = await storedVerdict(path);
    return { run, plan, verdict, files: await filesBelow(path, "") };
  }

  #list(): Promise<Listing> {
    const nowMs = performance.now();
    if (this.#known === null || nowMs - this.#knownAtMs > refreshAfterMs) {
      this.#knownAtMs = nowMs;
      this.#known = this.#read();
    }
    return this.#known;
  }

  async #read(): Promise<Listing> {
    const found = await foldersBelow(this.#root);
    const runs: StoredRun[] = [];
    for (let at = 0; at < found.runs.length; at += readAtOnce) {
      const read = found.runs.slice(at, at + readAtOnce).map((id) => this.#readRun(id));
      runs.push(...(await Promise.all(read)).filter((run) => run !== null));
    }
    const campaigns = await Promise.all(found.campaigns.map((id) => readCampaign(this.#root, id, runs)));
    return { runs: runs.toSorted(newestFirst), campaigns: campaigns.toSorted(newestFirst) };
  }

  async #readRun(id: string): Promise<StoredRun | null> {
    const path = join(this.#root, id);
    const state = (await Promise.all([stateOf(join(path, "plan.json")), stateOf(join(path, "verdict.json"))])).join();
    const cached = this.#cache.get(id);
    if (cached?.state === state) return cached.run;
    const plan = (await readJson(join(path, "plan.json"))) as Plan | null;
    if (plan === null) return null;
    const verdict = await storedVerdict(path);
    const run = runOf(id, plan, verdict);
    this.#cache.set(id, { state, run });
    return run;
  }
}

interface Listing {
  readonly runs: readonly StoredRun[];
  readonly campaigns: readonly StoredCampaign[];
}

/** Runs and campaigns, by their paths. */
interface Found {
  readonly runs: string[];
  readonly campaigns: string[];
}

/** Finds runs and campaigns. Skips links, which could count twice or leave the store. */
export async function foldersBelow(root: string, list = entriesOf): Promise<Found> {
  const found: Found = { runs: [], campaigns: [] };
  const visit = async (id: string, depth: number): Promise<void> => {
    const entries = await list(join(root, id));
    const names = new Set(entries.map(({ name }) => name));
    if (names.has("plan.json")) found.runs.push(id);
    if (names.has("campaign.json")) found.campaigns.push(id);
    if (names.has("plan.json") || depth >= deepest) return;
    for (const entry of entries)
      if (entry.isDirectory()) await visit(id === "" ? entry.name : `${id}/${entry.name}`, depth + 1);
  };
  await visit("", 0);
  return found;
}

/** A folder that was removed or is unreadable has no entries. */
const entriesOf = (path: string): Promise<readonly Dirent[]> => readdir(path, { withFileTypes: true }).catch(() => []);

function runOf(id: string, plan: Plan, verdict: Verdict | null): StoredRun {
  const parts = id.split("/");
  const counts = verdict?.counts;
  return {
    id,
    name: plan.name,
    startedMs: timeOfStamp(parts.at(-1) ?? ""),
    valid: verdict?.valid ?? null,
    summary: verdict?.summary ?? "",
    workload: plan.workload.name,
    nemesis: plan.nemesis.name,
    on: plan.on,
    system: plan.system,
    mutant: plan.mutant,
    canary: plan.canary ?? null,
    seed: plan.seed,
    nodes: plan.nodes,
    timeLimitMs: plan.time_limit_ms,
    faults: plan.nemesis.faults.length,
    counts:
      counts === undefined
        ? null
        : { operations: counts.operations, ok: counts.ok, fail: counts.fail, info: counts.info },
    campaign: parts[0] === "campaigns" ? parts.slice(0, 3).join("/") : null,
  };
}

async function readCampaign(root: string, id: string, runs: readonly StoredRun[]): Promise<StoredCampaign> {
  const parts = id.split("/");
  const summary = (await readJson(join(root, id, "summary.json"))) as { readonly valid?: boolean | "unknown" } | null;
  return {
    id,
    name: parts.at(-2) ?? id,
    startedMs: timeOfStamp(parts.at(-1) ?? ""),
    valid: summary?.valid ?? null,
    runs: runs.filter(({ campaign }) => campaign === id).length,
    hasPage: (await stateOf(join(root, id, "summary.html"))) !== "",
  };
}

async function stateOf(path: string): Promise<string> {
  const status = await lstat(path).catch(() => null);
  return status === null ? "" : `${status.mtimeMs}/${status.size}`;
}

/** Null: the run was not judged, or a later version of Minos judged it. */
async function storedVerdict(path: string): Promise<Verdict | null> {
  try {
    return readVerdict(await readJson(join(path, "verdict.json")));
  } catch {
    return null;
  }
}

/** Null: it is not there, or is being written. */
async function readJson(path: string): Promise<unknown> {
  try {
    return JSON.parse(await readFile(path, "utf8"));
  } catch {
    return null;
  }
}

function newestFirst(one: { readonly startedMs: number | null; readonly id: string }, other: typeof one): number {
  return (other.startedMs ?? 0) - (one.startedMs ?? 0) || (one.id < other.id ? 1 : -1);
}

async function filesBelow(path: string, below: string): Promise<StoredRunDetails["files"]> {
  const files: { path: string; bytes: number }[] = [];
  for (const entry of await entriesOf(join(path, below))) {
    const name = below === "" ? entry.name : `${below}/${entry.name}`;
    if (entry.isDirectory()) files.push(...(await filesBelow(path, name)));
    else if (entry.isFile()) files.push({ path: name, bytes: (await lstat(join(path, name))).size });
    if (files.length > filesAtMost) throw new Error(`${path} has more than ${filesAtMost} files`);
  }
  return files;
}

/** Finds a regular file by an untrusted path. Returns null for links, `..` and hidden names. */
export async function storedFile(root: string, path: string) {
  const parts = path.split("/");
  if (!parts.every(isPlainName)) return null;
  let file = resolve(root);
  let bytes = 0;
  for (const [index, part] of parts.entries()) {
    file = join(file, part);
    const status = await lstat(file).catch(() => null);
    const isLast = index === parts.length - 1;
    if (status === null || (isLast ? !status.isFile() : !status.isDirectory())) return null;
    bytes = status.size;
  }
  return {
    bytes,
    /** Reads exactly `bytes` bytes, even if the file grows. */
    open: () => (bytes === 0 ? Readable.from([]) : createReadStream(file, { start: 0, end: bytes - 1 })),
  };
}

// A name with a backslash or a NUL would mean something else to another system.
const isPlainName = (part: string): boolean => part !== "" && !part.startsWith(".") && !/[\\\0]/.test(part);

/** Counts and latencies by function, from the checker `stats`. */
export function latenciesOf(verdict: Verdict | null): Readonly<Record<string, Readonly<Record<string, number>>>> {
  const stats: CheckerResult | undefined = verdict?.checkers.find(({ checker }) => checker === "stats");
  const details = stats?.details;
  if (details === undefined || details === null || typeof details !== "object" || Array.isArray(details)) return {};
  return details as Readonly<Record<string, Readonly<Record<string, number>>>>;
}
