// Finds the submitted ids in the bytes of a request, whatever its protocol.
//
// An id may travel as decimal digits, as a binary integer, or inside Base64. Only ids that the run has submitted count,
// so other numbers hardly ever pass for one. An application also gives its jobs names of its own. A UUID that
// appears beside a single id therefore stands for that id, until it appears beside another:
//
//   LPUSH jobs {"order": 1100000042, "tag": "5f0c…"}     names 1100000042
//   HDEL unacked 5f0c…                                   names it too
//
// Other keys, such as the number of a row, take some jobs to learn (keys.ts).
import { effectIds, itemAt } from "../../../history/index.js";
import { GivenKeys } from "./keys.js";
import { possibleKeysIn } from "./possible-keys.js";

/** Only the start of a large frame is searched. */
const maxSearchedBytes = 32_768;
const maxUuids = 200_000;
const idBytes = 4;

const uuidPattern = /[\da-f]{8}-[\da-f]{4}-[\da-f]{4}-[\da-f]{4}-[\da-f]{12}/g;
const base64Pattern = /[\w+/-]{14,}/g;
const printable = /^[ -~]+$/;

/** What one frame says, before the rest of its message is known. */
export interface FrameContent {
  /** The submitted ids that the frame names, by themselves or by a UUID. */
  readonly ids: readonly number[];
  /** The frame's values as text, followed by what their Base64 hides. */
  readonly values: readonly string[];
}

export class SubmittedIds {
  readonly #ids = new Set<number>();
  /** The id for which each UUID stands, or null if it stands for none, as the name of a worker does. */
  readonly #idsByUuid = new Map<string, number | null>();
  readonly #keys = new GivenKeys();
  /** How often an id was found in each byte order, not counting those that overlapped another. */
  readonly #countsByOrder: Record<ByteOrder, number> = { big: 0, little: 0 };

  add(id: number): void {
    this.#ids.add(id);
  }

  /** Reads a frame. `values` are those that its decoder has found. Without any, all its bytes count as one value. */
  read(frame: Buffer, values?: readonly string[]): FrameContent {
    const bytes = frame.subarray(0, maxSearchedBytes);
    const text = bytes.toString("latin1");
    const decoded = (text.match(base64Pattern) ?? []).map((word) => Buffer.from(word, "base64").toString("latin1"));
    const decimals = ([text, ...decoded].join(" ").match(/(?<!\d)\d{10}(?!\d)/g) ?? []).map(Number);
    const named = [...new Set([...decimals.filter((id) => this.#ids.has(id)), ...this.#binaryIdsIn(bytes)])];

    const uuids = text.match(uuidPattern) ?? [];
    for (const uuid of uuids) this.#learn(uuid, named);

    const ids = named.length > 0 ? named : uuids.flatMap((uuid) => this.#idsByUuid.get(uuid) ?? []);
    return { ids, values: [...(values ?? [text]), ...decoded.filter((word) => printable.test(word))] };
  }

  /**
   * The ids that the keys in a complete message stand for. If the message, or the request that it answers, has `named` ids
   * already, its keys are learned instead. `subject` is the same for all messages whose values have the same meaning.
   */
  followKeys(subject: string, frames: readonly FrameContent[], named: readonly number[]): readonly number[] {
    if (this.#ids.size === 0) return [];

    return frames.flatMap(({ ids, values }) => {
      const keys = possibleKeysIn(values);
      const found = named.length === 0 ? this.#keys.idsOf(subject, keys) : [];

      // Each row of an answer is a frame, and may be about another id.
      const idsOfFrame = ids.length > 0 ? ids : [...found, ...named];
      const [id] = idsOfFrame;
      if (id !== undefined && idsOfFrame.length === 1) this.#keys.learn(subject, keys, id);
      return found;
    });
  }

  /**
   * Learns the keys that an insert of several rows has returned. Its answer lists the rows in the order of their `ids` in the
   * request. If their numbers differ, as when an id has two rows, nothing tells which row belongs to which id.
   */
  learnKeysOfBatch(subject: string, frames: readonly FrameContent[], ids: readonly number[]): void {
    const rows = frames.map(({ values }) => possibleKeysIn(values)).filter((keys) => keys.length > 0);
    if (rows.length !== ids.length) return;

    for (const [index, keys] of rows.entries()) this.#keys.learn(subject, keys, itemAt(ids, index));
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

  #learn(uuid: string, named: readonly number[]): void {
    const [id] = named;
    if (id === undefined || this.#idsByUuid.size >= maxUuids) return;

    const known = this.#idsByUuid.get(uuid);
    if (known === undefined && named.length === 1) this.#idsByUuid.set(uuid, id);
    if (typeof known === "number" && !named.includes(known)) this.#idsByUuid.set(uuid, null);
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
