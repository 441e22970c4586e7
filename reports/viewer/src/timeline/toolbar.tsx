// The controls above the timeline: whether it has a lane (a horizontal band) for each client, key or node, the key
// filter, the search and the zoom. The legend below the timeline is here too.
import type { ComponentChildren } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { showOperation, showViolation } from "../show-in-timeline.js";
import { asInFile, count } from "../format.js";
import { byName } from "../../../order.js";
import type { MarkRecord } from "../../../payload.js";
import { badgeOf, hasStatus, type Run } from "../run.js";
import { functionColour } from "../palette.js";
import { search, whyNothingFound } from "../search.js";
import { Button, Swatch } from "../components.js";
import { laneKindsOf, useView, type RunViewProperties, type ViewModel } from "../view.js";

/** The search starts when typing has paused for this long. */
const searchDelayMs = 160;

/** A hook that returns the indices of the operations that match the search box, or null if the box is empty. */
export function useSearch({ run, viewModel }: RunViewProperties): Int32Array | null {
  const query = useView(viewModel, (view) => view.query);
  const [found, setFound] = useState<Int32Array | null>(null);
  useEffect(() => {
    if (query.trim() === "") return setFound(null);
    const stop = new AbortController();
    const timer = setTimeout(() => {
      void search(run, query, stop.signal).then((rows) => {
        if (rows !== null) setFound(rows);
      });
    }, searchDelayMs);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [query, run]);
  return found;
}

interface Properties extends RunViewProperties {
  /** The indices of the operations that the search has found, or null without a search. */
  readonly found: Int32Array | null;
}

function SearchBox({ run, viewModel, found }: Properties) {
  const query = useView(viewModel, (view) => view.query);
  // `pinned` is the index of the selected operation, and `matchIndex` is its position among the matches, or -1.
  const pinned = useView(viewModel, (view) => view.pinned);
  const matchIndex = found === null || pinned === null ? -1 : found.indexOf(pinned);
  const hasNoMatch = found === null || found.length === 0;
  const problem = useMemo(() => (found?.length === 0 ? whyNothingFound(run, query) : null), [run, found]);

  const showMatch = (direction: 1 | -1): void => {
    if (found === null || found.length === 0) return;
    const from = pinned ?? -1;
    const next = direction === 1 ? found.find((row) => row > from) : found.findLast((row) => row < from);
    // After the last match, the search wraps around to the first, and the other way round.
    showOperation(viewModel, run, next ?? found.at(direction === 1 ? 0 : -1) ?? 0);
  };

  return (
    <div class="search" role="search">
      <label class="hidden" for="search">
        Search operations
      </label>
      <input
        id="search"
        type="search"
        placeholder="search: 17, key:k3, process:5, outcome:info, get …"
        value={query}
        autocomplete="off"
        spellcheck={false}
        onInput={(event) => viewModel.set({ query: event.currentTarget.value })}
        onKeyDown={(event) => {
          if (event.key === "Enter") showMatch(event.shiftKey ? -1 : 1);
          else if (event.key === "Escape") {
            viewModel.set({ query: "" });
            event.currentTarget.blur();
          } else return;
          event.preventDefault();
        }}
      />
      <Button disabled={hasNoMatch} onClick={() => showMatch(-1)} aria-label="Previous match">
        ‹
      </Button>
      <Button disabled={hasNoMatch} onClick={() => showMatch(1)} aria-label="Next match">
        ›
      </Button>
      <output class="muted" for="search">
        {problem}
        {found !== null &&
          problem === null &&
          (matchIndex >= 0 ? `${count(matchIndex + 1)} of ${count(found.length)}` : `${count(found.length)} found`)}
      </output>
    </div>
  );
}

const zooms: readonly (readonly [sign: string, label: string, zoom: (viewModel: ViewModel) => void])[] = [
  ["+", "Zoom in (+)", (viewModel) => viewModel.zoom(0.5)],
  ["−", "Zoom out (-)", (viewModel) => viewModel.zoom(2)],
  ["all", "Show all of the run (0)", (viewModel) => viewModel.showAll()],
];

export function Toolbar({ run, viewModel, found, children }: Properties & { readonly children: ComponentChildren }) {
  const lanes = useView(viewModel, (view) => view.lanes);
  const key = useView(viewModel, (view) => view.key);
  const keys = useMemo(
    () => run.operations.keys.map((name, index) => ({ name, index })).sort((a, b) => byName(a.name, b.name)),
    [run],
  );
  return (
    <div class="toolbar">
      <fieldset class="segments">
        <legend class="hidden">Lanes by</legend>
        {laneKindsOf(run).map((kind) => (
          <label key={kind} class={kind === lanes ? "on" : ""}>
            <input
              type="radio"
              name="lanes"
              value={kind}
              checked={kind === lanes}
              onChange={() => viewModel.set({ lanes: kind })}
            />
            by {kind}
          </label>
        ))}
      </fieldset>
      <label class="select">
        <span class="hidden">Key</span>
        <select
          value={key === null ? "" : String(key)}
          onChange={(event) =>
            viewModel.set({ key: event.currentTarget.value === "" ? null : Number(event.currentTarget.value) })
          }
        >
          <option value="">all keys</option>
          {keys.map(({ name, index }) => (
            <option key={index} value={String(index)}>
              key {asInFile(name).slice(0, 60)}
            </option>
          ))}
        </select>
      </label>
      <SearchBox run={run} viewModel={viewModel} found={found} />
      <div class="buttons">
        {run.payload.verdict.violations.length > 0 && (
          <Button class="to-violation" onClick={() => showViolation(run, viewModel)}>
            Go to the violation
          </Button>
        )}
        {zooms.map(([sign, label, zoom]) => (
          <Button key={sign} onClick={() => zoom(viewModel)} aria-label={label}>
            {sign}
          </Button>
        ))}
      </div>
      {children}
    </div>
  );
}

/**
 * The signs that `draw-head.ts` draws for marks, which are small events such as the exit of a node. Each entry has the
 * sign, a predicate for the marks that get it, and its meaning.
 */
const markSigns: readonly (readonly [string, (mark: MarkRecord) => boolean, string])[] = [
  ["◆", ({ what }) => what === "leader-change", "another leader"],
  ["▽", ({ node, what, expected }) => node !== null && what === "exited" && expected, "node stopped by a fault"],
  ["▲", ({ what }) => what === "started", "node started"],
  ["!", ({ node }) => node === null, "runner lag, or a note from Minos"],
];

export function Legend({ run }: { readonly run: Run }) {
  const functions = run.operations.functions;
  return (
    <ul class="legend" aria-label="Legend">
      {functions.map((name) => (
        <li key={name}>
          <Swatch colour={functionColour(name)} /> {name}
        </li>
      ))}
      <li>
        <span class="swatch swatch-fail">✕</span> fail (definite)
      </li>
      <li>
        <span class="swatch swatch-info" /> info (indeterminate), open to the end
      </li>
      <li>
        <Swatch colour="fault" /> fault
      </li>
      {run.cores.length > 0 && (
        <li>
          <span class="badge">{badgeOf(run, 1)}</span> the violation
        </li>
      )}
      {run.payload.groups.length > 0 && hasStatus(run) && (
        <li>
          <Swatch colour="leader" /> claims leadership, with this ballot
        </li>
      )}
      {markSigns
        .filter(([, matches]) => run.payload.marks.some(matches))
        .map(([sign, , meaning]) => (
          <li key={sign}>
            <span class="mark-sign">{sign}</span> {meaning}
          </li>
        ))}
    </ul>
  );
}
