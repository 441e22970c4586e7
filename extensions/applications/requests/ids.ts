// Finds the submitted ids in the bytes of a request, whatever its protocol.
//
// An id may travel as decimal digits, as a binary integer, or in an encoding (unpack.ts). Only ids that the run has submitted count,
// so other numbers hardly ever pass for one. keys.ts follows them on, into the requests that name only a row or a job.
import { effectIds } from "../../../history/index.js";
import { unpacked } from "./unpack.js";

/** Only the start of a large frame is searched. */
const maxSearchedBytes = 32_768;
const idBytes = 4;

/** What one frame says, before the rest of its message is known. */
export interface FrameContent {
  /** The submitted ids that the frame names. */
  readonly ids: readonly number[];
  /** The frame's values as text, without their encodings. */
  readonly values: readonly string[];
}

export class SubmittedIds {
  readonly #ids = new Set<number>();
  /** How often an id was found in each byte order, not counting those that overlapped another. */
  readonly #countsByOrder: Record<ByteOrder, number> = { big: 0, little: 0 };

  add(id: number): void {
    this.#ids.add(id);
  }

  /** Reads a frame. `packedValues` are those that its decoder has found. Without any, all its bytes count as one value. */
  read(frame: Buffer, packedValues?: readonly string[]): FrameContent {
    const bytes = frame.subarray(0, maxSearchedBytes);
    const text = bytes.toString("latin1");
    const values = (packedValues ?? [text]).map((value) => unpacked(value.slice(0, maxSearchedBytes)));

    const decimals = ([...values, text].join(" ").match(/(?<!\d)\d{10}(?!\d)/g) ?? []).map(Number);
    return { ids: [...new Set([...decimals.filter((id) => this.#ids.has(id)), ...this.#binaryIdsIn(bytes)])], values };
  }

  /**
   * Three bytes of an id and the byte beside them may be another id if they are read backwards. In `04 49 13 49 02`, which is the
   * length and the value of a parameter, the first four bytes give the id 0x49134904. This would happen to 256 ids in a row. So of two
   * ids that overlap, only the one in the run's usual byte order counts.
   */
  #binaryIdsIn(bytes: Buffer): readonly number[] {
    const found = binaryCandidatesIn(bytes).filter(({ id }) => this.#ids.has(id));
    const hasRival = ({ start, order }: BinaryCandidate, index: number): boolean =>
      [found[index - 1], found[index + 1]].some(
        (other) => other !== undefined && other.order !== order && Math.abs(other.start - start) < idBytes,
      );

    const counts = this.#countsByOrder;
    for (const { order } of found.filter((candidate, index) => !hasRival(candidate, index))) counts[order] += 1;

    const usualOrder = counts.little > counts.big ? "little" : "big";
    return found
      .filter((candidate, index) => candidate.order === usualOrder || !hasRival(candidate, index))
      .map(({ id }) => id);
  }
}

const isText = (byte: number | undefined): boolean => byte !== undefined && byte >= 0x20 && byte < 0x7f;

type ByteOrder = "big" | "little";

interface BinaryCandidate {
  readonly id: number;
  /** The position of its first byte in the frame. */
  readonly start: number;
  readonly order: ByteOrder;
}

const isInRangeOfIds = (number: number): boolean => number >= effectIds.min && number <= effectIds.max;

/** The integers, in both byte orders, that could be ids, sorted by their positions. Four letters within a text are not taken. */
function binaryCandidatesIn(bytes: Buffer): readonly BinaryCandidate[] {
  const candidates: BinaryCandidate[] = [];
  for (let start = 0; start + idBytes <= bytes.length; start += 1) {
    if (isText(bytes[start - 1]) && isText(bytes[start + idBytes])) continue;

    const big = bytes.readUInt32BE(start);
    const little = bytes.readUInt32LE(start);
    if (isInRangeOfIds(big)) candidates.push({ id: big, start, order: "big" });
    if (isInRangeOfIds(little)) candidates.push({ id: little, start, order: "little" });
  }
  return candidates;
}
