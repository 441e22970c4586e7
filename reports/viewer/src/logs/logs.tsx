// The section "Logs": the complete logs of all nodes, merged with the faults, the changes of leader and the operations
// of the violation. The reader can search it, and filter it by node and by level. It shows the range of time that the
// timeline shows, so zooming there narrows the log.
import { useEffect, useMemo, useState } from "preact/hooks";
import { messageOf } from "../../../../common/message-of.js";
import { logEntriesOf, type LogTable } from "../../../logs/entries.js";
import { logLevels, type LogLevel } from "../../../logs/line.js";
import { dataElements } from "../../../payload.js";
import { useChoice, useList, useOption } from "../choices.js";
import { Button, Section } from "../components.js";
import type { Span } from "../faults.js";
import { count, plural, seconds } from "../format.js";
import { inflated, takeData } from "../unpack.js";
import { Commands } from "../sections/summary.js";
import { useChosenSpan, type SectionProperties } from "../view.js";
import { filtered, rowsOf, type LogFilter } from "./filter.js";
import { LogRows } from "./rows.js";

/** A click on the time of a line selects this much time before and after it. */
const momentMarginNs = 5e8;

const levelLabels: Readonly<Record<LogLevel, string>> = {
  debug: "all levels",
  info: "info and above",
  warning: "warnings and errors",
  error: "only errors",
};

/** The whole run also has the lines of the boot and of the teardown, which no chart shows. */
const allTime: Span = { fromNs: -Infinity, toNs: Infinity };

/** The section "Logs" of a simulated run. */
export function TraceInPlaceOfLogs({ run }: SectionProperties) {
  const { traceCommand } = run.payload;
  return (
    <Section id="logs" title="Logs">
      <p>
        Simulated nodes write no logs. The trace has their messages, writes and changes of state, and the section{" "}
        <a href="#messages">Messages</a> draws a part of it.
      </p>
      {traceCommand !== undefined && <Commands commands={[{ label: "inspect", command: traceCommand }]} />}
    </Section>
  );
}

export function Logs(properties: SectionProperties) {
  const [table, setTable] = useState<LogTable | null>(null);
  const [problem, setProblem] = useState<string | null>(null);

  useEffect(() => {
    const load = async (): Promise<void> => setTable((await inflated(takeData(dataElements.logs)).json()) as LogTable);
    const start = (): void => void load().catch((error: unknown) => setProblem(messageOf(error)));
    // The logs may be far larger than the rest of the page, so they wait until that has been painted.
    requestAnimationFrame(() => setTimeout(start));
  }, []);

  let placeholder = "Reading the logs…";
  if (problem !== null) placeholder = `The logs cannot be read: ${problem}.`;
  else if (table !== null) placeholder = "The nodes of this run have left no logs.";

  return (
    <Section id="logs" title="Logs" about="all nodes in order of time, with what Minos did and saw">
      {table !== null && table.texts.length > 0 ? (
        <LoadedLogs {...properties} table={table} />
      ) : (
        <p class="muted">{placeholder}</p>
      )}
    </Section>
  );
}

function LoadedLogs({ run, story, viewModel, table }: SectionProperties & { readonly table: LogTable }) {
  const entries = useMemo(() => logEntriesOf(run, table), [run, table]);
  const span = useChosenSpan(viewModel);
  const [query, setQuery] = useChoice("find");
  const [nodes, setNodes] = useList("nodes");
  const [level, setLevel] = useOption("level", logLevels);
  const filter: LogFilter = useMemo(
    () => ({ ...(span ?? allTime), query, nodes, level }),
    [span, query, nodes.join(), level],
  );

  const matches = useMemo(() => filtered(entries, filter), [entries, filter]);
  const rows = useMemo(() => rowsOf(matches, filter), [matches, filter]);
  // The list begins at the violation, or else at the end of the run. If that moment is out of range, it begins at its top.
  const focusNs = story?.toNs ?? run.endNs;
  const anchor = focusNs > filter.toNs ? 0 : rows.findLastIndex(({ timeNs }) => timeNs <= focusNs);

  const { fromNs, toNs } = filter;
  const toggleNode = (node: string): void =>
    setNodes(nodes.includes(node) ? nodes.filter((other) => other !== node) : [...nodes, node]);
  const lineCount = matches.reduce((sum, { type }) => sum + Number(type === "line"), 0);
  const isWholeRun = fromNs === -Infinity;

  return (
    <>
      <div class="log-filters">
        <input
          type="search"
          placeholder="Search the logs"
          aria-label="Search the logs"
          value={query}
          onInput={(event) => setQuery(event.currentTarget.value)}
        />
        <div role="group" aria-label="Show only these nodes">
          {table.nodes.map((node) => (
            <Button key={node} aria-pressed={nodes.includes(node)} onClick={() => toggleNode(node)}>
              {node}
            </Button>
          ))}
        </div>
        <select aria-label="Level" value={level} onChange={(event) => setLevel(event.currentTarget.value as LogLevel)}>
          {logLevels.map((option) => (
            <option key={option} value={option}>
              {levelLabels[option]}
            </option>
          ))}
        </select>
        <div role="group" aria-label="Range of time">
          {story && (
            <Button onClick={() => viewModel.showAround(story.fromNs, story.toNs)}>Around the violation</Button>
          )}
          <Button disabled={isWholeRun} onClick={() => viewModel.showAll()}>
            The whole run
          </Button>
        </div>
      </div>
      <p class="log-status muted" role="status">
        {count(lineCount)} of {plural(table.texts.length, "line")}
        {isWholeRun ? "" : `, from ${seconds(fromNs)} to ${seconds(toNs)}`}. {table.notes.join(" ")}
      </p>
      {rows.length > 0 && (
        <LogRows
          key={JSON.stringify(filter)}
          rows={rows}
          anchor={Math.max(0, anchor)}
          longestName={Math.max("Minos".length, ...table.nodes.map(({ length }) => length))}
          onMoment={(timeNs) => viewModel.show(timeNs - momentMarginNs, timeNs + momentMarginNs)}
        />
      )}
    </>
  );
}
