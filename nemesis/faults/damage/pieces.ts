// Damages a piece of a file without knowledge of its format. Pure.
// The ways follow Ganesan et al., "Redundancy Does Not Imply Fault Tolerance" (FAST 2017), and Jepsen.
import type { Random } from "../../../history/index.js";
import type { DamageWay } from "../damage-file.js";

export interface Piece {
  /** The whole file with the damage. */
  readonly after: Buffer;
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

/** `pieceBytes` is the most that `zero` and `swap` take at one place. Null if the file has too little data. */
export function damagePiece(file: Buffer, how: DamageWay, pieceBytes: number, random: Random): Piece | null {
  const pages = usedPages(file);
  const lastPage = pages.at(-1);
  if (lastPage === undefined) return null;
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
    const [at, bit] = [place(), random.integer(0, 7)];
    after.writeUInt8(file.readUInt8(at) ^ (1 << bit), at);
    return { after, description: `bit ${bit} of byte ${at} flipped` };
  }
  const aligned = (): number => size * Math.floor(place() / size);
  for (let draw = 0; draw < maxDraws; draw += 1) {
    const [at, otherAt] = [aligned(), aligned()];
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
