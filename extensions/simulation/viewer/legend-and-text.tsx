// The texts around the diagram of messages: what it lacks, its legend, and the same events as lines of text for screen readers.
import type { Span } from "../../../reports/viewer/src/faults.js";
import { seconds } from "../../../reports/viewer/src/format.js";
import type { Run } from "../../../reports/viewer/src/run.js";
import { Commands } from "../../../reports/viewer/src/sections/summary.js";
import type { Diagram } from "../trace/diagram.js";
import { traceText } from "../trace/text.js";
import { stretchStyles } from "./styles.js";
import { topics, type InView } from "./in-view.js";

const maxLines = 400;

/** The visible events as lines of text. */
function linesOf({ events }: Diagram, { shown, fromNs, toNs }: InView): readonly string[] {
  const isHidden = (topic: string): boolean =>
    topics.some((choice) => choice.topic === topic && !shown.has(choice.topic));
  const lines: string[] = [];
  for (const event of events) {
    if (event.time_ns < fromNs || event.time_ns > toNs) continue;
    if ((event.what === "send" || event.what === "receive") && isHidden(event.message.topic)) continue;
    if ((event.what === "write" || event.what === "durable") && !shown.has("disk")) continue;
    if (event.what === "log" && !shown.has("log")) continue;
    lines.push(traceText(event));
    if (lines.length === maxLines) break;
  }
  return lines;
}

export function AsText({ diagram, view }: { readonly diagram: Diagram; readonly view: InView }) {
  const lines = linesOf(diagram, view);
  return (
    <>
      <pre tabIndex={0}>{lines.join("\n")}</pre>
      {lines.length === maxLines && <p class="muted">The first {maxLines} lines; minos trace prints all.</p>}
    </>
  );
}

/** Says so if the span in view reaches beyond the part of the trace that the page carries. */
export function MissingEvents({
  run,
  diagram,
  span,
}: {
  readonly run: Run;
  readonly diagram: Diagram;
  readonly span: Span;
}) {
  const firstNs = diagram.events[0]?.time_ns ?? 0;
  const lastNs = diagram.events.at(-1)?.time_ns ?? 0;
  if (diagram.leftOut === 0 || (span.fromNs >= firstNs && span.toNs <= lastNs)) return null;

  const { traceCommand } = run.payload;
  const command = `${traceCommand} --from=${Math.floor(span.fromNs / 1e6)}ms --to=${Math.ceil(span.toNs / 1e6)}ms`;
  return (
    <>
      <p class="missing-events">
        This page has only events from {seconds(firstNs)} to {seconds(lastNs)}.
      </p>
      {traceCommand !== undefined && <Commands commands={[{ label: "inspect", command }]} />}
    </>
  );
}

/** Explains the signs on the lanes, the vertical lines of the nodes. */
export function Legend() {
  const legend = [
    ["leader", "leads"],
    ["candidate", "candidate"],
    ["down", "down"],
    ["paused", "stopped"],
  ] as const;
  return (
    <ul class="legend messages-legend">
      {legend.map(([status, meaning]) => (
        <li key={status}>
          <svg width="11" height="13" aria-hidden="true">
            <rect x="1" y="1" width="9" height="11" {...stretchStyles[status]} />
          </svg>{" "}
          {meaning}
        </li>
      ))}
      <li>▫┃▪ written, then durable</li>
      <li>
        <span class="cross">✕</span> never arrived, or lost in a crash
      </li>
      <li>
        <code>2.n3</code> left of a lane: promised ballot
      </li>
      <li>
        <code>✓5</code> right of it: entries decided
      </li>
    </ul>
  );
}
