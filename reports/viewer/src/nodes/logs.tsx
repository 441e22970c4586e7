// The nodes' log lines around the violation, between the faults and marks of that time.
import { useMemo, useState } from "preact/hooks";
import { duration, plural, seconds } from "../format.js";
import { isVirtual, type Run } from "../load.js";
import { Button, PlainButton } from "../parts.js";
import { logEntries } from "./log-entries.js";

/** Lines shown at first, before and after the violation. */
const shownBefore = 14;
const shownAfter = 6;

export function Logs({ run, onMoment }: { readonly run: Run; readonly onMoment: (ns: number) => void }) {
  const { logs } = run.payload;
  const [all, setAll] = useState(false);
  const timed = useMemo(() => logEntries(run), [run]);
  if (logs.length === 0)
    return (
      <p class="muted">
        {isVirtual(run)
          ? "Nodes of a simulated run write no logs; its messages show what happened inside."
          : "No logs of this run's nodes."}
      </p>
    );
  const cause = timed.findIndex(({ cssClass }) => cssClass === "cause");
  const middle = cause === -1 ? timed.length - 1 : cause;
  const first = all ? 0 : Math.max(0, middle - shownBefore);
  const end = all ? timed.length : middle + shownAfter + 1;
  const causeNs = timed[cause]?.timeNs ?? null;
  const shown = timed.slice(first, end);
  return (
    <>
      {timed.length > 0 && (
        <details open>
          <summary>
            {causeNs === null ? "The last log lines" : "Log lines around the violation"}, with what Minos saw
          </summary>
          {shown.length < timed.length && (
            <p>
              <Button onClick={() => setAll(true)}>Show all {plural(timed.length, "line")}</Button>
            </p>
          )}
          <ol
            class="log-lines"
            style={{ "--name-width": `${0.62 * Math.max(0, ...logs.map(({ node }) => node.length))}em` }}
          >
            {shown.map(({ timeNs, who, text, cssClass }, at) => (
              <li key={first + at} class={cssClass === "cause" ? "at-cause" : cssClass}>
                <PlainButton onClick={() => onMoment(timeNs)}>{seconds(timeNs)}</PlainButton>
                <span class="since">{causeNs === null || cssClass === "cause" ? "" : sinceText(timeNs - causeNs)}</span>
                <span class="who">{who}</span>
                <span class="value">{text}</span>
              </li>
            ))}
          </ol>
        </details>
      )}
      {logs
        .filter(({ timesNs }) => timesNs === undefined)
        .map(({ node, title, lines }) => (
          <details key={node + title} open={logs.length < 4}>
            <summary>
              log of <span class="value">{node}</span>, {title} ({plural(lines.length, "line")})
            </summary>
            <pre class="log">{lines.join("\n")}</pre>
          </details>
        ))}
    </>
  );
}

const sinceText = (ns: number): string => (ns < 0 ? `−${duration(-ns)}` : `+${duration(ns)}`);
