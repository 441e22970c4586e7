// Turns an anomaly of watches into a violation, with a message and a picture. The picture has a row for each client
// involved, with what that client saw from left to right. Both state only what the violation's operations show.
import {
  endOf,
  nodeOf,
  seconds,
  show,
  violationAt,
  type Cell,
  type SideBySide,
  type Violation,
} from "../../../checker/index.js";
import type { Events } from "./watching.js";
import { itemAt, type Operation, type ReadonlyList } from "../../../history/index.js";
import type { WatcherInput } from "./calls.js";
import { shapeOf } from "./anomalies.js";
import type { MissedEvent, Anomaly, Observation, Received, WrongPrevious } from "./anomalies.js";

type Row = SideBySide["rows"][number];

interface Description {
  /** The class of the violation. Default: the kind of the anomaly. */
  readonly kind?: string;
  /** The end of the violation's fingerprint. Default: `shapeOf` the anomaly. */
  readonly shape?: string;
  readonly message: string;
  /** The indices of the operations involved. */
  readonly operations: readonly number[];
  readonly rows: readonly Row[];
}

const describeChange = ({ name, value }: Observation): string =>
  value === null ? `delete of ${name}` : `put of ${name} = ${show(value)}`;

const describeRevision = (received: Received): string =>
  "name" in received ? `revision ${received.revision}` : `a progress notification for revision ${received.revision}`;

const textOf = ({ name, value }: Observation): string =>
  value === null ? `delete ${name}` : `${name} = ${show(value)}`;

const cellOf = (seen: Received, mark?: Cell["mark"]): Cell => ({
  title: `revision ${seen.revision}`,
  text: "name" in seen ? textOf(seen) : "progress",
  ...(mark === undefined ? {} : { mark }),
});

const missingCell = (missed: Observation): Cell => ({ ...cellOf(missed, "missing"), text: "not received" });

class Describer {
  constructor(private readonly operations: ReadonlyList<Operation>) {}

  at(index: number): Operation {
    return itemAt(this.operations, index);
  }

