// The section "Timeline", which shows every operation as a bar from its call to its answer. This file renders the
// elements and handles the keys. `controller.ts` draws on the canvases, and handles the pointer.
import { useEffect, useRef, useState } from "preact/hooks";
import { outcomes } from "../../../encoding/columns.js";
import { showOperation, showViolation } from "../show-in-timeline.js";
import { count, plural, seconds } from "../format.js";
import type { FaultSpan } from "../faults.js";
import { labelOf } from "../describe-operation.js";
import { operationOf, type Run } from "../run.js";
import { handleKey, navigationKeys } from "../navigate.js";
import { TextAlternative, Section } from "../components.js";
import { useView, type RunViewProperties, type ViewModel } from "../view.js";
import { timeline, TimelineController, type HoverTarget } from "./controller.js";
import { Details, InView, Tooltip } from "./details.js";
import { Export } from "./export.js";
import { calledBefore } from "./rows.js";
import { Legend, Toolbar, useSearch } from "./toolbar.js";

/**
 * Selects the next or the previous operation in the same row of the timeline as the selected operation. If nothing is
 * selected, it selects the first operation in view of the top row.
 */
function selectNeighbour(run: Run, viewModel: ViewModel, controller: TimelineController, direction: 1 | -1): void {
  const { pinned, fromNs } = viewModel.view;
  const row = pinned === null ? undefined : controller.layout.rows[controller.layout.rowOf[pinned] ?? -1];
  if (pinned === null || row === undefined) {
    const first = controller.layout.rows.find((candidate) => candidate.operations.length > 0);
    if (first === undefined) return;
    const index = calledBefore(run.operations, fromNs, first.operations);
    const operation = first.operations[Math.min(index, first.operations.length - 1)];
    if (operation !== undefined) showOperation(viewModel, run, operation);
    return;
  }
  const next = row.operations[row.operations.indexOf(pinned) + direction];
  if (next !== undefined) showOperation(viewModel, run, next);
}

/** Zooms to the nearest fault after, or before, the middle of the view. */
function showNextFault({ faults }: Run, viewModel: ViewModel, direction: 1 | -1): void {
  const middle = (viewModel.view.fromNs + viewModel.view.toNs) / 2;
  const distance = ({ fromNs, toNs }: FaultSpan): number => ((fromNs + toNs) / 2 - middle) * direction;
  const isAhead = (span: FaultSpan): boolean => distance(span) > 1;
  const next = direction === 1 ? faults.find(isAhead) : faults.findLast(isAhead);
  if (next !== undefined) viewModel.showAround(next.fromNs, next.toNs);
}

/** What a screen reader says of the picture as a whole. */
function summaryOf(run: Run): string {
  const { counts, faults } = run.payload.summary;
  return (
    `Timeline of ${plural(run.operations.count, "operation")} over ${seconds(run.endNs, 1)}: ${count(counts.ok)} ok, ${count(counts.fail)} failed, ` +
    `${count(counts.info)} indeterminate, under ${plural(faults.confirmed, "fault")}. Keys: plus and minus zoom, arrows move, ` +
    `N and P select the next and previous operation, F the next fault, V the violation, 0 the whole run. A table of the operations in view follows.`
  );
}

export function Timeline({ run, viewModel }: RunViewProperties) {
  const plot = useRef<HTMLDivElement>(null);
  const [hovered, setHovered] = useState<HoverTarget | null>(null);
  // `pinned` is the index of the selected operation, and `found` holds the indices of the search's matches.
  const pinned = useView(viewModel, (view) => view.pinned);
  const found = useSearch({ run, viewModel });

  useEffect(() => {
    if (plot.current !== null) timeline.current = new TimelineController(run, viewModel, plot.current, setHovered);
  }, []);

  useEffect(() => timeline.current?.setMatches(found), [found]);

  useEffect(() => {
    if (pinned !== null) timeline.current?.reveal(pinned);
  }, [pinned]);

  const onKeyDown = (event: KeyboardEvent): void => {
    const controller = timeline.current;
    if (controller === null) return;
    handleKey(event, {
      ...navigationKeys(viewModel, event.shiftKey),
      n: () => selectNeighbour(run, viewModel, controller, 1),
      p: () => selectNeighbour(run, viewModel, controller, -1),
      f: () => showNextFault(run, viewModel, 1),
      F: () => showNextFault(run, viewModel, -1),
      v: () => showViolation(run, viewModel),
      Enter: () => pinned !== null && showOperation(viewModel, run, pinned),
      Escape: () => viewModel.set({ pinned: null }),
    });
  };

  const selected = operationOf(run, pinned ?? 0);
  const tooltip = hovered !== null && <Tooltip run={run} target={hovered} width={plot.current?.clientWidth ?? 800} />;
  const about = (
    <span class="keys">
      wheel or <kbd>+</kbd> <kbd>−</kbd> zoom · drag or <kbd>←</kbd> <kbd>→</kbd> move · <kbd>n</kbd> <kbd>p</kbd>{" "}
      operation · <kbd>f</kbd> fault · <kbd>v</kbd> violation · <kbd>/</kbd> search
    </span>
  );

  return (
    <Section id="timeline" title="Timeline" about={about}>
      <Toolbar run={run} viewModel={viewModel} found={found}>
        <Export run={run} viewModel={viewModel} found={found} />
      </Toolbar>
      <div ref={plot} class="plot" style={{ position: "relative" }}>
        <canvas class="overview" aria-hidden="true" />
        <div
          id="timeline-lanes"
          class="timeline-focus"
          tabIndex={0}
          data-takes-focus
          role="application"
          aria-label={summaryOf(run)}
          onKeyDown={onKeyDown}
        >
          <div class="head-holder">
            <canvas class="draggable" aria-hidden="true" />
            {hovered?.kind === "spot" && tooltip}
          </div>
          <div class="lanes-holder">
            <div class="scroller">
              <div class="draggable">
                <canvas class="sticky" aria-hidden="true" />
                <canvas class="sticky overlay" aria-hidden="true" />
              </div>
            </div>
            {hovered?.kind === "operation" && tooltip}
            {run.operations.count === 0 && <p class="nothing">No client called anything in this run.</p>}
          </div>
        </div>
        <Legend run={run} />
      </div>
      <p class="hidden" role="status" aria-live="polite">
        {pinned === null
          ? ""
          : `${labelOf(run, pinned)}, ${outcomes[selected.outcome]}, process ${selected.process}, called at ${seconds(selected.callNs)}`}
      </p>
      {pinned !== null && <Details run={run} viewModel={viewModel} operation={pinned} />}
      <TextAlternative title="The operations in view as a table">
        <InView run={run} viewModel={viewModel} />
      </TextAlternative>
    </Section>
  );
}
