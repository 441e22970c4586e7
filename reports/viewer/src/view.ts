// The view is what the reader has chosen to look at: a place, a span of time, a key, a search, an operation, and the choices
// of the sections. The address holds all of it (`deep-link.ts`). All charts share one view, so that zooming one zooms all.
// The view lives in a `ViewModel` outside of Preact, because panning changes it sixty times a second. Canvases listen to it
// directly, and components subscribe with `useView`.
import { useLayoutEffect, useReducer, useRef, useState } from "preact/hooks";
import type { Story } from "../../story/story.js";
import type { Span } from "./faults.js";
import type { Run } from "./run.js";
import { areTransactions } from "../../encoding/columns.js";

const laneKinds = ["process", "key", "node"] as const;
/** What each horizontal lane of the timeline stands for: a client's thread (`process`), a key, or a node. */
export type LaneKind = (typeof laneKinds)[number];

/** The kinds of lane that the reader can choose. Transactions have no `key` lanes, as each has several keys. */
export function laneKindsOf({ operations }: Run): readonly LaneKind[] {
  return laneKinds.filter((kind) => kind !== "key" || !areTransactions(operations));
}

export interface View extends Span {
  /** The id of the section in which the reader is (`place.ts`). */
  readonly place: string;
  /** The choices of the sections that differ from their first values, by name (`choices.tsx`). */
  readonly choices: Readonly<Record<string, string>>;
  /** Whether the timeline has a lane for each client, each key or each node. */
  readonly lanes: LaneKind;
  /** The index of the only key to show, or null for all keys. */
  readonly key: number | null;
  /** The text in the search box. */
  readonly query: string;
  /** The index, in the verdict, of the violation whose operations the timeline marks with numbers. */
  readonly violation: number;
  /** The index of the selected operation, whose details are open, or null if none is selected. */
  readonly pinned: number | null;
  /** The time under the pointer, in whichever chart the pointer is. */
  readonly hoverNs: number | null;
}

/** The properties that most components of the page take. */
export interface RunViewProperties {
  readonly run: Run;
  readonly viewModel: ViewModel;
}

/** The properties of the page's sections. */
export interface SectionProperties extends RunViewProperties {
  /** The story of the first violation, or null if the run has none. */
  readonly story: Story | null;
}

/** The shortest span to which the reader can zoom. A shorter one would be useless, as times are whole microseconds. */
const minSpanNs = 20_000;

/** The whole run, with a little room on both sides. */
export const wholeRunSpan = (endNs: number): Span => ({
  fromNs: Math.round(-endNs * 0.004),
  toNs: Math.round(endNs * 1.012),
});

/** Moves and resizes a span so that it lies inside `whole`, and is not shorter than the limit of the zoom. */
export function clampSpan(whole: Span, fromNs: number, toNs: number): Span {
  const span = Math.min(Math.max(toNs - fromNs, minSpanNs), whole.toNs - whole.fromNs);
  const from = Math.min(Math.max((fromNs + toNs) / 2 - span / 2, whole.fromNs), whole.toNs - span);
  // An address holds whole nanoseconds, and must give the very same span again.
  return { fromNs: Math.round(from), toNs: Math.round(from + span) };
}

/** The view when the page opens, apart from its span. */
export const initialView = {
  place: "top",
  lanes: "process",
  key: null,
  query: "",
  violation: 0,
  pinned: null,
  choices: {},
} as const;

/** A section may choose a time of its own under this name, as in `nodes.time`. A new span of the page undoes that. */
export const timeChoice = "time";

type Listener = (view: View, before: View) => void;

export class ViewModel {
  #view: View;
  readonly #listeners = new Set<Listener>();
  /** Takes the reader to another place of the page, so that Back returns. `followAddress` provides it. */
  jumpTo: (place: string) => void = (place) => this.set({ place });

  constructor(readonly endNs: number) {
    this.#view = { ...wholeRunSpan(endNs), ...initialView, hoverNs: null };
  }

  get view(): View {
    return this.#view;
  }

