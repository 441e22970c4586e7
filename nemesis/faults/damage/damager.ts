// Chooses and damages files of stopped nodes, and remembers the last damage of each.
// The ways follow Ganesan et al., "Redundancy Does Not Imply Fault Tolerance" (FAST 2017), and Jepsen.
import { ClusterError, partOf, type Cluster, type DamagedFile, type NodeName } from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import type { DamageMode } from "../damage-file.js";
import { regexSourceOfGlob } from "../points/coverage.js";

export interface Damage {
  /** The pattern that named the file. */
  readonly pattern: string;
  readonly path: string;
  readonly change: string;
}

/** `*` matches any text. `#` matches a number or a random word, as in the name of a crash point. */
export const matchesFile = (pattern: string, path: string): boolean =>
  new RegExp(`^${regexSourceOfGlob(pattern).replaceAll("#", String.raw`[\w#]+`)}$`).test(path);

/** `bytes` is the most that `zero` and `swap` take at one place. `flip` changes `bits` bits, by default one. */
type Way = Readonly<{ how: DamageMode; bytes: number; bits?: number }>;

export class Damager {
  readonly #tries = new Map<string, number>();
  readonly #last = new Map<NodeName, DamagedFile>();

  constructor(private readonly cluster: Pick<Cluster, "disks">) {}

  /**
   * Damages one file. Patterns take turns, so that many files of one sort do not hide a single one.
   * Each gets each way before any is repeated. Rejects with ClusterError if none has data, or if the damage is not read back.
   */
  async damage(node: NodeName, patterns: readonly string[], way: Way, random: Random): Promise<Damage> {
    const disks = partOf(this.cluster, "disks");
    const read = await disks.read(node, (path) => patterns.some((pattern) => matchesFile(pattern, path)));
    const files = random.shuffle(read.toSorted((one, other) => (one.path < other.path ? -1 : 1)));
    const triesOf = (pattern: string): number => this.#tries.get(pattern) ?? 0;
    const inWay = (pattern: string): string => `${way.how} ${way.bits}: ${pattern}`;
    const byTries = (one: string, other: string): number =>
      triesOf(inWay(one)) - triesOf(inWay(other)) || triesOf(one) - triesOf(other);
    for (const pattern of random.shuffle(patterns).toSorted(byTries))
      for (const { path, bytes: before, access } of files) {
        const piece = matchesFile(pattern, path) ? damagePiece(before, way, random) : null;
        if (piece === null) continue;
        const file = { path, before, after: piece.after, access };
        await disks.overwrite(node, file);
        if (!(await this.#holds(node, file))) throw new ClusterError(`${path} could not be damaged`);
        for (const key of [pattern, inWay(pattern)]) this.#tries.set(key, triesOf(key) + 1);
        this.#last.set(node, file);
        return { pattern, path, change: piece.description };
      }
    throw new ClusterError(
      `no file of ${node} with data matches ${patterns.join(", ") || "a crash point so far"}; name another, or damage it later`,
    );
  }

  /** Takes the last damage back, unless the node has changed that file since. So the node forgets no write. */
  async undo(node: NodeName): Promise<void> {
    const disks = partOf(this.cluster, "disks");
    const last = this.#last.get(node);
    if (last === undefined) return;
    this.#last.delete(node);
    if (await this.#holds(node, last)) await disks.overwrite(node, { ...last, before: last.after, after: last.before });
  }

  async #holds(node: NodeName, { path, after }: DamagedFile): Promise<boolean> {
    const [file] = await partOf(this.cluster, "disks").read(node, (one) => one === path);
    return after === null ? file === undefined : file?.bytes.equals(after) === true;
  }
}

interface Piece {
  /** The whole file with the damage. Null: it is removed. */
  readonly after: Buffer | null;
  /** What has changed, such as "512 bytes zeroed at byte 1024". */
  readonly description: string;
}

const page = Buffer.alloc(4096);
/** Two pieces may be equal, or a piece may hold only zeros. */
const maxDraws = 64;

/** The starts of the pages with data. Logs reserve megabytes of zeros, where damage would test nothing. */
function usedPages(file: Buffer): readonly number[] {
  const used: number[] = [];
  for (let at = 0; at < file.length; at += page.length) {
    const length = Math.min(page.length, file.length - at);
    if (file.compare(page, 0, length, at, at + length) !== 0) used.push(at);
  }
  return used;
}

/** Damages a file without knowledge of its format. Null if the file has too little data. */
export function damagePiece(file: Buffer, { how, bytes: pieceBytes, bits = 1 }: Way, random: Random): Piece | null {
  const pages = usedPages(file);
  const lastPage = pages.at(-1);
  if (lastPage === undefined) return null;
  if (how === "remove") return { after: null, description: `removed with its ${file.length} bytes` };
  const lastIn = (start: number): number => start + file.subarray(start, start + page.length).findLastIndex(Boolean);
  const size = Math.min(pieceBytes, Math.ceil((lastIn(lastPage) + 1) / 3));
  const place = (): number => {
    const start = random.pick(pages);
    return random.integer(start, lastIn(start));
  };
  if (how === "truncate") {
    const at = place();
    return { after: file.subarray(0, at), description: `cut from ${file.length} to ${at} bytes` };
  }
  const after = Buffer.from(file);
  if (how === "flip") {
    const flips = new Map(Array.from({ length: bits }, () => [place(), random.integer(0, 7)]));
    for (const [at, bit] of flips) after.writeUInt8(file.readUInt8(at) ^ (1 << bit), at);
    const [first] = [...flips].map(([at, bit]) => `bit ${bit} of byte ${at}`);
    return { after, description: `${first}${flips.size > 1 ? ` and ${flips.size - 1} more` : ""} flipped` };
  }
  const aligned = (): number => size * Math.floor(place() / size);
  for (let draw = 0; draw < maxDraws; draw += 1) {
    const at = aligned();
    const otherAt = aligned();
    const piece = file.subarray(at, at + size);
    const other = how === "zero" ? Buffer.alloc(piece.length) : file.subarray(otherAt, otherAt + size);
    if (piece.length !== other.length || piece.equals(other)) continue;
    other.copy(after, at);
    if (how === "zero") return { after, description: `${piece.length} bytes zeroed at byte ${at}` };
    piece.copy(after, otherAt);
    return { after, description: `${size} bytes swapped between bytes ${at} and ${otherAt}` };
  }
  return null;
}
