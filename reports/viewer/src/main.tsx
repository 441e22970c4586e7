// The page's entry: decodes the run, renders the sections and keeps the view in the URL.
import { render, type FunctionComponent } from "preact";
import { useEffect } from "preact/hooks";
import "uplot/dist/uPlot.min.css";
import { ofLength, readSections } from "../../sections.js";
import "./style/base.css";
import "./style/tables.css";
import "./style/top.css";
import "./style/why.css";
import "./style/timeline.css";
import "./style/messages.css";
import "./style/media.css";
import { followAddress } from "./deep-link.js";
import { watchScrollers } from "./keyboard-scroll.js";
import { isRecorded, pageClock, payloadElement } from "../../payload.js";
import { isolationOf, verdictNames, verdictTitles } from "../../verdict-labels.js";
import { hasStatus, runOf, type Run } from "./load.js";
import { watchPageScroll } from "./navigate.js";
import { watchPalette } from "./palette.js";
import { Messages } from "./messages/messages.js";
import { Nodes } from "./nodes/nodes.js";
import { Performance } from "./performance/performance.js";
import { Faults } from "./sections/faults.js";
import { Keys } from "./sections/keys.js";
import { Leaders } from "./sections/leaders.js";
import { Environment } from "./sections/run.js";
import { Strength } from "./sections/strength.js";
import { Top, VerdictSign } from "./sections/top.js";
import { Why } from "./sections/why.js";
import { timeline } from "./timeline/controller.js";
import { Timeline } from "./timeline/timeline.js";
import { fromBase64, inflated, showUnreadable } from "./unpack.js";
import { ViewModel, type Viewed } from "./view.js";
import { Isolation } from "./transactions/isolation.js";

/** The page's interface for the benchmark and the tests. */
export interface PageHandle {
  readonly operations: number;
  readonly readyMs: number;
  /** Draws this span of the timeline at once. */
  draw(fromNs: number, toNs: number): void;
  readonly view: () => ViewModel["view"];
  readonly endNs: number;
}

declare global {
  interface Window {
    minos?: PageHandle;
  }
}

type Part = readonly [id: string, title: string, Component: FunctionComponent<Viewed>];

/**
 * The sections of the page, in order. Messages come early only if they explain a violation.
 * A history file says nothing about nodes and faults, so their sections are omitted.
 */
function partsOf(run: Run): readonly Part[] {
  const { plan, verdict, diagram } = run.payload;
  const isKeyless = !hasStatus(run) && run.keyRows.length === 0;
  const isExplained = verdict.violations.length > 0;
  const messages: readonly Part[] = diagram === null ? [] : [["messages", "Messages", Messages]];
  const isolation: readonly Part[] = isolationOf(verdict) === undefined ? [] : [["isolation", "Isolation", Isolation]];
  const clock = pageClock(plan);
  const isTimed = clock.unit === "times" && clock.scale === 1 && clock.origin === 0;
  const ofRuns = (...parts: readonly Part[]): readonly Part[] => (isRecorded(plan) ? [] : parts);
  return [
    ...(isExplained ? [["why", "Why", Why] as const, ...messages] : []),
    ...(isExplained ? [] : isolation),
    ["timeline", "Timeline", Timeline],
    ...(isExplained ? isolation : []),
    ...(isTimed ? [["performance", "Latency", Performance] as const] : []),
    ...(isExplained ? [] : messages),
    ...ofRuns(["faults", "Faults", Faults]),
    ...(isolation.length > 0 || isKeyless ? [] : [["keys", "Keys", Keys] as const]),
    ...(isolation.length > 0 && verdict.strength.length === 0
      ? []
      : [["strength", "Test strength", Strength] as const]),
    ...ofRuns(["nodes", "Nodes", Nodes]),
    ...(hasStatus(run) ? ofRuns(["leaders", "Leaders", Leaders]) : []),
    ...ofRuns(["environment", "Run", Environment]),
  ];
}

function focusSearch(event: KeyboardEvent): void {
  const { target } = event;
  if (event.key !== "/" || (target instanceof HTMLElement && /^(input|select|textarea)$/i.test(target.tagName))) return;
  event.preventDefault();
  document.querySelector<HTMLInputElement>("#search")?.focus();
}

/** It is rendered once and stays, as do its sections. So they never remove their listeners. */
function Page({ run, viewModel }: Viewed) {
  const { valid } = run.payload.verdict;
  const parts = partsOf(run);
  useEffect(() => {
    addEventListener("keydown", focusSearch);
    followAddress(run, viewModel);
    requestAnimationFrame(() => {
      document.documentElement.dataset["ready"] = "true";
      window.minos = {
        operations: run.operations.count,
        readyMs: performance.now(),
        endNs: run.endNs,
        view: () => viewModel.view,
        draw: (fromNs, toNs) => {
          viewModel.show(fromNs, toNs);
          timeline.current?.draw();
        },
      };
    });
  }, []);
  return (
    <div id="top">
      <a class="skip" href="#timeline-lanes">
        Skip to the timeline
      </a>
      <Top run={run} viewModel={viewModel} />
      <nav class="sections" aria-label="Sections">
        <a href="#top" class={`nav-verdict verdict-${verdictNames[`${valid}`]}`}>
          <VerdictSign valid={valid} size={18} /> {verdictTitles[`${valid}`]}
        </a>
        {parts.map(([id, title]) => (
          <a key={id} href={`#${id}`}>
            {title}
          </a>
        ))}
      </nav>
      <main>
        {parts.map(([id, , Component]) => (
          <Component key={id} run={run} viewModel={viewModel} />
        ))}
      </main>
    </div>
  );
}

/** Reads the run's data from the page. */
async function loadRun(): Promise<Run> {
  const element = document.querySelector(`#${payloadElement}`);
  if (element === null) throw new Error("this page carries no run: it is the empty viewer");
  const data = fromBase64(element.textContent ?? "");
  // Free the largest string of the page.
  element.remove();
  const sections = readSections(data).map(async ({ length, bytes }) =>
    ofLength(length, new Uint8Array(await inflated(bytes).arrayBuffer())),
  );
  return runOf(await Promise.all(sections));
}

const app = document.querySelector<HTMLElement>("#app");
if (app !== null) {
  loadRun().then((run) => {
    app.replaceChildren();
    watchPalette();
    watchPageScroll();
    watchScrollers(app);
    render(<Page run={run} viewModel={new ViewModel(run.endNs)} />, app);
  }, showUnreadable);
}
