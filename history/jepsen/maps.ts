// Reads maps like {:type :invoke, :process 0, :f :read}. JSON has strings instead of keywords.
import { endOf, kindOf, untagged, type Edn } from "../edn/cells.js";
import * as kinds from "../edn/kinds.js";
import type { FormReader } from "../edn/forms.js";
import { printEdn } from "../edn/values.js";
import { MalformedHistory, ownHistoryHint } from "../malformed.js";
import { plainName, type FieldMeaning } from "../meaning/fields.js";
import { functionNamed, isEntryType, nameIn, noUnit, Scanned, shapeOf, short, untag, type Shape } from "./entry.js";
import { isTransaction } from "./keyed.js";
import { noProcess } from "./pairing.js";

/** The maps that begin with the same names, and have the same type, function and kind of process so far. */
interface Branch {
  shape: Shape | null;
  /** The name of the last key, if its value belongs to the shape too. */
  readonly name: string | null;
  /** By the number of the next leaf, from 1. An integer has the place 0. */
  readonly next: (Branch | undefined)[];
}

const newBranch = (name: string | null = null): Branch => ({ shape: null, name, next: [] });

/** The current event of a file. Each shape is examined only once. */
export class ScannedMap extends Scanned {
  /** -1: none. */
  index = -1;
  readonly #root = newBranch();

  /** `meanings` rename fields. Elle's examples of transactions omit :process and :f. */
  constructor(
    private readonly forms: FormReader,
    private readonly meanings: ReadonlyMap<string, FieldMeaning>,
    private readonly ofTransactions = false,
  ) {
    super();
  }

  /** Takes the current form. Throws MalformedHistory. */
  read(): void {
    const { cells } = this.forms.scanner;
    const { starts } = this;
    const head = untagged(cells, 0);
    if (kindOf(cells[head]) !== kinds.map)
      throw this.#bad(
        `expected a map like {:type :invoke, :process 0, :f :read, …}, found ${short(this.forms.form())}`,
      );
    let branch: Branch | null = this.#root;
    let count = 0;
    for (let key = head + 1, end = endOf(cells, head), at = 0; key < end; key = endOf(cells, at)) {
      starts[count++] = at = endOf(cells, key);
      const name = cells[key] ?? 0;
      if (branch === null || kindOf(name) !== kinds.leaf) branch = null;
      else branch = branch.next[1 + (~name >> 3)] ??= newBranch(this.#shapingName(key));
      if (branch === null || branch.name === null) continue;
      const cell = cells[at] ?? 0;
      const isInteger = cell >= 0 || (kindOf(cell) === kinds.long && Math.abs(cells[at + 1] ?? 0) < 1e6);
      if (isInteger && branch.name === "process") branch = branch.next[0] ??= newBranch();
      else branch = kindOf(cell) === kinds.leaf ? (branch.next[1 + (~cell >> 3)] ??= newBranch()) : null;
    }
    const shape = (this.shape = branch?.shape ?? this.#examine(head, count, branch));
    this.process = shape.isClient ? (this.#number(shape.process) ?? noProcess) : 0;
    this.index = this.#number(shape.index) ?? -1;
    this.#readTime(cells, shape);
  }

  readonly formOf = (slot: number): Edn => {
    const { leaves, cells } = this.forms.scanner;
    return leaves.formAt(cells, this.starts[slot] ?? 0);
  };

  #shapingName(key: number): string | null {
    const { leaves, cells } = this.forms.scanner;
    return /(?<=^|\/)(?:type|f|process)$/.exec(nameIn(leaves.formAt(cells, key)) ?? "")?.[0] ?? null;
  }

  #number(slot: number): number | null {
    if (slot < 0) return null;
    const cell = this.forms.scanner.cells[this.starts[slot] ?? 0] ?? 0;
    if (cell >= 0) return cell;
    const form = this.formOf(slot);
    return form.kind === "number" ? form.value : null;
  }

