// Tells the scanner which fields it may pass over. The general parser judges all others.
import { parseEdn } from "../edn/parse.js";
import { entryTypes, type Entry } from "../jepsen/entry.js";
import { isOtherTime } from "../jepsen/maps.js";
import { contradicts } from "../jepsen/transaction-fields.js";
import { roleOf, type Role } from "../meaning/fields.js";
import { isUnknownField } from "../meaning/unjudged.js";
import * as ascii from "./ascii.js";
import type { JepsenEvent } from "./jepsen-event.js";

/** A file may have any number of different fields. */
const maxRemembered = 1000;
const maxNames = 16;
const holdsSteps = /^\[[\s,]*\[[\s,]*[":]+(?:r|w|append)[\s",]/;

const isDigit = (byte = 0): boolean => byte >= ascii.zero && byte <= ascii.nine;

interface Name {
  readonly name: string;
  readonly role: Role | null;
  readonly isTime: boolean;
  /** The general parser must see it once, to name it as not judged. */
  isUnnamed: boolean;
  /** The field's last value, and the types of events in which that matters. */
  value: string;
  mattersIn: readonly Entry["type"][];
}

export class OtherFields {
  readonly #names: Name[] = [];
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
      const valueFrom = ranges[at + 2] ?? 0;
      const valueTo = ranges[at + 3] ?? 0;
      const known = this.#nameAt(ranges[at] ?? 0, ranges[at + 1] ?? 0);
      const { name, role, isTime } = known;
      if (known.isUnnamed) return (known.isUnnamed = false);
      if (isTime && !hasTime) return false;
      if (bytes[valueFrom] !== ascii.openVector) {
        if (role === "harmless" || (role === "error" && type !== "ok")) continue;
        if (role === null && isDigit(bytes[valueFrom])) continue;
      }
      if (!this.#has(known.value, valueFrom, valueTo)) {
        known.value = bytes.toString("latin1", valueFrom, valueTo);
        known.mattersIn = this.#typesOf(name, known.value);
      }
      if (known.mattersIn.includes(type)) return false;
    }
    return true;
  }

  /** Compares bytes, because a string for each field slows a large file by a third. */
  #has(text: string, from: number, to: number): boolean {
    if (text.length !== to - from) return false;
    for (let at = from; at < to; at++) if (this.bytes[at] !== text.charCodeAt(at - from)) return false;
    return true;
  }

  #nameAt(start: number, end: number): Name {
    const from = start + 1;
    const to = this.bytes[start] === ascii.quote ? end - 1 : end;
    for (const known of this.#names) if (this.#has(known.name, from, to)) return known;
    const name = this.bytes.toString("latin1", from, to);
    const known = {
      name,
      role: roleOf(name),
      isTime: isOtherTime(name),
      isUnnamed: isUnknownField(name) || name === "minos/verdict",
      value: "",
      mattersIn: [],
    };
    if (this.#names.length < maxNames) this.#names.push(known);
    return known;
  }

  #typesOf(name: string, value: string): readonly Entry["type"][] {
    if (holdsSteps.test(value)) return entryTypes;
    // Only a word or a number tells an outcome.
    if (roleOf(name) === null && value.startsWith("[")) return [];
    const text = `${name} ${value}`;
    let types = this.#matters.get(text);
    if (types === undefined) {
      const [form] = parseEdn(value, this.syntax).forms;
      types = entryTypes.filter((type) => form === undefined || contradicts(type, name, form));
      if (this.#matters.size < maxRemembered) this.#matters.set(text, types);
    }
    return types;
  }
}
