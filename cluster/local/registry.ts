// Records this user's active runs on disk, so that `minos clean` finds their leftovers even after `kill -9`. Each file
// names its "owner", the Minos process that wrote it. The files are in a folder that only this user can read:
// - `runs/<token>.json` has a run's owner and processes (`RunRecord`). The token is a random id of the run.
// - `ports/<first port>` has the owner of a block of ports (`Owner`).
import { randomBytes } from "node:crypto";
import { existsSync, linkSync, mkdirSync, readdirSync, renameSync, rmSync, unlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { draftOf, writeAtomically, orElse } from "../../common/index.js";
import {
  currentOwner,
  formatOwner,
  mayLive,
  parseOwner,
  privateFolder,
  privateFolders,
  operatingSystem,
  ownerSchema,
  readText,
  type ProcessTable,
} from "../index.js";
import { markedEnvironment, markOf, takeCensus, withDescendants } from "./marks.js";

/** The environment variable that shows a user which run a process belongs to. */
export const runIdVariable = "MINOS_RUN_ID";

const childSchema = v.object({
  /** Describes the process to the user, such as "n1" or "proxy server". */
  what: v.string(),
  pid: v.pipe(v.number(), v.safeInteger(), v.minValue(2)),
  startTime: v.string(),
});
export type ChildRecord = Readonly<v.InferOutput<typeof childSchema>>;

const recordSchema = v.object({
  version: v.literal(1),
  runId: v.string(),
  token: v.pipe(v.string(), v.regex(/^[0-9a-f]{24}$/)),
  owner: ownerSchema,
  /** The run's directory; its `owner.json` is a copy of this record. */
  directory: v.string(),
  /** The run's processes. Damaged entries are dropped, so that `minos clean` can still kill the other processes. */
  children: v.pipe(
    v.array(v.unknown()),
    v.transform((all) => all.filter((child) => v.is(childSchema, child))),
  ),
});
export type RunRecord = Readonly<v.InferOutput<typeof recordSchema>>;

/** Returns the folder of the records of runs, or of the claims of ports, and creates it if necessary. */
function subdirectory(name: "runs" | "ports"): string {
  const directory = join(privateFolder(), name);
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  return directory;
}

/** Returns the paths of all records of runs, or of all claims of ports, in each of this user's private folders. */
function pathsIn(name: "runs" | "ports"): readonly string[] {
  return privateFolders()
    .map((folder) => join(folder, name))
    .filter((directory) => existsSync(directory))
    .flatMap((directory) => readdirSync(directory).map((file) => join(directory, file)));
}

/** The record of one run of this process. Every change is on disk when the method returns. */
export class RunRegistration {
  readonly token = randomBytes(12).toString("hex");
  readonly #owner = currentOwner();
  readonly #children = new Map<number, ChildRecord>();
  readonly #paths: readonly string[];

  constructor(
    readonly runId: string,
    readonly directory: string,
  ) {
    this.#paths = [join(subdirectory("runs"), `${this.token}.json`), join(directory, "owner.json")];
    try {
      this.#write();
    } catch (error) {
      // On a full disk, only one of the two files may have been written. It is removed again.
      this.close();
      throw error;
    }
  }

  /** The environment for a child. `node` is its node's position in the cluster, from 1. */
  environment(node = 0): Readonly<Record<string, string>> {
    return { ...markedEnvironment(this.token, node), [runIdVariable]: this.runId };
  }

  /** Records a process. `what` describes it to the user. */
  add(what: string, { pid, startTime }: Omit<ChildRecord, "what">): ChildRecord {
    const child = { what, pid, startTime };
    this.#children.set(pid, child);
    this.#write();
    return child;
  }

  remove(pid: number): void {
    if (this.#children.delete(pid)) this.#write();
  }

  close(): void {
    for (const path of this.#paths) rmSync(path, { force: true });
  }

  protected record(): RunRecord {
    const { runId, token, directory } = this;
    return { version: 1, runId, token, owner: this.#owner, directory, children: [...this.#children.values()] };
  }

  #write(): void {
    const text = `${JSON.stringify(this.record(), null, 2)}\n`;
    for (const path of this.#paths) writeAtomically(path, text, { durable: false, mode: 0o600 });
  }
}

/**
 * Returns the living processes of a run: those on record, those with its mark (marks.ts), and their descendants.
 * If `node` is a node's position, only that node's mark counts.
 */
export function survivorsOf(
  record: RunRecord,
  table = operatingSystem.processesSync(),
  node?: number,
): readonly ChildRecord[] {
  const livingChildren = record.children.filter((child) => lives(child, table));
  const recorded = [...new Map(livingChildren.map((child) => [child.pid, child])).values()];

  const { run } = markOf(record.token);
  const ours = withDescendants(
    takeCensus(table).processes.filter(({ pid }) => pid !== process.pid),
    ({ pid, mark }) =>
      (mark?.run === run && mark.node === (node ?? mark.node)) || recorded.some((child) => child.pid === pid),
  );

  const unrecorded = ours
    .filter(({ pid }) => !recorded.some((child) => child.pid === pid))
    .map(({ pid, startTime }) => ({ what: "unrecorded process", pid, startTime }));
  return [...recorded, ...unrecorded.filter((child) => lives(child, table))];
}

function lives(child: ChildRecord, table: ProcessTable): boolean {
  const facts = table.factsOf(child.pid);
  return facts !== null && facts.state !== "exited" && facts.startTime === child.startTime;
}

export interface StoredRun {
  readonly path: string;
  /** Null when the file is not a record. */
  readonly record: RunRecord | null;
}

export function storedRuns(): readonly StoredRun[] {
  const runs: StoredRun[] = [];
  for (const path of pathsIn("runs").filter((candidate) => candidate.endsWith(".json"))) {
    const text = readText(path);
    if (text !== null) runs.push({ path, record: parseRecord(text) });
  }
  return runs;
}

/** Reads the `owner.json` in a run's directory. Returns null if it is missing or is no record. */
export function readOwnerFile(path: string): RunRecord | null {
  return parseRecord(readText(path) ?? "");
}

function parseRecord(text: string): RunRecord | null {
  const { success, output } = v.safeParse(v.pipe(v.string(), v.parseJson(), recordSchema), text);
  return success ? output : null;
}

/**
 * Claims a block of ports, unless a living process holds it. Returns whether that succeeded.
 * The claim is written to a temporary file, which then gets a hard link under the claim's name. A link fails if the
 * name exists, so exactly one of two racing processes gets the claim.
 */
export function claimPortBlock(firstPort: number): boolean {
  const path = join(subdirectory("ports"), String(firstPort));
  const draft = draftOf(path);
  try {
    writeFileSync(draft, formatOwner(currentOwner()), { mode: 0o600 });
    // Returns whether the link was made. The claim then appears with its whole content at once.
    const link = (): boolean => orElse(false, () => linkSync(draft, path)) !== false;
    return link() || (removeDeadClaim(path) && link());
  } finally {
    rmSync(draft, { force: true });
  }
}

export function releasePortBlock(firstPort: number): void {
  rmSync(join(subdirectory("ports"), String(firstPort)), { force: true });
}

/** Removes the claims of dead owners and returns their number. */
export function removeDeadClaims(): number {
  return pathsIn("ports").filter((path) => /\/\d+$/.test(path) && removeDeadClaim(path)).length;
}

/**
 * Removes a claim if its owner is dead, and returns whether it did.
 *
 * Two processes may find the same dead claim. If both simply deleted it, the second could delete the new claim that the
 * first has made meanwhile. So the claim is first renamed, and its owner is checked again under the new name.
 */
function removeDeadClaim(path: string): boolean {
  const owner = parseOwner(readText(path) ?? "");
  if (owner === null || mayLive(owner)) return false;

  const movedPath = `${path}.dead-${process.pid}-${randomBytes(4).toString("hex")}`;
  try {
    renameSync(path, movedPath);
  } catch {
    return false;
  }

  const movedOwner = parseOwner(readText(movedPath) ?? "");
  if (movedOwner !== null && mayLive(movedOwner)) {
    // Another process claimed the block between the read and the rename above, so its claim is put back.
    renameSync(movedPath, path);
    return false;
  }
  unlinkSync(movedPath);
  return true;
}
