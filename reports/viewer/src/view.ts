// The view that all charts share, so that zooming one zooms all. Canvases listen to it outside of
// Preact, because a pan changes it sixty times a second.
import { useEffect, useState } from "preact/hooks";
import type { Span } from "./faults.js";
import type { Run } from "./load.js";
import { areTransactions } from "../../columns.js";

const laneKinds = ["process", "key", "node"] as const;
export type LaneKind = (typeof laneKinds)[number];

/** A transaction has several keys, so it fits into no lane of one key. */
export function laneKindsOf({ operations }: Run): readonly LaneKind[] {
  return laneKinds.filter((kind) => kind !== "key" || !areTransactions(operations));
}

export interface View extends Span {
  readonly lanes: LaneKind;
  /** Show only this key (its index), or null. */
  readonly key: number | null;
  readonly query: string;
  /** The violation whose operations are numbered. */
  readonly violation: number;
  /** Operation whose details stay open. */
  readonly pinned: number | null;
  /** Time under the pointer, in whichever picture it is. */
  readonly hoverNs: number | null;
}

/** What most parts of the page need. */
export interface Viewed {
  readonly run: Run;
  readonly viewModel: ViewModel;
}

/** The limit of the zoom. Times have a resolution of a microsecond. */
const spanMinNs = 20_000;

/** The whole run, with a little room on both sides. */
export const wholeOf = (endNs: number): Span => ({ fromNs: -endNs * 0.004, toNs: endNs * 1.012 });

/** A span, kept inside the whole and no shorter than can be drawn. */
export function keptInside(whole: Span, fromNs: number, toNs: number): Span {
  const span = Math.min(Math.max(toNs - fromNs, spanMinNs), whole.toNs - whole.fromNs);
  const from = Math.min(Math.max((fromNs + toNs) / 2 - span / 2, whole.fromNs), whole.toNs - span);
  return { fromNs: from, toNs: from + span };
}

/** What a page opens with. */
export const nothingChosen = { lanes: "process", key: null, query: "", violation: 0, pinned: null } as const;

type Listener = (view: View, before: View) => void;

export class ViewModel {
  #view: View;
  readonly #listeners = new Set<Listener>();

  constructor(readonly endNs: number) {
    this.#view = { ...wholeOf(endNs), ...nothingChosen, hoverNs: null };
  }

  get view(): View {
    return this.#view;
  }

  set(change: Partial<View>): void {
    const before = this.#view;
    const next = { ...before, ...change };
    if ((Object.keys(change) as (keyof View)[]).every((name) => before[name] === next[name])) return;
    this.#view = next;
    for (const listener of this.#listeners) listener(next, before);
  }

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

  get wholeShown(): boolean {
    const whole = wholeOf(this.endNs);
    return this.#view.fromNs <= whole.fromNs && this.#view.toNs >= whole.toNs;
  }

  show(fromNs: number, toNs: number): void {
    this.set(keptInside(wholeOf(this.endNs), fromNs, toNs));
  }

  /** Shows a span with some time around it. */
  showAround(fromNs: number, toNs: number): void {
    const margin = (toNs - fromNs) * 0.25 + 1e6;
    this.show(fromNs - margin, toNs + margin);
  }

  showAll(): void {
    this.set(wholeOf(this.endNs));
  }

  /** Zooms by a factor (below 1: closer), keeping `atNs` where it is. */
  zoom(factor: number, atNs = (this.#view.fromNs + this.#view.toNs) / 2): void {
    const { fromNs, toNs } = this.#view;
    const allowed = Math.max(factor, spanMinNs / (toNs - fromNs));
    this.show(atNs - (atNs - fromNs) * allowed, atNs + (toNs - atNs) * allowed);
  }

  pan(byNs: number): void {
    this.show(this.#view.fromNs + byNs, this.#view.toNs + byNs);
  }
}

/** Returns a function that calls `act` when its calls have paused for `quietMs`. */
export function debounced(act: () => void, quietMs = 90): () => void {
  let timer: ReturnType<typeof setTimeout> | undefined;
  return () => {
    clearTimeout(timer);
    timer = setTimeout(act, quietMs);
  };
}

/** Renders again when the picked part of the view changes. */
export function useView<SequenceView>(viewModel: ViewModel, pick: (view: View) => SequenceView): SequenceView {
  const [picked, setPicked] = useState(() => pick(viewModel.view));
  useEffect(() => {
    setPicked(() => pick(viewModel.view));
    return viewModel.listen((view) => setPicked(() => pick(view)));
  }, [viewModel]);
  return picked;
}

/** All plots have the same margins, so that their time axes align. */
export const plotRight = 14;
export const gutterWidth = (width: number): number => (width < 640 ? 64 : 128);

/** Maps time to x within a picture of a given width. */
export interface TimeScale extends Span {
  readonly left: number;
  readonly right: number;
  readonly nsPerPx: number;
  readonly x: (ns: number) => number;
  readonly ns: (x: number) => number;
}

export function timeScale(view: Span, width: number): TimeScale {
  const left = gutterWidth(width);
  const right = Math.max(width - plotRight, left + 1);
  const { fromNs, toNs } = view;
  const nsPerPx = (toNs - fromNs) / (right - left);
  const x = (ns: number): number => left + (ns - fromNs) / nsPerPx;
  return { left, right, fromNs, toNs, nsPerPx, x, ns: (at) => fromNs + (at - left) * nsPerPx };
}
