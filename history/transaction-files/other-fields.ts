// Tells the scanner which fields it may pass over. The general parser judges all others.
import { parseEdn } from "../edn/parse.js";
import type { Entry } from "../jepsen/entry.js";
import { isOtherTime } from "../jepsen/maps.js";
import { contradicts } from "../jepsen/transaction-fields.js";
import { roleOf } from "../meaning/fields.js";
import * as ascii from "./ascii.js";
import type { JepsenEvent } from "./jepsen-event.js";

/** A file may have any number of different fields. */
const mostRemembered = 1000;
const holdsSteps = /^\[[\s,]*\[[\s,]*[":]+(?:r|w|append)[\s",]/;

const isDigit = (byte = 0): boolean => byte >= ascii.zero && byte <= ascii.nine;

export class OtherFields {
  /** By the text of a field: the types of events in which it matters. */
  readonly #matters = new Map<string, readonly Entry["type"][]>();
  /** For each field of the current event: where its name and its value begin and end. */
  readonly #ranges: number[] = [];
  #size = 0;

  constructor(
    private readonly bytes: Buffer,
    private readonly syntax: "edn" | "json",
  ) {}

  get isEmpty(): boolean {
    return this.#size === 0;
  }

  clear(): void {
    this.#size = 0;
  }

  add(nameFrom: number, nameTo: number, valueFrom: number, valueTo: number): void {
    const ranges = this.#ranges;
    ranges[this.#size++] = nameFrom;
    ranges[this.#size++] = nameTo;
    ranges[this.#size++] = valueFrom;
    ranges[this.#size++] = valueTo;
  }

  /** Whether no field of the current event bears on its meaning. */
  areHarmless({ type, hasTime }: JepsenEvent): boolean {
    const { bytes } = this;
    const ranges = this.#ranges;
    for (let at = 0; at < this.#size; at += 4) {
      const from = ranges[at] ?? 0;
      const name = bytes.toString("latin1", from + 1, (ranges[at + 1] ?? 0) - Number(bytes[from] === ascii.quote));
      const role = roleOf(name);
      const isList = bytes[ranges[at + 2] ?? 0] === ascii.openVector;
      if (!hasTime && isOtherTime(name)) return false;
      if (!isList && (role === "harmless" || (role === "error" && type !== "ok"))) continue;
      // Such values may all differ, so their answers are not worth remembering.
      if (role === null && isDigit(bytes[ranges[at + 2] ?? 0])) continue;
      if (this.#typesOf(name, bytes.toString("latin1", ranges[at + 2], ranges[at + 3])).includes(type)) return false;
    }
    return true;
  }

  #typesOf(name: string, value: string): readonly Entry["type"][] {
    if (holdsSteps.test(value)) return ["invoke", "ok", "fail", "info"];
    const text = `${name} ${value}`;
    let types = this.#matters.get(text);
    if (types === undefined) {
      const [form] = parseEdn(value, this.syntax).forms;
      types = (["ok", "fail"] as const).filter((type) => form === undefined || contradicts(type, name, form));
      if (this.#matters.size < mostRemembered) this.#matters.set(text, types);
    }
    return types;
  }
}
