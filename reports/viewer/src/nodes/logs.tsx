// Shows the merged log of `log-entries.ts` around the violation, or its end if there is none. A log whose lines have no
// times cannot be merged, and is shown as a block of its own.
import { useMemo, useState } from "preact/hooks";
import { duration, plural, seconds } from "../format.js";
import { isVirtual, type Run } from "../run.js";
import { Button, PlainButton } from "../components.js";
import { logEntries } from "./log-entries.js";

/** Until the reader asks for all lines, the log shows this many before the violation, and `shownAfter` after it. */
const shownBefore = 14;
const shownAfter = 6;

/** `onMoment` is called with the time of a line that the reader clicks. */
export function Logs({ run, onMoment }: { readonly run: Run; readonly onMoment: (ns: number) => void }) {
  const { logs } = run.payload;
  const [showsAll, setShowsAll] = useState(false);
  const entries = useMemo(() => logEntries(run), [run]);
  if (logs.length === 0)
    return (
      <p class="muted">
        {isVirtual(run)
          ? "Nodes of a simulated run write no logs; its messages show what happened inside."
          : "No logs of this run's nodes."}
      </p>
    );

  // The entry of the first violation has the class `cause`.
  const violationIndex = entries.findIndex(({ cssClass }) => cssClass === "cause");
  const middle = violationIndex === -1 ? entries.length - 1 : violationIndex;
  const first = showsAll ? 0 : Math.max(0, middle - shownBefore);
  const end = showsAll ? entries.length : middle + shownAfter + 1;
  const violationNs = entries[violationIndex]?.timeNs ?? null;
  const shown = entries.slice(first, end);

  return (
    <>
      {entries.length > 0 && (
        <details open>
          <summary>
            {violationNs === null ? "The last log lines" : "Log lines around the violation"}, with what Minos saw
          </summary>
          {shown.length < entries.length && (
            <p>
              <Button onClick={() => setShowsAll(true)}>Show all {plural(entries.length, "line")}</Button>
            </p>
          )}
          {/* The column of names is as wide as the longest name, at about 0.62 em for each letter. */}
          <ol
            class="log-lines"
            style={{ "--name-width": `${0.62 * Math.max(0, ...logs.map(({ node }) => node.length))}em` }}
          >
            {shown.map(({ timeNs, who, text, cssClass }, index) => (
              <li key={first + index} class={cssClass === "cause" ? "at-cause" : cssClass}>
                <PlainButton onClick={() => onMoment(timeNs)}>{seconds(timeNs)}</PlainButton>
                <span class="since">
                  {violationNs === null || cssClass === "cause" ? "" : signedDuration(timeNs - violationNs)}
                </span>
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

const signedDuration = (ns: number): string => (ns < 0 ? `−${duration(-ns)}` : `+${duration(ns)}`);
