// The members of an extension that `history/` reads, and how an extension declares an event of its own.
import { fromExtensions, installedExtensions } from "../common/index.js";
import type { HistoryEvent } from "./event.js";
import { runnerDetailShapes } from "./evidence-shape.js";
import type { DeclaredEvent, OfExtension } from "./runner-event.js";
import type { Shape } from "./shape.js";
import type { Operation } from "./operation.js";

export interface HistoryExtension {
  /** The events that the extension records in a history. `defineEvent` makes each. */
  readonly events?: readonly AnyEventKind[];
}

/** What an extension says about one kind of its events. */
export interface EventDeclaration<Detail> {
  /** The name of the kind, which each of its events has in the field `what`. */
  readonly what: string;
  /** Checks the `detail` of an event that is read from a file. */
  readonly detail: Shape;
  /**
   * How the timeline of a report shows an event: as a `fact`, highlighted as a `problem`, or not at all, which suits
   * frequent events. Default: as a fact.
   */
  mark?(detail: Detail): "fact" | "problem" | "none";
  /** What the log of a report says about an event that has a mark. Default: nothing. */
  logEntry?(detail: Detail): EventLogEntry;
  /**
   * The writes whose work an event shows to be done. Nothing would show their loss afterwards, so they are no witnesses of
   * a later fault. Default: none.
   */
  finishes?(detail: Detail): readonly Pick<Operation, "function" | "input">[];
}

export interface EventLogEntry {
  readonly node: string;
  readonly text: string;
  /** Entries of one variant are alike. The leads of a story are the variants that are rare in their run. */
  readonly variant: string;
}

/** A kind of event. Its writers and its readers all go through this value, so the compiler connects them. */
export interface EventKind<Detail> extends EventDeclaration<Detail> {
  /** Makes an event for `record`, which adds the time. */
  of(detail: Detail): Omit<DeclaredEvent<Detail>, "time">;
  /** Whether an event is of this kind. */
  is(event: HistoryEvent): event is DeclaredEvent<Detail>;
  /** The events of this kind, in the order of their times. */
  in(events: readonly HistoryEvent[]): readonly DeclaredEvent<Detail>[];
}

export type AnyEventKind = EventDeclaration<unknown>;

/**
 * Declares a kind of event, which the extension must also list under `events`.
 *
 * @example
 * ```ts
 * type LogSize = { readonly node: string; readonly bytes: number };
 * const logSize = defineEvent<LogSize>({ what: "log-size", detail: object<LogSize>({ node: isString, bytes: isInteger }) });
 *
 * recording.record(logSize.of({ node: "n1", bytes: 4096 }));
 * const largest = Math.max(...logSize.in(history.others).map(({ detail }) => detail.bytes));
 * ```
 */
export function defineEvent<Detail>(declaration: EventDeclaration<Detail>): EventKind<Detail> {
  const what = declaration.what as OfExtension;
  const is = (event: HistoryEvent): event is DeclaredEvent<Detail> => event.type === "runner" && event.what === what;

  return {
    ...declaration,
    of: (detail) => ({ type: "runner", what, detail }),
    is,
    in: (events) => events.filter(is),
  };
}

/** The kinds of events that the installed extensions declare, by name. Throws an Error if a name is taken twice. */
export const declaredEvents = fromExtensions(
  (extensions: readonly HistoryExtension[]): ReadonlyMap<string, AnyEventKind> => {
    const kinds = new Map<string, AnyEventKind>();
    for (const kind of extensions.flatMap(({ events = [] }) => events)) {
      if (kinds.has(kind.what) || Object.hasOwn(runnerDetailShapes, kind.what))
        throw new Error(`two kinds of event are named ${kind.what}; rename yours`);
      kinds.set(kind.what, kind);
    }
    return kinds;
  },
);

/**
 * Says which extension has written to a history although this process lacks it, or returns null. The header names the
 * extensions that have observed the run. Any other one gives itself away by an event that nobody here declares.
 */
export function whyExtensionIsMissing(events: readonly HistoryEvent[]): string | null {
  const installed = new Set(installedExtensions().map(({ name }) => name));
  const declared = declaredEvents();

  for (const event of events) {
    const missing = event.type === "header" ? event.extensions?.find((name) => !installed.has(name)) : undefined;
    if (missing !== undefined) return `the extension "${missing}" has observed this run, and it is not installed`;

    if (event.type === "runner" && !Object.hasOwn(runnerDetailShapes, event.what) && !declared.has(event.what))
      return `the history has an event "${event.what}", which no installed extension declares`;
  }
  return null;
}
