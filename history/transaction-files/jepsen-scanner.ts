// Reads the usual events of Jepsen's EDN and JSON straight from their bytes. It reports no errors:
// it gives up on anything unusual, and the general parser then reads that event.
import { integerOf } from "../edn/values.js";
import { entryTypes } from "../jepsen/entry.js";
import { noProcess } from "../jepsen/pairing.js";
import type { JsonValue } from "../operation.js";
import { nullAtom, type Atom, type Atoms } from "../transactions/interning.js";
import { isVersion } from "../transactions/micro-operation.js";
import * as ascii from "./ascii.js";
import { actions, type JepsenEvent, type Steps } from "./jepsen-event.js";
import { OtherFields } from "./other-fields.js";

const bytesLike = (pattern: RegExp): Uint8Array =>
  Uint8Array.from({ length: 256 }, (_, byte) => (pattern.test(String.fromCharCode(byte)) ? 1 : 0));
const endsToken = bytesLike(/[ ,\t\r\n[\]{}]/);
const inName = bytesLike(/[\w.?!*+<>=-]/);

/** A trie of the names that matter. State 0 stands for all other names, and 1 is the root. */
const trie = new Uint8Array(64 * 256);
let states = 2;
function stateOf(name: string): number {
  return Buffer.from(name).reduce((state, byte) => (trie[256 * state + byte] ||= states++), 1);
}
const fields = { type: 1, process: 2, value: 4, time: 8, index: 16, f: 32, key: 64, node: 128 } as const;
const byState = (names: readonly (readonly [string, number])[]): Int16Array => {
  const table = new Int16Array(64).fill(-1);
  for (const [name, code] of names) table[stateOf(name)] = code;
  return table;
};
const fieldIn = byState(Object.entries(fields));
const typeIn = byState(entryTypes.map((name, code) => [name, code]));
const actionIn = byState((["r", "w", "append"] as const).map((name) => [name, actions[name]]));

const deepestSkipped = 8;

/** Each method takes the offset of a form, and returns the offset after it, or -1 to give up. */
export class JepsenScanner {
  readonly #bytes: Buffer;
  readonly #isJson: boolean;
  readonly #nil: Buffer;
  readonly #atoms: Atoms;
  readonly #others: OtherFields;
  readonly #keywords = new Map<string, Atom>();
  /** The line that `skipBlank` has reached. */
  line = 1;
  /** What the last method found: a state of the trie, or an atom. */
  #found = 0;

  /** A zero must follow the last byte that counts. */
  constructor(bytes: Buffer, syntax: "edn" | "json", atoms: Atoms) {
    this.#bytes = bytes;
    this.#isJson = syntax === "json";
    this.#nil = Buffer.from(this.#isJson ? "null" : "nil");
    this.#atoms = atoms;
    this.#others = new OtherFields(bytes, syntax);
  }

