// The section "Matrix" (../cells/page/content.ts): the finds, one table of cells at a time, and the diagram of the chosen cell.
// The cell is the only choice that the address holds, because it also decides which table shows.
import { useLayoutEffect, useState } from "preact/hooks";
import { useChoice } from "../../../reports/viewer/src/choices.js";
import { Button, PlainButton, Prose, Section } from "../../../reports/viewer/src/components.js";
import type { PanelComponent } from "../../../reports/viewer/src/sections/panels.js";
import { useView, type RunViewProperties } from "../../../reports/viewer/src/view.js";
import { cellsOf, matrixId, unpackedWay } from "../cells/page/content.js";
import type { MatrixContent, MatrixTable, Stage } from "../cells/page/content.js";
import { CellSign, CellTable, titleOfCell } from "./matrix-table.js";
import { Diagram } from "./ways.js";

const cellChoice = "cell";
const stageTitles: Readonly<Record<Stage, string>> = { first: "One hit", second: "Two hits", load: "Under load" };
/** On a narrower screen, the diagram has no room beside the table, and unfolds below the row of its cell. */
const wideScreen = matchMedia("(min-width: 1100px)");

function useIsWide(): boolean {
  const [isWide, setIsWide] = useState(wideScreen.matches);
  useLayoutEffect(() => wideScreen.addEventListener("change", () => setIsWide(wideScreen.matches)), []);
  return isWide;
}

interface ChoosingProperties {
  readonly content: MatrixContent;
  readonly chosen: number;
  readonly choose: (cell: number) => void;
}

/** The cell that says most about a table. */
function mostTellingOf(table: MatrixTable | undefined, { cells }: MatrixContent): number {
  const positions = table === undefined ? [] : cellsOf(table);
  const firstWith = (outcome: string) => positions.find((position) => cells[position]?.outcome === outcome);
  return firstWith("failed") ?? firstWith("passed") ?? positions[0] ?? 0;
}

function Finds({ content: { finds, cells }, chosen, choose }: ChoosingProperties) {
  return (
    <ol class="matrix-finds">
      {finds.map(({ text, cell }, index) => (
        <li key={index} aria-current={cells[chosen]?.find === index + 1}>
          <PlainButton onClick={() => choose(cell)}>
            <span class="badge">{index + 1}</span>
            <span class="value-text">
              <Prose text={text} />
            </span>
          </PlainButton>
        </li>
      ))}
    </ol>
  );
}

function Tabs({ content, shown, choose }: Omit<ChoosingProperties, "chosen"> & { readonly shown: MatrixTable }) {
  const { ways, tables, cells } = content;
  return (
    <div class="matrix-tabs">
      {[...Map.groupBy(tables, ({ way }) => way)].map(([way, ofWay]) => (
        <div key={way} role="group" aria-label={`Way ${way + 1}`} title={ways[way]}>
          {ways.length > 1 && <span class="muted">Way {way + 1}</span>}
          <span class="segments">
            {ofWay.map((table) => {
              const outcome = cells[mostTellingOf(table, content)]?.outcome ?? "not-tested";
              return (
                <Button
                  key={table.stage}
                  aria-pressed={table === shown}
                  onClick={() => choose(mostTellingOf(table, content))}
                >
                  {stageTitles[table.stage]}
                  {outcome === "failed" && <span class="matrix-remark is-failed">fails</span>}
                  {outcome === "not-tested" && <span class="matrix-remark">not tested</span>}
                </Button>
              );
            })}
          </span>
        </div>
      ))}
    </div>
  );
}

function ChosenCell({ content: { cells, sharedSteps }, chosen }: Omit<ChoosingProperties, "choose">) {
  const cell = cells[chosen];
  if (cell === undefined) return null;

  return (
    <div class={`matrix-cell is-${cell.outcome}`}>
      <p class="value-text" aria-live="polite">
        <strong>{titleOfCell(cell)}.</strong> <Prose text={cell.text} />
      </p>
      {cell.diagrams.map((way, index) => (
        <Diagram
          key={way.id}
          way={unpackedWay(way, sharedSteps)}
          isFailed={cell.outcome === "failed" && index === cell.diagrams.length - 1}
        />
      ))}
    </div>
  );
}

const Legend = ({ hasFinds }: { readonly hasFinds: boolean }) => (
  <p class="matrix-legend muted">
    <span>
      <CellSign outcome="passed" /> passed
    </span>
    <span>
      <CellSign outcome="failed" /> failed
    </span>
    <span>
      <CellSign outcome="not-tested" /> not tested
    </span>
    {hasFinds && (
      <span>
        <span class="matrix-window">1</span> a find, on its cells and on the steps of its window
      </span>
    )}
    <span>An empty place is no cell: that hit is impossible there, or Minos has left it out.</span>
  </p>
);

function Matrix({ content, viewModel }: RunViewProperties & { readonly content: MatrixContent }) {
  const { tables, cells, finds, ways } = content;
  const [named, setNamed] = useChoice(cellChoice);
  const violation = useView(viewModel, (view) => view.violation);
  const isWide = useIsWide();

  const ofFind = (finds.find((find) => find.violation === violation) ?? finds[0])?.cell;
  const isNamed = /^\d+$/.test(named) && Number(named) < cells.length;
  const chosen = isNamed ? Number(named) : (ofFind ?? mostTellingOf(tables[0], content));
  const choose = (cell: number): void => setNamed(String(cell));
  const table = tables.find((candidate) => cellsOf(candidate).includes(chosen));

  if (table === undefined) return null;

  // The cell of a find may be far down, and a diagram that folds up above a cell moves it.
  const chooseAndReveal = (cell: number): void => {
    choose(cell);
    requestAnimationFrame(() => {
      const button = document.querySelector(`[data-cell="${cell}"]`);
      (isWide ? button : button?.closest("tr"))?.scrollIntoView({ block: isWide ? "nearest" : "start" });
    });
  };

  const details = <ChosenCell content={content} chosen={chosen} />;
  return (
    <div class="matrix">
      {finds.length > 0 && <Finds content={content} chosen={chosen} choose={chooseAndReveal} />}
      <div>
        <Tabs content={content} shown={table} choose={choose} />
        <CellTable
          table={table}
          caption={`${stageTitles[table.stage]} on ${ways[table.way] ?? "a way"}`}
          cells={cells}
          chosen={chosen}
          choose={chooseAndReveal}
          belowChosen={!isWide && details}
        />
        <Legend hasFinds={finds.length > 0} />
      </div>
      {isWide && details}
    </div>
  );
}

export const MatrixSection: PanelComponent<MatrixContent> = ({ content, run, viewModel }) => (
  <Section
    id={matrixId}
    title="Matrix"
    about={`${content.summary} Each cell breaks one step of a fresh id. Choose one to see what happened to that id.`}
  >
    <Matrix content={content} run={run} viewModel={viewModel} />
  </Section>
);

/** Leads from the diagram of a find to its cell. */
export function LinkToMatrix({ cell, run, viewModel }: RunViewProperties & { readonly cell: number }) {
  const content = run.payload.panels.find(({ id }) => id === matrixId)?.content as MatrixContent | undefined;
  if (content === undefined) return null;

  const show = (): void => {
    viewModel.choose(`${matrixId}.${cellChoice}`, String(cell));
    viewModel.jumpTo(matrixId);
  };
  return (
    <p class="matrix-link">
      <Button onClick={show}>Show it in the matrix</Button>
      <span class="muted">
        Find {content.cells[cell]?.find} of {content.finds.length}. {content.summary}
      </span>
    </p>
  );
}
