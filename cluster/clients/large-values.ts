// Lets a workload write large values while its history stays small.
//
// The workload and the history have only a short *label*, which names the value and its size. The system gets a text of
// that size, which follows from the label alone. So the `expected` of a cas always equals what a put has stored.
//
//   history   put "17 padded to 4096 bytes"            get → "17 padded to 4096 bytes"
//   system    put "17 padded to 4096 bytes:Qm3xT0…"    get → "17 padded to 4096 bytes:Qm3xT0…"
//
// An answer gets its label back only if every byte is right. Otherwise it becomes a text that no client has written,
// such as "17 padded to 4096 bytes, damaged from byte 512 on", and the checker reports it.
import { createRandom } from "../../common/index.js";
import type { JsonValue } from "../../history/index.js";
import type { Driver } from "../driver.js";

/** A smaller text would hardly be longer than its label. */
export const minLargeValueBytes = 64;
/** The largest value that a run writes, whatever the system takes. */
export const maxLargeValueBytes = 2 ** 20;

/** Matches the label at the start of a text, and captures the size. */
const labelPattern = /^\w{1,24} padded to (\d{2,7}) bytes/;

/** The label of a text of this many bytes. `name` is a value that the workload writes only once, such as 17. */
export const largeValue = (name: number | string, bytes: number): string => `${name} padded to ${bytes} bytes`;

/** The filling of all texts is cut from these many random letters, so that it compresses as badly as real data. */
const lettersInPool = 2 ** 16;
let letterPool: string | undefined;

function drawLetters(): string {
  const random = createRandom(0, "large values");
  return Buffer.from(Array.from({ length: lettersInPool }, () => random.integer(97, 122))).toString("latin1");
}

/** The text of a label. Each label begins at another place in the pool, so that a mix of two values shows. */
function textOf(label: string, bytes: number): string {
  letterPool ??= drawLetters();
  const start = Buffer.from(label).reduce((hash, byte) => (131 * hash + byte) % (lettersInPool - 1), 0);
  return `${label}:${letterPool.slice(start, start + bytes)}`.padEnd(bytes, letterPool).slice(0, bytes);
}

/** The label with which a text begins, and its size. Null if the text does not begin with one. */
function labelIn(text: string): { readonly label: string; readonly bytes: number } | null {
  const [label, digits] = labelPattern.exec(text) ?? [];
  const bytes = Number(digits);
  return label !== undefined && bytes >= minLargeValueBytes && bytes <= maxLargeValueBytes ? { label, bytes } : null;
}

function expand(text: string): string {
  const found = labelIn(text);
  return found?.label === text ? textOf(text, found.bytes) : text;
}

function shorten(text: string): string {
  const found = labelIn(text);
  if (found === null) return text;
  const written = textOf(found.label, found.bytes);
  if (text === written) return found.label;

  let equalBytes = 0;
  while (text[equalBytes] === written[equalBytes]) equalBytes += 1;
  return `${found.label}, damaged from byte ${equalBytes} on`;
}

/** Replaces each text within a value. Returns the value itself if nothing has changed. */
function replaceTexts(value: JsonValue, replace: (text: string) => string): JsonValue {
  if (typeof value === "string") return replace(value);
  if (typeof value !== "object" || value === null) return value;

  const items: readonly JsonValue[] = Object.values(value);
  const replaced = items.map((item) => replaceTexts(item, replace));
  if (replaced.every((item, index) => item === items[index])) return value;
  if (Array.isArray(value)) return replaced;
  return Object.fromEntries(Object.keys(value).map((name, index) => [name, replaced[index] ?? null]));
}

/** A value that the system has shown, as the history has it: with the label in place of each large text. */
export const withLabels = (value: JsonValue): JsonValue => replaceTexts(value, shorten);

/** Wraps a driver, so that its clients get the texts in place of labels, and its callers the labels. */
export function withLargeValues(driver: Driver): Driver {
  // Most runs write no large value, and their answers need not be searched.
  let hasExpanded = false;

  return {
    ...driver,
    invoke(invocation, events) {
      const input = replaceTexts(invocation.input, expand);
      const isExpanded = input !== invocation.input;
      hasExpanded ||= isExpanded;

      driver.invoke(isExpanded ? { ...invocation, input } : invocation, {
        ...events,
        done: (reply) => events.done(hasExpanded ? { ...reply, output: withLabels(reply.output) } : reply),
      });
    },
  };
}