  skipBlank(from: number): number {
    const bytes = this.#bytes;
    for (let at = from; ; at++) {
      const byte = bytes[at] ?? 0;
      if (byte === ascii.space || byte === ascii.comma) continue;
      if (byte > ascii.space ? byte !== ascii.colon || !this.#isJson : endsToken[byte] === 0) return at;
      if (byte === ascii.newline) this.line++;
    }
  }

  event(from: number, event: JepsenEvent): number {
    const bytes = this.#bytes;
    let at = bytes[from] === ascii.hash ? this.#tag(from) : from;
    if (bytes[at] !== ascii.openMap) return -1;
    event.process = noProcess;
    event.index = -1;
    event.hasTime = false;
    const others = this.#others;
    others.clear();
    let seen = 0;
    for (at = this.skipBlank(at + 1); bytes[at] !== ascii.closeMap; at = this.skipBlank(at)) {
      const nameFrom = at;
      const nameTo = this.#name(at);
      if (nameTo < 0) return -1;
      const field = Math.max(0, fieldIn[this.#found] ?? 0);
      const valueFrom = this.skipBlank(nameTo);
      if ((seen & field) !== 0 || (at = this.#field(field, valueFrom, event)) < 0) return -1;
      if (field === 0) others.add(nameFrom, nameTo, valueFrom, at);
      // A list may hold steps.
      else if (field === fields.node && bytes[valueFrom] === ascii.openVector) return -1;
      seen |= field;
    }
    if (!others.isEmpty && ((seen & fields.process) === 0 || !others.areHarmless(event))) return -1;
    return (seen & fields.type) === 0 || (seen & fields.value) === 0 ? -1 : at + 1;
  }

  #field(field: number, at: number, event: JepsenEvent): number {
    if (field === fields.value) return this.#steps(at, event.steps);
    if (field === fields.time) return this.#time(at, event);
    if (field === fields.process || field === fields.index) {
      const end = this.#atom(at);
      if (field === fields.index) event.index = this.#found;
      else event.process = this.#found;
      return this.#found < 0 ? -1 : end;
    }
    if (field !== fields.type && field !== fields.f) return field === fields.key ? -1 : this.#skip(at, 0);
    const end = this.#name(at);
    if (field === fields.f) return end;
    const code = typeIn[this.#found] ?? -1;
    if (code < 0) return -1;
    event.type = entryTypes[code] ?? "info";
    return end;
  }

  /** Skips a record's name, such as `#jepsen.history.Op`. */
  #tag(from: number): number {
    const first = this.#bytes[from + 1] ?? 0;
    if (this.#isJson || first < 0x61 || first > 0x7a) return from;
    let at = from + 1;
    while (inName[this.#bytes[at] ?? 0] === 1) at++;
    return this.skipBlank(at);
  }

  /** A keyword, or a string with the same letters. */
  #name(from: number): number {
    const bytes = this.#bytes;
    const first = bytes[from];
    if (first !== ascii.colon && first !== ascii.quote) return -1;
    let at = from + 1;
    let state = 1;
    let byte = bytes[at] ?? 0;
    for (; inName[byte] === 1; byte = bytes[++at] ?? 0) state = trie[256 * state + byte] ?? 0;
    this.#found = state;
    if (first === ascii.quote) return byte === ascii.quote ? at + 1 : -1;
    return state !== 1 && endsToken[byte] === 1 ? at : -1;
  }

  #steps(from: number, steps: Steps): number {
    const bytes = this.#bytes;
    const { cells } = steps;
    if (bytes[from] !== ascii.openVector) return -1;
    let at = this.skipBlank(from + 1);
    let size = 0;
    steps.areRecorded = true;
    for (steps.count = 0; bytes[at] === ascii.openVector; steps.count++) {
      if ((at = this.#name(this.skipBlank(at + 1))) < 0) return -1;
      const action = actionIn[this.#found] ?? -1;
      if (action < 0 || (at = this.#atom(this.skipBlank(at))) < 0) return -1;
      at = this.skipBlank(at);
      const isList = action === actions.r && bytes[at] === ascii.openVector;
      const start = size;
      cells[size++] = isList ? actions.readList : action;
      cells[size++] = this.#found;
      cells[size++] = nullAtom;
      cells[size++] = 0;
      if ((at = this.#values(isList ? at + 1 : at, cells, start)) < 0) return -1;
      size = cells[start + 3] ?? 0;
      if (isList) at = this.skipBlank(at + 1);
      else if (size === start + 4 && action === actions.r) cells[size++] = nullAtom;
      else if (
        size === start + 6 &&
        action !== actions.append &&
        isVersion(this.#atoms.valueAt(cells[size - 1] ?? nullAtom))
      )
        cells[start + 2] = cells[--size] ?? 0;
      if (bytes[at] !== ascii.closeVector || (!isList && size !== start + 5)) return -1;
      cells[start + 3] = size;
      at = this.skipBlank(at + 1);
    }
    return bytes[at] === ascii.closeVector ? at + 1 : -1;
  }

  /** Adds atoms to the step at `start`, up to a closing bracket. Most bytes of a file pass here. */
  #values(from: number, cells: Atom[], start: number): number {
    const bytes = this.#bytes;
    let size = start + 4;
    let at = from;
    for (let byte = bytes[at] ?? 0; byte !== ascii.closeVector; byte = bytes[at] ?? 0) {
      const first = at;
      let value = 0;
      if (byte !== ascii.zero)
        for (; byte >= ascii.zero && byte <= ascii.nine; byte = bytes[++at] ?? 0)
          value = (Math.imul(10, value) + byte - ascii.zero) | 0;
      if (
        at > first &&
        at <= first + 9 &&
        (byte === ascii.space || byte === ascii.comma || byte === ascii.closeVector)
      ) {
        cells[size++] = value;
        if (byte !== ascii.closeVector) at++;
      } else if ((at = this.skipBlank(first)) === first) {
        if ((at = this.#atom(first)) < 0) return -1;
        cells[size++] = this.#found;
      }
    }
    cells[start + 3] = size;
    return at;
  }

  #atom(from: number): number {
    const bytes = this.#bytes;
    let at = from;
    let value = 0;
    let byte = bytes[at] ?? 0;
    for (; byte >= ascii.zero && byte <= ascii.nine; byte = bytes[++at] ?? 0)
      value = (10 * value + byte - ascii.zero) | 0;
    if (at === from) return this.#word(from);
    if (endsToken[byte] === 0 || (at > from + 1 && bytes[from] === ascii.zero) || at > from + 20) return -1;
    this.#found = at > from + 9 ? this.#atoms.of(this.#longInteger(from, at)) : value;
    return at;
  }

  #longInteger(from: number, to: number): JsonValue {
    return to > from + 15 ? integerOf(this.#bytes.toString("latin1", from, to)) : this.#digits(from, to);
  }

  /** Nil, a string or a keyword. */
  #word(from: number): number {
    const bytes = this.#bytes;
    if (bytes[from] === ascii.quote || bytes[from] === ascii.colon) return this.#text(from);
    const nil = this.#nil;
    for (let at = 0; at < nil.length; at++) if (bytes[from + at] !== nil[at]) return -1;
    this.#found = nullAtom;
    return endsToken[bytes[from + nil.length] ?? 0] === 1 ? from + nil.length : -1;
  }

  #text(from: number): number {
    const end = this.#skip(from, 0);
    if (end < 0) return -1;
    if (this.#bytes[from] === ascii.quote)
      this.#found = this.#atoms.of(this.#bytes.toString("latin1", from + 1, end - 1));
    else {
      const edn = this.#bytes.toString("latin1", from, end);
      if (!this.#keywords.has(edn)) this.#keywords.set(edn, this.#atoms.of({ edn }));
      this.#found = this.#keywords.get(edn) ?? nullAtom;
    }
    return end;
  }

  #time(start: number, event: JepsenEvent): number {
    const bytes = this.#bytes;
    const sign = bytes[start] === ascii.minus ? -1 : 1;
    const from = sign < 0 ? start + 1 : start;
    let end = from;
    for (let byte = bytes[end] ?? 0; byte >= ascii.zero && byte <= ascii.nine; byte = bytes[end] ?? 0) end++;
    if (end === from || end > from + 20 || (end > from + 1 && bytes[from] === ascii.zero)) return -1;
    const point = Math.max(from, end - 9);
    event.seconds = sign * this.#digits(from, point);
    event.nanoseconds = sign * this.#digits(point, end);
    event.hasTime = event.nanoseconds !== -1 || event.seconds !== 0;
    return endsToken[bytes[end] ?? 0] === 1 ? end : -1;
  }

  #digits(from: number, to: number): number {
    let value = 0;
    for (let at = from; at < to; at++) value = 10 * value + (this.#bytes[at] ?? 0) - ascii.zero;
    return value;
  }

  /** A value that does not matter, such as an error. */
  #skip(from: number, depth: number): number {
    const bytes = this.#bytes;
    const first = bytes[from];
    let at = from + 1;
    if (first === ascii.quote) {
      for (let byte = bytes[at] ?? 0; byte !== ascii.quote; byte = bytes[++at] ?? 0)
        if (byte < ascii.space || byte > ascii.tilde || byte === ascii.backslash) return -1;
      return at + 1;
    }
    if (first !== ascii.openVector) return first === ascii.colon ? this.#name(from) : this.#atom(from);
    for (at = this.skipBlank(at); bytes[at] !== ascii.closeVector; at = this.skipBlank(at))
      if (depth === deepestSkipped || (at = this.#skip(at, depth + 1)) < 0) return -1;
    return at + 1;
  }
}
