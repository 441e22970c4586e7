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
import type { WatchInput } from "../../cluster/index.js";
import type { Operation, Sequence } from "../../history/index.js";
import type { Delivery, Mistake, Observation } from "./change-log.js";

type Row = SideBySide["rows"][number];

interface Description {
  readonly sentence: string;
  readonly operations: readonly number[];
  readonly rows: readonly Row[];
}

const changeOf = ({ name, value }: Observation): string =>
  value === null ? `delete of ${name}` : `put of ${name} = ${show(value)}`;
const cellOf = (seen: Observation, mark?: Cell["mark"]): Cell => ({
  title: `revision ${seen.revision}`,
  text: seen.value === null ? `delete ${seen.name}` : `${seen.name} = ${show(seen.value)}`,
  ...(mark === undefined ? {} : { mark }),
});

class Narrator {
  constructor(private readonly operations: Sequence<Operation>) {}

  at(index: number): Operation {
    const operation = this.operations.at(index);
    if (operation === undefined) throw new Error(`invariant: operation ${index} exists`);
    return operation;
  }

  tell(mistake: Mistake): Description {
    if ("delivery" in mistake) return this.#ofWatcher(mistake.delivery, "missed" in mistake ? mistake.missed : null);
    if ("event" in mistake) {
      const { event } = mistake;
      const refused = "write" in mistake ? [mistake.write] : [];
      const uncalled =
        event.value === null
          ? "the system had more such deletes than the calls until then explain"
          : "no client had asked for that put";
      const why = refused.length > 0 ? "that put was refused" : uncalled;
      return {
        sentence: `${this.#fact(event)}, but ${why}.`,
        operations: [...refused, event.by],
        rows: [this.#row(event, 0, "wrong")],
      };
    }
    const { first, second, kind } = mistake;
    const late = "write" in mistake ? [mistake.write] : [];
    const though = late.map((write) => `, though that write began later (${seconds(this.at(write).callNs)})`).join("");
    return {
      sentence: `${this.#fact(first)}, and ${this.#fact(second)}${though}.`,
      operations: [first.by, ...late, second.by],
      rows: [this.#row(first, 0), this.#row(second, kind === "revision conflict" ? 0 : 1, "wrong")],
    };
  }

  #ofWatcher({ opened, before, event }: Delivery, missed: Observation | null): Description {
    const { from } = this.at(opened).input as WatchInput;
    const label = `${this.#who(event)} that started at revision ${from}`;
    const place = before === null ? "as its first event" : `directly after revision ${before.revision}`;
    const received = `${label} received revision ${event.revision} at ${endOf(this.at(event.by))} ${place}`;
    const earlier = before === null ? [] : [cellOf(before)];
    const operations = [opened, before?.by ?? [], missed?.by ?? [], event.by].flat();
    if (missed === null)
      return { sentence: `${received}.`, operations, rows: [{ label, cells: [...earlier, cellOf(event, "wrong")] }] };
    return {
      sentence: `${received}, but ${this.#fact(missed)}.`,
      operations,
      rows: [
        this.#row(missed, earlier.length),
        { label, cells: [...earlier, { ...cellOf(missed, "missing"), text: "not received" }, cellOf(event)] },
      ],
    };
  }

  #who({ by }: Observation): string {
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
  const { sentence, operations, rows } = narrator.tell(mistake);
  const shown = operations
    .map((index) => narrator.at(index))
    .toSorted((one, other) => (one.returnNs ?? 0) - (other.returnNs ?? 0));
  return {
    ...violationAt(mistake.kind, ["watch", "events"], shown, sentence.charAt(0).toUpperCase() + sentence.slice(1)),
    sideBySide: { caption: "What each client saw, from left to right", rows },
  };
}
