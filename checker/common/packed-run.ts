// A user's checker gets operations and events as arrays. For a long run those take gigabytes, so they
// are made only if a checker reads them. The checkers of Minos read the packed history behind them.
import type { History, HistoryEvent, Operation, Sequence } from "../../history/index.js";
import type { Recorded } from "./judge-input.js";
import { freezeDeeply } from "./values.js";

/** What is known of a run beside its events. */
type Circumstances = Omit<Recorded, "events" | "operations">;

/** A run as the mandatory checkers get it. */
export interface PackedRun extends Circumstances {
  readonly history: History;
}

/** The history of each run whose lists certainly equal it. */
const behind = new WeakMap<object, History>();

/** A run that still goes on. Its lists grow with the history. They are its own, so no change to them reaches the verdict. */
export function growingRun(run: PackedRun): Recorded {
  const { history, ...circumstances } = run;
  const events: HistoryEvent[] = [];
  const operations: Operation[] = [];
  let paired = 0;
  const recorded: Recorded = {
    ...circumstances,
    get events() {
      for (let event; (event = history.events.at(events.length)) !== undefined;) events.push(event);
      return events;
    },
    get operations() {
      // A completion replaces its open operation.
      for (; paired < history.events.length; paired++) {
        const index = history.completedBy(paired);
        const operation = index >= 0 && index < operations.length ? history.at(index) : undefined;
        if (operation !== undefined) operations[index] = operation;
      }
      for (let operation; (operation = history.at(operations.length)) !== undefined;) operations.push(operation);
      return operations;
    },
    get faults() {
      return run.faults;
    },
  };
  behind.set(recorded, history);
  return recorded;
}

/** A finished run for one checker. It may sort or replace its lists, but cannot change what others see. */
export function finishedRun({ history, ...circumstances }: PackedRun): Recorded {
  const guarded = <List extends object>(list: List): List => {
    if (circumstances.mode === "run") freezeDeeply(list);
    return list;
  };
  let events: readonly HistoryEvent[] | null = null;
  let operations: readonly Operation[] | null = null;
  const recorded: Recorded = {
    ...circumstances,
    get events() {
      return events ?? guarded(history.eventList());
    },
    set events(list) {
      behind.delete(recorded);
      events = list;
    },
    get operations() {
      // The checker may change this list, and pass the run on to a checker of Minos.
      behind.delete(recorded);
      return (operations ??= [...guarded(history.operationList())]);
    },
    set operations(list) {
      behind.delete(recorded);
      operations = list;
    },
  };
  behind.set(recorded, history);
  return recorded;
}

/** The same run, with a list of operations of its own. A spread would make its lists. */
export function copyOf(run: Recorded, changes: Partial<PackedRun> = {}): Recorded {
  const history = changes.history ?? behind.get(run);
  if (history === undefined) return { ...run, ...changes, operations: [...run.operations] };
  return finishedRun({ ...circumstancesOf(run), ...changes, history });
}

export interface Sequences {
  readonly operations: Sequence<Operation>;
  readonly events: Sequence<HistoryEvent>;
  /** At least the events that are neither calls nor completions. */
  readonly others: readonly HistoryEvent[];
}

/** A run's operations and events, without making arrays of them. */
export function sequencesOf(run: Pick<Recorded, "events" | "operations">): Sequences {
  const history = behind.get(run);
  if (history === undefined) return { operations: run.operations, events: run.events, others: run.events };
  return { operations: history, events: history.events, others: history.others };
}

/** A run with sequences in place of its lists. */
export const withSequences = (run: Recorded) => ({ ...circumstancesOf(run), ...sequencesOf(run) });

function circumstancesOf(run: Recorded): Circumstances {
  const names = (Object.keys(run) as (keyof Recorded)[]).filter((name) => name !== "events" && name !== "operations");
  return Object.fromEntries(names.map((name) => [name, run[name]])) as unknown as Circumstances;
}
