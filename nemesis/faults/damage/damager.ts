// Chooses a file of a stopped node and damages it, for the fault `damage-file`.
//
// Minos does not know the format of a file, so it damages random places that hold data. A `Damager` lives as long as
// the run. It counts what it has tried, so that all sorts of files get all modes of damage (flipping bits, zeroing,
// truncating, swapping, removing). It also remembers the last damage of each node, so that it can undo that damage.
//
// The modes follow Ganesan et al., "Redundancy Does Not Imply Fault Tolerance" (FAST 2017), and Jepsen.
import {
  ClusterError,
  partOf,
  type Cluster,
  type DamagedFile,
  type DiskFile,
  type NodeName,
} from "../../../cluster/index.js";
import type { Random } from "../../../common/index.js";
import type { DamageMode } from "../damage-file.js";
import { regexSourceOfGlob } from "../points/coverage.js";

export interface Damage {
  /** The pattern that named the file. */
  readonly pattern: string;
  readonly path: string;
  /** What was done to the file, such as "512 bytes zeroed at byte 1024". */
  readonly change: string;
}

/** In a pattern, `*` matches any text. `#` matches a number or a random word, as in the name of a crash point. */
export function matchesFile(pattern: string, path: string): boolean {
  const source = regexSourceOfGlob(pattern).replaceAll("#", String.raw`[\w#]+`);
  return new RegExp(`^${source}$`).test(path);
}

interface DamageOptions {
  readonly how: DamageMode;
  /** The size of the largest piece that `zero` and `swap` change. */
  readonly bytes: number;
  /** How many bits `flip` changes. Default: 1. */
  readonly bits?: number;
}

export class Damager {
  /**
   * How often the files of each pattern were damaged. The pattern itself is the key of the total, and `keyWithMode` in
   * `damage` gives the key of the count for one mode.
   */
  readonly #tries = new Map<string, number>();
  /** The file that was damaged last on each node, with its content before and after. */
  readonly #lastDamage = new Map<NodeName, DamagedFile>();

  constructor(private readonly cluster: Pick<Cluster, "disks">) {}