  /** Changes some fields of the view. Listeners are called only if a value differs. */
  set(change: Partial<View>): void {
    const before = this.#view;
    const next = { ...before, ...change };
    if ((Object.keys(change) as (keyof View)[]).every((name) => before[name] === next[name])) return;
    this.#view = next;
    for (const listener of this.#listeners) listener(next, before);
  }

  /** Sets the choice with this name, or with `undefined` gives it its first value again. */
  choose(name: string, text: string | undefined): void {
    const { [name]: before, ...others } = this.#view.choices;
    if (text !== before) this.set({ choices: text === undefined ? others : { ...others, [name]: text } });
  }

  /** Calls `listener` after every change. Returns a function that removes the listener. */
  listen(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Calls back when the time span or the key changes. */
  listenToSpan(listener: () => void): () => void {
    return this.listen((view, before) => {
      if (view.fromNs !== before.fromNs || view.toNs !== before.toNs || view.key !== before.key) listener();
    });
  }

  get showsWholeRun(): boolean {
    const whole = wholeRunSpan(this.endNs);
    return this.#view.fromNs <= whole.fromNs && this.#view.toNs >= whole.toNs;
  }

  show(fromNs: number, toNs: number): void {
    const choices = Object.entries(this.#view.choices);
    const kept = choices.filter(([name]) => !name.endsWith(`.${timeChoice}`));
    const span = clampSpan(wholeRunSpan(this.endNs), fromNs, toNs);
    this.set(kept.length === choices.length ? span : { ...span, choices: Object.fromEntries(kept) });
  }

  /** Shows a span with some time around it. */
  showAround(fromNs: number, toNs: number): void {
    const margin = (toNs - fromNs) * 0.25 + 1e6;
    this.show(fromNs - margin, toNs + margin);
  }

  showAll(): void {
    const { fromNs, toNs } = wholeRunSpan(this.endNs);
    this.show(fromNs, toNs);
  }

  /** Multiplies the span by `factor`, so a factor below 1 zooms in. The time `atNs` stays where it is on the screen. */
  zoom(factor: number, atNs = (this.#view.fromNs + this.#view.toNs) / 2): void {
    const { fromNs, toNs } = this.#view;
    const limitedFactor = Math.max(factor, minSpanNs / (toNs - fromNs));
    this.show(atNs - (atNs - fromNs) * limitedFactor, atNs + (toNs - atNs) * limitedFactor);
  }

  pan(byNs: number): void {
    this.show(this.#view.fromNs + byNs, this.#view.toNs + byNs);
  }
}

/** Returns a function that runs `action` once calls to it have paused for `quietMs`. */
export function debounced(action: () => void, quietMs = 90): () => void {
  let timer: ReturnType<typeof setTimeout> | undefined;
  return () => {
    clearTimeout(timer);
    timer = setTimeout(action, quietMs);
  };
}

/** A hook that returns a part of the view, and renders the component again when that part changes. */
export function useView<Picked>(viewModel: ViewModel, pick: (view: View) => Picked): Picked {
  // `pick` may change between renderings, so the listener takes the latest one.
  const latest = useRef(pick);
  latest.current = pick;
  const picked = pick(viewModel.view);
  const shown = useRef(picked);
  shown.current = picked;

  const [, renderAgain] = useReducer((count: number) => count + 1, 0);
  useLayoutEffect(
    () => viewModel.listen((view) => latest.current(view) !== shown.current && renderAgain(undefined)),
    [viewModel],
  );
  return picked;
}

/** A hook that returns the span that the reader has chosen, once it has come to rest. Null stands for the whole run. */
export function useChosenSpan(viewModel: ViewModel): Span | null {
  const chosen = (): Span | null => {
    const { fromNs, toNs } = viewModel.view;
    return viewModel.showsWholeRun ? null : { fromNs, toNs };
  };
  const [span, setSpan] = useState(chosen);
  useLayoutEffect(() => viewModel.listenToSpan(debounced(() => setSpan(chosen))), [viewModel]);
  return span;
}

/** The right margin of every chart, in pixels. All charts have the same margins, so that their time axes align. */
export const plotRight = 14;
/** The left margin of a chart of this width, which holds the names of its lanes. */
export const gutterWidth = (width: number): number => (width < 640 ? 64 : 128);

/** Maps time to x within a picture of a given width. */
export interface TimeScale extends Span {
  /** The x of `fromNs`. */
  readonly left: number;
  /** The x of `toNs`. */
  readonly right: number;
  readonly nsPerPx: number;
  /** The x of a time. */
  readonly x: (ns: number) => number;
  /** The time at an x. */
  readonly ns: (x: number) => number;
}

export function timeScale(view: Span, width: number): TimeScale {
  const left = gutterWidth(width);
  const right = Math.max(width - plotRight, left + 1);
  const { fromNs, toNs } = view;
  const nsPerPx = (toNs - fromNs) / (right - left);
  const x = (ns: number): number => left + (ns - fromNs) / nsPerPx;
  return { left, right, fromNs, toNs, nsPerPx, x, ns: (atX) => fromNs + (atX - left) * nsPerPx };
}
