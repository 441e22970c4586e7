// Reads the values of RESP 2 and 3, in which Redis and Valkey get their commands and give their replies.
import { lineAt, LostPlace } from "./protocol.js";

export interface Value {
  /** The sign with which the value begins, such as `*` for a list. */
  readonly type: string;
  readonly text: string;
  readonly items: readonly Value[];
  readonly isEmpty: boolean;
  readonly end: number;
}

/** Reads the values of one side. It keeps its place in an incomplete one, because a long list arrives in many pieces. */
export class ValueReader {
  #position = 0;
  /** The lists whose items are being read, with the outermost first. */
  readonly #lists: { readonly type: string; readonly size: number; readonly items: Value[] }[] = [];

  /** The value with which the bytes begin, or null if it is not complete. */
  read(bytes: Buffer): Value | null {
    for (;;) {
      const value = this.#closeList() ?? this.#next(bytes);
      if (value === null) return null;
      if (value === "list") continue;

      const list = this.#lists.at(-1);
      list?.items.push(value);
      this.#position = list === undefined ? 0 : value.end;
      if (list === undefined) return value;
    }
  }

  #closeList(): Value | null {
    const list = this.#lists.at(-1);
    if (list === undefined || list.items.length < list.size) return null;

    this.#lists.pop();
    return { ...list, text: "", isEmpty: list.items.every(({ isEmpty }) => isEmpty), end: this.#position };
  }

  /** Reads a plain value, or only the head of a list. */
  #next(bytes: Buffer): Value | "list" | null {
    const line = lineAt(bytes, this.#position);
    if (line === null) return null;

    const type = line.text.charAt(0);
    const text = line.text.slice(1);
    if ("+-:_,#(".includes(type))
      return { type, text, items: [], isEmpty: type === "_" || text === "0", end: line.end };

    const size = Number(text);
    if (!Number.isInteger(size)) throw new Error("this is no value of RESP");
    if ("$=!".includes(type) && size >= 0) {
      const end = line.end + size + 2;
      if (end > bytes.length) return null;
      return { type, text: bytes.toString("latin1", line.end, end - 2), items: [], isEmpty: false, end };
    }

    if (!"$*%~>|".includes(type)) throw new LostPlace("this is no type of RESP");
    if (type === "|" && this.#lists.length > 0) throw new LostPlace("an item of a list has attributes");

    // A negative size stands for null, which is as good as an empty list here.
    this.#lists.push({ type, size: "%|".includes(type) ? 2 * size : size, items: [] });
    this.#position = line.end;
    return "list";
  }
}
