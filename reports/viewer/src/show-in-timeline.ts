// What a click in another section does to the timeline: it selects an operation, or moves the view.
import { isOnKey } from "../../encoding/columns.js";
import { operationOf, type Run } from "./run.js";
import type { ViewModel } from "./view.js";

/** An operation counts as too narrow to be seen if it takes less than this share of the time in view. */
const minVisibleShare = 0.002;

/** Selects the operation with the index `row`. If it is out of view or too narrow, the view moves to it. */
export function showOperation(viewModel: ViewModel, run: Run, row: number): void {
  const { callNs, endNs } = operationOf(run, row);
  const tookNs = (endNs ?? callNs) - callNs;
  const { fromNs, toNs, key } = viewModel.view;
  if (!isOnKey(run.operations, row, key)) viewModel.set({ key: null });

  const spanNs = toNs - fromNs;
  const isVisible = callNs >= fromNs && callNs <= toNs && tookNs / spanNs >= minVisibleShare;
  if (!isVisible) {
    // Zoom in until the operation fills a twentieth of the view, but to no less than 4 ms. Never zoom out.
    const newSpanNs = Math.min(spanNs, Math.max(tookNs * 20, 4e6));
    viewModel.show(callNs - newSpanNs * 0.45, callNs + newSpanNs * 0.55);
  }
  viewModel.set({ pinned: row });
}

/** Shows the violation with this index and some time around it, and selects its last operation. */
export function showViolation(run: Run, viewModel: ViewModel, index = 0): void {
  const violation = run.payload.verdict.violations[index];
  if (violation === undefined) return;

  const callsNs = violation.operations.map((row) => run.operations.callNs[row] ?? 0);
  const toNs = violation.window?.toNs ?? Math.max(violation.timeNs ?? 0, ...callsNs);
  const fromNs = Math.min(toNs, ...callsNs);
  const marginNs = Math.max((toNs - fromNs) * 0.3, 5e6);
  viewModel.set({ key: null, violation: index });
  viewModel.show(fromNs - marginNs, toNs + marginNs);

  const last = violation.operations.at(-1);
  if (last !== undefined) viewModel.set({ pinned: last });
}
