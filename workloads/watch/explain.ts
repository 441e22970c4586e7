// The sentence and the picture of a mistake. Both state only what its operations show.
import {
  endOf,
  nodeOf,
  seconds,
  show,
  violationAt,
  type Cell,
  type SideBySide,
  type Violation,
} from "../../checker/index.js";
import type { Events } from "../../cluster/index.js";
import { itemAt, type Operation, type Sequence } from "../../history/index.js";
import type { WatcherInput } from "./calls.js";
import type { MissedEvent, Mistake, Observation, Received, WrongPrevious } from "./mistakes.js";

type Row = SideBySide["rows"][number];

interface Description {
  /** Default: the kind of the mistake. */
  readonly kind?: string;
  readonly message: string;
  readonly operations: readonly number[];
  readonly rows: readonly Row[];
}

const changeOf = ({ name, value }: Observation): string =>
  value === null ? `delete of ${name}` : `put of ${name} = ${show(value)}`;
const nameOf = (one: Received): string =>
  `${"name" in one ? "" : "a progress notification for "}revision ${one.revision}`;
const textOf = ({ name, value }: Observation): string =>
  value === null ? `delete ${name}` : `${name} = ${show(value)}`;
const cellOf = (seen: Received, mark?: Cell["mark"]): Cell => ({
  title: `revision ${seen.revision}`,
  text: "name" in seen ? textOf(seen) : "progress",
  ...(mark === undefined ? {} : { mark }),
});
const missingCell = (missed: Observation): Cell => ({ ...cellOf(missed, "missing"), text: "not received" });

class Narrator {
  constructor(private readonly operations: Sequence<Operation>) {}

  at(index: number): Operation {
    return itemAt(this.operations, index);
  }

  tell(mistake: Mistake): Description {
    if (mistake.kind === "missed event") return this.#ofMissed(mistake);
    if (mistake.kind === "wrong previous value") return this.#ofPrevious(mistake);
    if ("received" in mistake) return this.#ofWatcher(mistake.opened, mistake.before, mistake.received, null);
    if ("event" in mistake) {
      const { event } = mistake;
      const refused = "write" in mistake ? [mistake.write] : [];
      const uncalled =
        event.value === null
          ? "the system had more such deletes than the calls until then explain"
          : "no client had asked for that put";
      const why = refused.length > 0 ? "that put was refused" : uncalled;
      return {
        message: `${this.#fact(event)}, but ${why}.`,
        operations: [...refused, event.by],
        rows: [this.#row(event, 0, "wrong")],
      };
    }
    const { first, second, kind } = mistake;
    const late = "write" in mistake ? [mistake.write] : [];
    const though = late.map((write) => `, though that write began later (${seconds(this.at(write).callNs)})`).join("");
    return {
      message: `${this.#fact(first)}, and ${this.#fact(second)}${though}.`,
      operations: [first.by, ...late, second.by],
      rows: [this.#row(first, 0), this.#row(second, kind === "revision conflict" ? 0 : 1, "wrong")],
    };
  }

  /** Finds what the answer showed on both sides of the missed change. */
  #ofMissed({ opened, before, by, missed }: MissedEvent): Description {
    const { events, progress } = this.at(by).output as Events;
    const shown = events.map(([revision, name, value]) => ({ revision, name, value, by }));
    const next = shown.findIndex(({ revision }) => revision > missed.revision);
    const part = shown[(next < 0 ? shown.length : next) - 1];
    if (part?.revision === missed.revision)
      return {
        kind: "split revision",
        message: `${this.#fact(part)}, in an answer without the ${changeOf(missed)} of the same revision.`,
        operations: [opened, missed.by, by],
        rows: [this.#row(missed, 0), { label: this.#who(part), cells: [cellOf(part), missingCell(missed)] }],
      };
    return this.#ofWatcher(opened, part ?? before, shown[next] ?? { revision: Number(progress), by }, missed);
  }

  #ofWatcher(opened: number, before: Received | null, event: Received, missed: Observation | null): Description {
    const { from = null, name = null, prefix = null } = this.at(opened).input as WatcherInput;
    const limit = name !== null ? ` of ${name}` : prefix === null ? "" : ` of the prefix ${show(prefix)}`;
    const label = `${this.#who(event)}${limit}${from === null ? "" : ` that started at revision ${from}`}`;
    const place =
      before === null ? `as its first ${"name" in event ? "event" : "message"}` : `directly after ${nameOf(before)}`;
    const entry = limit !== "" && "name" in event ? ` (the ${changeOf(event)})` : "";
    const received = `${label} received ${nameOf(event)}${entry} at ${endOf(this.at(event.by))} ${place}`;
    const earlier = before === null ? [] : [cellOf(before)];
    const operations = [opened, before?.by ?? [], missed?.by ?? [], event.by].flat();
    if (missed === null)
      return { message: `${received}.`, operations, rows: [{ label, cells: [...earlier, cellOf(event, "wrong")] }] };
    return {
      message: `${received}, but ${this.#fact(missed)}.`,
      operations,
      rows: [this.#row(missed, earlier.length), { label, cells: [...earlier, missingCell(missed), cellOf(event)] }],
    };
  }

  #ofPrevious({ event, told: { previous, created }, against }: WrongPrevious): Description {
    const claims = [
      ...(previous == null ? [] : [`replaced ${show(previous[1])} of revision ${previous[0]}`]),
      ...(created == null ? [] : [created ? "created the entry" : "found the entry"]),
    ];
    const truth =
      against === null ? "no earlier put explains that" : `the change before it was another: ${this.#fact(against)}`;
    return {
      message: `${this.#fact(event)}, and was told that it ${claims.join(" and ")}, but ${truth}.`,
      operations: [against?.by ?? [], event.by].flat(),
      rows: [...(against === null ? [] : [this.#row(against, 0)]), this.#row(event, 1, "wrong")],
    };
  }

  #who({ by }: Received): string {
    return `a ${this.at(by).function === "events" ? "watcher" : "writer"} on ${nodeOf(this.at(by))}`;
  }

  #fact(seen: Observation): string {
    return `${this.#who(seen)} saw the ${changeOf(seen)} as revision ${seen.revision} at ${endOf(this.at(seen.by))}`;
  }

  #row(seen: Observation, place: number, mark?: Cell["mark"]): Row {
    return { label: this.#who(seen), cells: [...Array.from({ length: place }, () => null), cellOf(seen, mark)] };
  }
}

export function explain(mistake: Mistake, history: Sequence<Operation>): Violation {
  const narrator = new Narrator(history);
  const { kind = mistake.kind, message, operations, rows } = narrator.tell(mistake);
  const shown = operations
    .map((index) => narrator.at(index))
    .toSorted((one, other) => (one.returnNs ?? 0) - (other.returnNs ?? 0));
  return {
    ...violationAt(kind, ["watch", "events"], shown, message.charAt(0).toUpperCase() + message.slice(1)),
    sideBySide: { caption: "What each client saw, from left to right", rows },
  };
}
