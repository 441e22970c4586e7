// Judges the histories in the tests of Jepsen's kafka checker, and prints what Minos finds in each.
// Usage: npx tsx tools/jepsen-kafka-cases.ts CHECKOUT, where CHECKOUT holds github.com/jepsen-io/jepsen.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import "../extensions/install.js";
import type { Edn } from "../history/edn/cells.js";
import { parseEdn } from "../history/edn/parse.js";
import { printEdn } from "../history/edn/values.js";
import { messageOf } from "../common/index.js";
import { judgeJepsen, shapesOf } from "../extensions/streams/log/testing/judge-jepsen.js";

interface Event {
  readonly process: string;
  readonly type: string;
  readonly name: string;
  readonly value: Edn;
}

const itemsOf = (form: Edn | undefined): readonly Edn[] => (form !== undefined && "items" in form ? form.items : []);
const textOf = (form: Edn | undefined): string => (form === undefined ? "" : printEdn(form));

/** The tests write an event as `(o index process type f value)`, as a map, or as a name for one of these. */
function eventOf(form: Edn, names: ReadonlyMap<string, Event>): Event | undefined {
  if (form.kind === "symbol") return names.get(form.name);
  const fields = form.kind === "map" ? new Map(form.entries.map(([key, item]) => [textOf(key), item])) : null;
  const [head, , ...rest] = itemsOf(form);
  const listed = textOf(head) === "o" ? rest : [];
  const [process, type, name, value] =
    fields === null ? listed : [":process", ":type", ":f", ":value"].map((key) => fields.get(key));
  if (process?.kind !== "number" || value === undefined) return undefined;
  return { process: textOf(process), type: textOf(type), name: textOf(name), value };
}

function* historiesIn(form: Edn, outer: ReadonlyMap<string, Event>): Generator<readonly Event[]> {
  const items = itemsOf(form);
  const events = form.kind === "vector" ? items.flatMap((item) => eventOf(item, outer) ?? []) : [];
  if (events.length > 1 && events.length === items.length) return yield events;
  if (textOf(items[0]) !== "let") {
    for (const item of items) yield* historiesIn(item, outer);
    return;
  }
  const names = new Map(outer);
  const bindings = itemsOf(items[1]);
  for (const [at, bound] of bindings.entries()) {
    const event = at % 2 === 1 ? eventOf(bound, names) : undefined;
    if (event !== undefined) names.set(textOf(bindings[at - 1]), event);
    else if (at % 2 === 1) yield* historiesIn(bound, names);
  }
  for (const item of items.slice(2)) yield* historiesIn(item, names);
}

/** Some calls in the tests send other values than their completions. Jepsen reads only the completions. */
function callOf(completion: Event): string {
  if (completion.name === ":assign" || completion.name === ":subscribe") return textOf(completion.value);
  const steps = itemsOf(completion.value).map((step) => {
    const [kind, key, sent] = itemsOf(step);
    return textOf(kind) === ":poll" ? "[:poll]" : `[:send ${textOf(key)} ${textOf(itemsOf(sent)[1] ?? sent)}]`;
  });
  return `[${steps.join(" ")}]`;
}

/** Some tests add indeterminate sends after the polls of their values. A call is moved to the front if it can be. */
function ednOf(events: readonly Event[]): string {
  const lines = events.map((event, at) => {
    const isOwn = ({ process }: Event): boolean => process === event.process;
    const end = event.type === ":invoke" ? events.slice(at + 1).find(isOwn) : undefined;
    const value = end === undefined ? textOf(event.value) : callOf(end);
    const isEarly = end?.type === ":info" && events.findIndex(isOwn) === at;
    return { isEarly, text: `{:process ${event.process} :type ${event.type} :f ${event.name} :value ${value}}\n` };
  });
  return lines
    .toSorted((one, other) => Number(other.isEarly) - Number(one.isEarly))
    .map(({ text }) => text)
    .join("");
}

function resultOf(events: readonly Event[]): string {
  try {
    const verdict = judgeJepsen(ednOf(events));
    const found = verdict.valid === false ? shapesOf(verdict).join(", ") : verdict.summary;
    return [found, ...verdict.warnings].join("\n    ");
  } catch (error) {
    return `refused: ${messageOf(error)}`;
  }
}

const [checkout] = process.argv.slice(2);
if (checkout === undefined || checkout.startsWith("-"))
  console.log("Usage: npx tsx tools/jepsen-kafka-cases.ts CHECKOUT");
else {
  const source = readFileSync(join(checkout, "jepsen/test/jepsen/tests/kafka_test.clj"), "utf8");
  // EDN has no primes in names and no function literals.
  const text = source.replaceAll(/(?<=[\w*])'/g, "-end").replaceAll("#(", "(");
  for (const test of parseEdn(text).forms)
    for (const [at, events] of [...historiesIn(test, new Map())].entries())
      console.log(`${textOf(itemsOf(test)[1])} ${at + 1}: ${resultOf(events)}`);
}
