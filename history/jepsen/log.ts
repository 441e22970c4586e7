// Jepsen's tests of Kafka and Maelstrom's workload write each send and poll as a transaction of one
// step. This turns them into the operations of the model `offset-log`. Longer transactions stay.
import type { Edn } from "../edn/parse.js";
import { printEdn } from "../edn/values.js";
import { itemsIn, pairOf, type Entry } from "./entry.js";

/** These move a consumer, and have no answer to judge. */
const moves: ReadonlySet<string> = new Set(["assign", "subscribe", "crash", "debug-topic-partitions"]);

const nameOf = (key: Edn): string => (key.kind === "string" ? key.value : printEdn(key));
const text = (value: string): Edn => ({ at: 0, kind: "string", value });
const whole = (value: number): Edn => ({ at: 0, kind: "number", value, text: String(value) });

export function asLog(entries: readonly Entry[]): readonly Entry[] {
  // The members of a consumer group hand their keys over at any time.
  const keepsPlace = !entries.some(({ function: name }) => name === "subscribe");
  /** By process and key: the offset at which its next poll begins. */
  const places = new Map<number, Map<string, number>>();
  return entries.flatMap((entry): Entry | readonly Entry[] => {
    const { process, type, function: name } = entry;
    if (process === null) return entry;
    if (moves.has(name)) {
      places.delete(process);
      return [];
    }
    const [only = null, ...others] = itemsIn(entry.value, "vector", "list") ?? [];
    const [kind, first, second = null] = itemsIn(only, "vector") ?? [];
    const step = kind === undefined || others.length > 0 ? null : nameOf(kind).replace(/^:/, "");
    if (step === "send" && first !== undefined) {
      const value = type === "ok" ? (pairOf(second)?.[0] ?? null) : second;
      return { ...entry, function: step, key: text(nameOf(first)), value };
    }
    if (step !== "poll") return entry;
    const own = places.get(process) ?? new Map<string, number>();
    places.set(process, own);
    if (type === "invoke") {
      const asked = [...own].map(([key, offset]) => [text(key), whole(offset)] as const);
      return { ...entry, function: step, value: { at: 0, kind: "map", entries: asked } };
    }
    if (type !== "ok") own.clear();
    if (first?.kind !== "map") return { ...entry, function: step, value: first ?? null };
    for (const [key, pairs] of keepsPlace && type === "ok" ? first.entries : []) {
      const [offset] = pairOf(itemsIn(pairs, "vector", "list")?.at(-1) ?? null) ?? [];
      if (offset?.kind === "number" && offset.value !== null) own.set(nameOf(key), offset.value + 1);
    }
    const polled = first.entries.map(([key, pairs]) => [text(nameOf(key)), pairs] as const);
    return { ...entry, function: step, value: { ...first, entries: polled } };
  });
}