  #readTime(cells: Int32Array, { time: slot, otherTimes }: Shape): void {
    const at = slot < 0 ? 0 : (this.starts[slot] ?? 0);
    const cell = cells[at] ?? 0;
    if (cell >= 0 || kindOf(cell) === kinds.long) {
      this.nanoseconds = cell >= 0 ? cell : (cells[at + 2] ?? 0);
      const seconds = cell >= 0 ? 0 : (cells[at + 1] ?? 0);
      this.seconds = seconds === 0 && this.nanoseconds === -1 ? NaN : seconds;
      return;
    }
    let time = slot < 0 ? null : timeIn(this.formOf(slot));
    // Times under other names have any unit, but they too may contradict the lines.
    if (slot < 0) for (const other of otherTimes) time ??= timeIn(this.formOf(other));
    const whole = slot >= 0 && typeof time === "bigint" ? time : null;
    this.seconds = Number(whole === null ? (time ?? NaN) : whole / 1_000_000_000n);
    this.nanoseconds = whole !== null ? Number(whole % 1_000_000_000n) : time === null ? 0 : noUnit;
  }

  #examine(head: number, count: number, branch: Branch | null): Shape {
    const { leaves, cells } = this.forms.scanner;
    const keys = this.starts.slice(0, count).map((_, slot) => {
      return leaves.formAt(cells, slot === 0 ? head + 1 : endOf(cells, this.starts[slot - 1] ?? 0));
    });
    const slots = renamed(slotsOf(keys), this.meanings);
    const field = (name: string): Edn | null => (slots.has(name) ? this.formOf(slots.get(name) ?? 0) : null);
    const bad = (problem: string, name: string) => this.#bad(problem, slots.get(name));
    const typeForm = field("type");
    const who = field("process");
    const f = field("f");
    const type = nameIn(typeForm);
    if (!isEntryType(type)) {
      const found = `${short(typeForm)}${typeForm === null ? ownHistoryHint : ""}`;
      throw bad(`:type must be one of :invoke, :ok, :fail, :info, found ${found}`, "type");
    }
    if (who === null && !this.ofTransactions)
      throw this.#bad(":process is missing: give each event the number of its client");
    // Other named processes only write notes, like the nemesis.
    const isClient = nameIn(who) !== "nemesis" && (type !== "info" || nameIn(who) === null);
    if (isClient && who !== null && (who.kind !== "number" || !Number.isSafeInteger(who.value)))
      throw bad(`:process must be an integer or :nemesis, found ${short(who)}`, "process");
    // Elle's short form omits :f, because every operation is a transaction.
    const name = f === null && (this.ofTransactions || isTransaction(field("value"))) ? "txn" : nameIn(f);
    if (isClient && name === null) throw bad(`:f must be a keyword, found ${short(f)}`, "f");
    if (!isClient && type === "ok" && ["get", "put", "cas"].includes(functionNamed(name ?? "")))
      throw bad(`the :process of a ${name} must be an integer, found ${short(who)}`, "process");
    const called = functionNamed(name ?? (f === null ? "" : printEdn(f)));
    if (called !== "get" || !/final/i.test(short(f))) slots.delete("f");
    const shape = shapeOf(type, called, isClient, slots);
    if (branch !== null && (f !== null || this.ofTransactions)) branch.shape = shape;
    return shape;
  }

  #bad(problem: string, slot?: number): MalformedHistory {
    const { forms } = this;
    const at = slot === undefined ? null : forms.scanner.offsets[this.starts[slot] ?? 0];
    return new MalformedHistory(problem, at === null ? forms.place : forms.placeAt(at ?? 0));
  }
}

/** Numbers the fields by name, and removes a namespace that all of them share. */
function slotsOf(keys: readonly Edn[]): Map<string, number> {
  const slots = new Map<string, number>();
  for (const [slot, name] of keys.map(nameIn).entries()) if (name !== null) slots.set(name, slot);
  const [first = ""] = slots.keys();
  const prefix = first.slice(0, first.indexOf("/") + 1);
  if (prefix === "" || [...slots.keys()].some((name) => !name.startsWith(prefix))) return slots;
  return new Map([...slots].map(([name, slot]) => [name.slice(prefix.length), slot]));
}

function renamed(slots: Map<string, number>, meanings: ReadonlyMap<string, FieldMeaning>): Map<string, number> {
  const kept = new Map([...slots].filter(([name]) => !meanings.has(plainName(name))));
  for (const [name, slot] of slots) {
    const meaning = meanings.get(plainName(name));
    if (meaning !== undefined && meaning !== "ignored") kept.set(meaning, slot);
  }
  return kept;
}

/**
 * A bigint counts nanoseconds, and a number has no known unit. Jepsen writes -1 for no time. Other
 * negative times are real: System.nanoTime has any origin.
 */
function timeIn(form: Edn): bigint | number | null {
  if (form.kind === "number" && /^-?\d+N?$/.test(printEdn(form)))
    return form.value === -1 ? null : BigInt(printEdn(form).replace("N", ""));
  const plain = untag(form);
  const text = plain.kind === "number" ? printEdn(plain) : plain.kind === "string" ? plain.value : "";
  if (/^-?\d+$/.test(text)) return BigInt(text);
  // A date may have more digits than `Date` keeps.
  const [date, micros = ""] = /^\d{4}-\d\d-\d\d[T ][\d:]+(?:\.\d{3}(\d+))?/.exec(text) ?? [];
  const [over = NaN, under = 1] = text.split("/").map((part) => (part === "" ? NaN : Number(part.replace(/M$/, ""))));
  const time = date === undefined ? over / under : Date.parse(text) + Number(`0.${micros}`);
  return Number.isFinite(time) && time !== -1 ? time : null;
}
