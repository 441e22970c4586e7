// Finds the submitted ids in the bytes of a request, whatever its protocol.
//
// An id may travel as decimal digits, as a binary integer, or inside Base64. Only ids that the run has submitted count,
// so other numbers hardly ever pass for one. An application also gives its jobs names of its own. A UUID that
// appears beside a single id therefore stands for that id, until it appears beside another:
//
//   LPUSH jobs {"order": 1100000042, "tag": "5f0c…"}     names 1100000042
//   HDEL unacked 5f0c…                                   names it too
import { effectIds } from "../../../history/index.js";

/** Only the start of a large frame is searched. */
const maxSearchedBytes = 32_768;
const maxUuids = 200_000;

const uuidPattern = /[\da-f]{8}-[\da-f]{4}-[\da-f]{4}-[\da-f]{4}-[\da-f]{12}/g;
const base64Pattern = /[\w+/-]{14,}/g;

export class SubmittedIds {
  readonly #ids = new Set<number>();
  /** The id for which each UUID stands, or null if it stands for none, as the name of a worker does. */
  readonly #idsByUuid = new Map<string, number | null>();

  add(id: number): void {
    this.#ids.add(id);
  }

  /** The submitted ids that a frame names. */
  namedIn(frame: Buffer): readonly number[] {
    const bytes = frame.subarray(0, maxSearchedBytes);
    const text = bytes.toString("latin1");
    const decoded = (text.match(base64Pattern) ?? []).map((word) => Buffer.from(word, "base64").toString("latin1"));
    const decimals = ([text, ...decoded].join(" ").match(/(?<!\d)\d{10}(?!\d)/g) ?? []).map(Number);
    const named = [...new Set([...decimals, ...binaryCandidatesIn(bytes)].filter((id) => this.#ids.has(id)))];

    const uuids = text.match(uuidPattern) ?? [];
    for (const uuid of uuids) this.#learn(uuid, named);
    return named.length > 0 ? named : uuids.flatMap((uuid) => this.#idsByUuid.get(uuid) ?? []);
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

/** The integers of four bytes, in both byte orders, that could be ids. Four letters within a text are not taken. */
function binaryCandidatesIn(bytes: Buffer): readonly number[] {
  const candidates: number[] = [];
  for (let start = 0; start + 4 <= bytes.length; start += 1) {
    if (isText(bytes[start - 1]) && isText(bytes[start + 4])) continue;
    candidates.push(bytes.readUInt32BE(start), bytes.readUInt32LE(start));
  }
  return candidates.filter((number) => number >= effectIds.min && number <= effectIds.max);
}