  /**
   * Damages one file that matches one of the patterns. It prefers the pattern that has had this mode of damage least
   * often, so that a pattern with a single file is tried as often as one with many. Rejects with ClusterError if no
   * matching file has data, or if the damage is not read back.
   */
  async damage(node: NodeName, patterns: readonly string[], options: DamageOptions, random: Random): Promise<Damage> {
    const disks = partOf(this.cluster, "disks");
    const matching = await disks.read(node, (path) => patterns.some((pattern) => matchesFile(pattern, path)));
    // The files are sorted first, so that the seed alone decides their order.
    const files = random.shuffle(matching.toSorted((one, other) => (one.path < other.path ? -1 : 1)));

    const triesOf = (key: string): number => this.#tries.get(key) ?? 0;
    const keyWithMode = (pattern: string): string => `${options.how} ${options.bits}: ${pattern}`;
    const leastTriedFirst = (one: string, other: string): number =>
      triesOf(keyWithMode(one)) - triesOf(keyWithMode(other)) || triesOf(one) - triesOf(other);

    for (const pattern of random.shuffle(patterns).toSorted(leastTriedFirst)) {
      for (const { bytes: before, ...found } of files) {
        const { path } = found;
        const piece = matchesFile(pattern, path) ? damagePiece(before, options, random) : null;
        if (piece === null) continue;

        const file = { ...found, before, after: piece.after };
        await disks.overwrite(node, file);
        if (!showsDamage(await this.#read(node, path), file)) throw new ClusterError(`${path} could not be damaged`);

        for (const key of [pattern, keyWithMode(pattern)]) this.#tries.set(key, triesOf(key) + 1);
        this.#lastDamage.set(node, file);
        return { pattern, path, change: piece.description };
      }
    }

    const wanted = patterns.join(", ") || "a crash point so far";
    throw new ClusterError(
      `Minos found no file of ${node} to damage that matches ${wanted}; the file must hold data and belong to this node alone, so name another file, or let the fault begin later`,
    );
  }

  /**
   * Restores the file that was damaged last on the node. A file that the node has changed since is left alone, so that
   * no write is lost.
   */
  async undo(node: NodeName): Promise<void> {
    const disks = partOf(this.cluster, "disks");
    const last = this.#lastDamage.get(node);
    if (last === undefined) return;

    this.#lastDamage.delete(node);
    const present = await this.#read(node, last.path);
    if (!showsDamage(present, last)) return;
    // The node may have added or removed hard links since the damage, so the names are those that the file has now.
    await disks.overwrite(node, { ...last, before: last.after, after: last.before, otherNames: present?.otherNames });
  }

  async #read(node: NodeName, path: string): Promise<DiskFile | undefined> {
    const [file] = await partOf(this.cluster, "disks").read(node, (candidate) => candidate === path);
    return file;
  }
}

/** Whether a file that was read from the node's disk, or found missing, is exactly as the damage has left it. */
const showsDamage = (file: DiskFile | undefined, { after }: DamagedFile): boolean =>
  after === null ? file === undefined : file?.bytes.equals(after) === true;

interface DamagedContent {
  /** The whole file with the damage, or null if the file is to be removed. */
  readonly after: Buffer | null;
  /** What has changed, such as "512 bytes zeroed at byte 1024". */
  readonly description: string;
}

const pageBytes = 4096;
const emptyPage = Buffer.alloc(pageBytes);
/**
 * The most attempts to draw a piece whose damage changes the file. Zeroing a piece of zeros changes nothing, and
 * neither does swapping two equal pieces.
 */
const maxDraws = 64;

/**
 * The offsets of the 4 KiB pages of a file that are not all zeros. Systems preallocate megabytes of zeros for their
 * logs, and damage there would test nothing.
 */
function usedPages(file: Buffer): readonly number[] {
  const used: number[] = [];
  for (let offset = 0; offset < file.length; offset += pageBytes) {
    const length = Math.min(pageBytes, file.length - offset);
    if (file.compare(emptyPage, 0, length, offset, offset + length) !== 0) used.push(offset);
  }
  return used;
}

/** Damages a copy of a file without knowledge of its format. Returns null if the file has too little data. */
export function damagePiece(file: Buffer, options: DamageOptions, random: Random): DamagedContent | null {
  const { how, bytes: maxPieceBytes, bits = 1 } = options;
  const pages = usedPages(file);
  const lastPage = pages.at(-1);
  if (lastPage === undefined) return null;
  if (how === "remove") return { after: null, description: `removed with its ${file.length} bytes` };

  /** The offset of the last byte that is not zero, in the page that begins at the offset `page`. */
  const lastDataByte = (page: number): number => page + file.subarray(page, page + pageBytes).findLastIndex(Boolean);
  const drawOffset = (): number => {
    const page = random.pick(pages);
    return random.integer(page, lastDataByte(page));
  };

  if (how === "truncate") {
    // A file that has lost all of its content is common after a crash, and has no broken record that gives it away.
    const length = random.chance(0.3) ? 0 : drawOffset();
    return { after: file.subarray(0, length), description: `cut from ${file.length} to ${length} bytes` };
  }
  if (how === "flip") {
    const bitByOffset = new Map(Array.from({ length: bits }, () => [drawOffset(), random.integer(0, 7)]));
    return flipBits(file, bitByOffset);
  }

  // A piece is at most a third of the data, so that even a small file has several pieces to choose from.
  const pieceBytes = Math.min(maxPieceBytes, Math.ceil((lastDataByte(lastPage) + 1) / 3));
  return replacePiece(file, how, pieceBytes, () => pieceBytes * Math.floor(drawOffset() / pieceBytes));
}

function flipBits(file: Buffer, bitByOffset: ReadonlyMap<number, number>): DamagedContent {
  const after = Buffer.from(file);
  for (const [offset, bit] of bitByOffset) after.writeUInt8(file.readUInt8(offset) ^ (1 << bit), offset);

  const [first] = [...bitByOffset].map(([offset, bit]) => `bit ${bit} of byte ${offset}`);
  const more = bitByOffset.size > 1 ? ` and ${bitByOffset.size - 1} more` : "";
  return { after, description: `${first}${more} flipped` };
}

/** Zeroes a piece, or swaps it with another. Returns null if no drawn piece would change the file. */
function replacePiece(
  file: Buffer,
  mode: "zero" | "swap",
  pieceBytes: number,
  drawPieceOffset: () => number,
): DamagedContent | null {
  for (let draw = 0; draw < maxDraws; draw += 1) {
    const offset = drawPieceOffset();
    const otherOffset = drawPieceOffset();
    const piece = file.subarray(offset, offset + pieceBytes);
    const replacement =
      mode === "zero" ? Buffer.alloc(piece.length) : file.subarray(otherOffset, otherOffset + pieceBytes);
    if (piece.length !== replacement.length || piece.equals(replacement)) continue;

    const after = Buffer.from(file);
    replacement.copy(after, offset);
    if (mode === "zero") return { after, description: `${piece.length} bytes zeroed at byte ${offset}` };

    piece.copy(after, otherOffset);
    return { after, description: `${pieceBytes} bytes swapped between bytes ${offset} and ${otherOffset}` };
  }
  return null;
}
