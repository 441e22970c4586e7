// The entry of the viewer, the code that runs when a report is opened. It reads the payload (the run's compressed data)
// from the page, decodes it into a `Run`, and renders the verdict and the sections. All sections share one `ViewModel`,
// which holds the span of time in view and the selection. `reports/README.md` defines the terms that the viewer uses.
import { render, type FunctionComponent } from "preact";
import { useEffect } from "preact/hooks";
import "uplot/dist/uPlot.min.css";
import { checkLength, readSections } from "../../encoding/sections.js";
import "./style/base.css";
import "./style/tables.css";
import "./style/top.css";
import "./style/why.css";
import "./style/timeline.css";
import "./style/logs.css";
import "./style/media.css";
import { ChoiceContext } from "./choices.js";
import { followAddress, viewOfAddress } from "./deep-link.js";
import { watchPlace } from "./place.js";
import { watchScrollers } from "./keyboard-scroll.js";
import { dataElements, isRecorded, pageClock } from "../../payload.js";
import type { Story } from "../../story/story.js";
import { isolationOf, verdictNames, verdictTitles } from "../../verdict-labels.js";
import { hasStatus, decodeRun, isVirtual, type Run } from "./run.js";
import { watchPageScroll } from "./navigate.js";
import { watchPalette } from "./palette.js";
import { Logs, TraceInPlaceOfLogs } from "./logs/logs.js";
import { Nodes } from "./nodes/nodes.js";
import { Performance } from "./performance/performance.js";
import { Faults } from "./sections/faults.js";
import { Keys } from "./sections/keys.js";
import { Leaders } from "./sections/leaders.js";
import { Environment } from "./sections/environment.js";
import { Strength } from "./sections/strength.js";
import { FirstScreen, VerdictSign } from "./sections/first-screen.js";
import { Summary } from "./sections/summary.js";
import { Why } from "./sections/why.js";
import { timeline } from "./timeline/controller.js";
import { Timeline } from "./timeline/timeline.js";
import { inflated, showUnreadable, takeData } from "./unpack.js";
import { ViewModel, type SectionProperties } from "./view.js";
import { componentOf } from "./sections/panels.js";

/** What the page offers as `window.minos`, for the benchmark and the browser tests. */
export interface PageHandle {
  /** The number of operations in the report. */
  readonly operations: number;
  /** The time from opening the page until its first frame. */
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

interface PageSection {
  /** The id of the section's element, to which the navigation links. */
  readonly id: string;
  readonly title: string;
  readonly Component: FunctionComponent<SectionProperties>;
}

/** The sections that have something to show for this run, in their order on the page. */
function sectionsOf(run: Run): readonly PageSection[] {
  const { plan, verdict, panels } = run.payload;
  const hasViolation = verdict.violations.length > 0;
  const hasIsolation = isolationOf(verdict) !== undefined;
  const hasOnlyTransactions = hasIsolation && verdict.workloads === undefined;
  const hasKeys = !hasOnlyTransactions && (hasStatus(run) || run.keyRows.length > 0);
  // A history file says nothing about nodes and faults, and its times may be only line numbers.
  const wasRunByMinos = !isRecorded(plan);
  const clock = pageClock(plan);
  const hasRealTimes = clock.unit === "times" && clock.scale === 1 && clock.origin === 0;

  const sections: PageSection[] = [];
  const add = (id: string, title: string, Component: PageSection["Component"]): void => {
    sections.push({ id, title, Component });
  };

  // A panel comes before the timeline if it explains the verdict, and otherwise after it.
  if (hasViolation) add("why", "Why", Why);
  for (const panel of panels) if (panel.explains) add(panel.id, panel.title, componentOf(panel));
  add("timeline", "Timeline", Timeline);
  if (wasRunByMinos) add("logs", "Logs", isVirtual(run) ? TraceInPlaceOfLogs : Logs);
  if (wasRunByMinos) add("nodes", "Nodes", Nodes);

  // Without a violation, the first screen has the summary.
  if (hasViolation) add("summary", "Summary", Summary);
  if (hasRealTimes) add("performance", "Latency", Performance);
  for (const panel of panels) if (!panel.explains) add(panel.id, panel.title, componentOf(panel));
  if (wasRunByMinos) add("faults", "Faults", Faults);
  if (hasKeys) add("keys", "Keys", Keys);
  if (!hasIsolation || verdict.strength.length > 0) add("strength", "Test strength", Strength);
  if (wasRunByMinos && hasStatus(run)) add("leaders", "Leaders", Leaders);
  if (wasRunByMinos) add("environment", "Run", Environment);
  return sections;
}

/** The key `/` moves the focus to the search box, unless the reader is typing. */
function focusSearch(event: KeyboardEvent): void {
  const { target } = event;
  const isTyping = target instanceof HTMLElement && /^(input|select|textarea)$/i.test(target.tagName);
  if (event.key !== "/" || isTyping) return;
  event.preventDefault();
  document.querySelector<HTMLInputElement>("#search")?.focus();
}

/** The page and its sections are mounted once and never removed, so their effects need not remove their listeners. */
function Page({ run, story, viewModel }: SectionProperties) {
  const { valid } = run.payload.verdict;
  const sections = sectionsOf(run);

  useEffect(() => {
    addEventListener("keydown", focusSearch);
    followAddress(run, viewModel);
    watchPlace(viewModel);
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
      <a class="skip" href="#timeline">
        Skip to the timeline
      </a>
      <FirstScreen run={run} story={story} viewModel={viewModel} />
      <nav class="sections" aria-label="Sections">
        <a href="#top" class={`nav-verdict verdict-${verdictNames[`${valid}`]}`}>
          <VerdictSign valid={valid} size={18} /> {verdictTitles[`${valid}`]}
        </a>
        {sections.map(({ id, title }) => (
          <a key={id} href={`#${id}`}>
            {title}
          </a>
        ))}
      </nav>
      <main>
        {sections.map(({ id, Component }) => (
          <Component key={id} run={run} story={story} viewModel={viewModel} />
        ))}
      </main>
    </div>
  );
}

/** Reads the run's data from the page. */
async function loadRun(): Promise<{ readonly run: Run; readonly story: Story | null }> {
  const sections = readSections(takeData(dataElements.payload)).map(async ({ length, bytes }) =>
    checkLength(length, new Uint8Array(await inflated(bytes).arrayBuffer())),
  );
  const run = decodeRun(await Promise.all(sections));
  return { run, story: (await inflated(takeData(dataElements.story)).json()) as Story | null };
}

const app = document.querySelector<HTMLElement>("#app");
if (app !== null) {
  loadRun().then(({ run, story }) => {
    app.replaceChildren();
    watchPalette();
    watchPageScroll();
    watchScrollers(app);
    const viewModel = new ViewModel(run.endNs);
    viewModel.set(viewOfAddress(run));
    render(
      <ChoiceContext.Provider value={{ viewModel, scope: "top" }}>
        <Page run={run} story={story} viewModel={viewModel} />
      </ChoiceContext.Provider>,
      app,
    );
  }, showUnreadable);
}