  describe(anomaly: Anomaly): Description {
    if (anomaly.kind === "missed event") return this.#describeMissedEvent(anomaly);
    if (anomaly.kind === "wrong previous value") return this.#describeWrongPrevious(anomaly);
    if ("received" in anomaly) return this.#describeSequence(anomaly.opened, anomaly.before, anomaly.received, null);

    const write = "write" in anomaly ? anomaly.write : null;
    if ("event" in anomaly) return this.#describeUnexplainedEvent(anomaly.event, write);

    // The remaining anomalies are contradictions between two observations.
    const { first, second, kind } = anomaly;
    // In the picture, two writes with one revision stand in the same column. Otherwise the second stands to the right.
    const though = write === null ? "" : `, though that write began later (${seconds(this.at(write).callNs)})`;
    const secondColumn = kind === "revision conflict" ? 0 : 1;
    return {
      message: `${this.#describeObservation(first)}, and ${this.#describeObservation(second)}${though}.`,
      operations:
        write === null
          ? [first.operationIndex, second.operationIndex]
          : [first.operationIndex, write, second.operationIndex],
      rows: [this.#row(first, 0), this.#row(second, secondColumn, "wrong")],
    };
  }

  /**
   * Describes an event that no write explains. `failedWrite` is the index of a failed write with its value, if any.
   */
  #describeUnexplainedEvent(event: Observation, failedWrite: number | null): Description {
    let reason = "no client had asked for that put";
    if (failedWrite !== null) reason = "that put was refused";
    else if (event.value === null)
      reason = "the system showed more such deletes than the clients had requested until then";

    return {
      message: `${this.#describeObservation(event)}, but ${reason}.`,
      operations: failedWrite === null ? [event.operationIndex] : [failedWrite, event.operationIndex],
      rows: [this.#row(event, 0, "wrong")],
    };
  }

  /** Describes a missed change by what the answer showed on both sides of it. */
  #describeMissedEvent({ opened, before, operationIndex, missed }: MissedEvent): Description {
    const { events, progress } = this.at(operationIndex).output as Events;
    const shown = events.map(([revision, name, value]) => ({ revision, name, value, operationIndex }));
    const nextIndex = shown.findIndex(({ revision }) => revision > missed.revision);
    const previous = shown[(nextIndex < 0 ? shown.length : nextIndex) - 1];

    if (previous?.revision === missed.revision) {
      return {
        kind: "split revision",
        message: `${this.#describeObservation(previous)}, in an answer without the ${describeChange(missed)} of the same revision.`,
        operations: [opened, missed.operationIndex, operationIndex],
        rows: [
          this.#row(missed, 0),
          { label: this.#describeClient(previous), cells: [cellOf(previous), missingCell(missed)] },
        ],
      };
    }

    const next = shown[nextIndex] ?? { revision: Number(progress), operationIndex };
    const description = this.#describeSequence(opened, previous ?? before, next, missed);
    // A server sends its notifications by other code than its events, so one that comes too early is usually another bug.
    return nextIndex < 0 ? { ...description, shape: "progress notification" } : description;
  }

  /**
   * Describes that a watcher received `event` directly after `before`. `opened` is the index of the operation that
   * opened the watcher, and `missed` is the change that it should have received in between, if any.
   */
  #describeSequence(opened: number, before: Received | null, event: Received, missed: Observation | null): Description {
    const { from = null, name = null, prefix = null } = this.at(opened).input as WatcherInput;
    let scope = "";
    if (name !== null) scope = ` of ${name}`;
    else if (prefix !== null) scope = ` of the prefix ${show(prefix)}`;
    const start = from === null ? "" : ` that started at revision ${from}`;
    const label = `${this.#describeClient(event)}${scope}${start}`;

    const noun = "name" in event ? "event" : "message";
    const order = before === null ? `as its first ${noun}` : `directly after ${describeRevision(before)}`;
    const change = scope !== "" && "name" in event ? ` (the ${describeChange(event)})` : "";
    const received = `${label} received ${describeRevision(event)}${change} at ${endOf(this.at(event.operationIndex))} ${order}`;

    const earlier = before === null ? [] : [cellOf(before)];
    const operations = [opened, before?.operationIndex, missed?.operationIndex, event.operationIndex].filter(
      (index) => index !== undefined,
    );
    if (missed === null) {
      const cells = [...earlier, cellOf(event, "wrong")];
      return { message: `${received}.`, operations, rows: [{ label, cells }] };
    }

    return {
      message: `${received}, but ${this.#describeObservation(missed)}.`,
      operations,
      rows: [this.#row(missed, earlier.length), { label, cells: [...earlier, missingCell(missed), cellOf(event)] }],
    };
  }

  #describeWrongPrevious({ event, claim: { previous, created }, lastChange }: WrongPrevious): Description {
    const claims: string[] = [];
    if (previous != null) claims.push(`replaced ${show(previous[1])} of revision ${previous[0]}`);
    if (created != null) claims.push(created ? "created the entry" : "found the entry");

    const truth =
      lastChange === null
        ? "no earlier put explains that"
        : `the change before it was another: ${this.#describeObservation(lastChange)}`;
    return {
      message: `${this.#describeObservation(event)}, and was told that it ${claims.join(" and ")}, but ${truth}.`,
      operations: lastChange === null ? [event.operationIndex] : [lastChange.operationIndex, event.operationIndex],
      rows: [...(lastChange === null ? [] : [this.#row(lastChange, 0)]), this.#row(event, 1, "wrong")],
    };
  }

  #describeClient({ operationIndex }: Received): string {
    const operation = this.at(operationIndex);
    const role = operation.function === "events" ? "watcher" : "writer";
    return `a ${role} on ${nodeOf(operation)}`;
  }

  #describeObservation(seen: Observation): string {
    return `${this.#describeClient(seen)} saw the ${describeChange(seen)} as revision ${seen.revision} at ${endOf(this.at(seen.operationIndex))}`;
  }

  /** A row of the picture with one observation, after `column` empty cells. */
  #row(seen: Observation, column: number, mark?: Cell["mark"]): Row {
    return {
      label: this.#describeClient(seen),
      cells: [...Array.from({ length: column }, () => null), cellOf(seen, mark)],
    };
  }
}

export function explain(anomaly: Anomaly, history: ReadonlyList<Operation>): Violation {
  const describer = new Describer(history);
  const { kind = anomaly.kind, shape = shapeOf(anomaly), message, operations, rows } = describer.describe(anomaly);

  const involved = operations
    .map((index) => describer.at(index))
    .toSorted((one, other) => (one.returnNs ?? 0) - (other.returnNs ?? 0));
  return {
    ...violationAt(kind, ["watch", shape], involved, message.charAt(0).toUpperCase() + message.slice(1)),
    sideBySide: { caption: "What each client saw, from left to right", rows },
  };
}
