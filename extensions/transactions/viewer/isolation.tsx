// The parts of the report about transactions: the picture of an anomaly, which is a cycle of dependencies, and the
// section "Isolation", which says which isolation levels the history satisfies.
import { useMemo } from "preact/hooks";
import { isolationOf } from "../../../reports/verdict-labels.js";
import { showOperation, showViolation } from "../../../reports/viewer/src/show-in-timeline.js";
import { plural } from "../../../reports/viewer/src/format.js";
import { operationOf, type Run } from "../../../reports/viewer/src/run.js";
import { Table } from "../../../reports/viewer/src/table.js";
import { elementOf, Section, State, useWidth } from "../../../reports/viewer/src/components.js";
import { Disclosure, useFlag } from "../../../reports/viewer/src/choices.js";
import type { RunViewProperties } from "../../../reports/viewer/src/view.js";
import { drawCycle } from "./drawing.js";
import { initialBoxCount, conclusionOf, layOutCycle, nameOfTransaction } from "./layout.js";
import { levelSets } from "./levels.js";
import { counterexampleOf, type Counterexample } from "../counterexample.js";
import { levelMeanings, levelName } from "../../../reports/viewer/src/level-meanings.js";
import type { CounterexampleProperties } from "../../../reports/viewer/src/sections/panels.js";

const states = { true: "holds", false: "fails", unknown: "undecided" } as const;

interface Properties extends RunViewProperties {
  readonly example: Counterexample;
}

/** The drawing of a cycle, with a transparent button over each box. */
function CyclePicture({ run, viewModel, example }: Properties) {
  const [holder, availableWidth] = useWidth();
  const [showsAll, setShowsAll] = useFlag("whole-cycle");
  const maxBoxes = showsAll ? example.transactions.length : initialBoxCount;
  const width = Math.max(availableWidth, 280);
  const layout = useMemo(() => layOutCycle(example, width, maxBoxes), [example, width, maxBoxes]);

  const show = (operation: number): void => {
    // An anomaly that the checked level allows is not among the violations. The index is then -1, so `showViolation`
    // does nothing, and only the transaction is shown. `operation` is the index of that transaction in the history.
    const index = run.payload.verdict.violations.findIndex(({ counterexample }) => counterexample === example);
    showViolation(run, viewModel, index);
    showOperation(viewModel, run, operation);
    viewModel.jumpTo("timeline");
  };

  return (
    <div class="cycle" ref={holder}>
      <svg viewBox={`0 0 ${width} ${layout.height}`} role="group" aria-label={example.name}>
        {drawCycle(layout, (operation) => operationOf(run, operation)).map(elementOf)}
      </svg>
      {layout.boxes.map(({ x, y, width: boxWidth, height, transaction }) => (
        <button
          key={y}
          type="button"
          style={{ left: `${x}px`, top: `${y}px`, width: `${boxWidth}px`, height: `${height}px` }}
          title={
            transaction === null ? "Show all transactions" : `Show ${nameOfTransaction(transaction)} in the timeline`
          }
          onClick={() => (transaction === null ? setShowsAll(true) : show(transaction.index))}
        />
      ))}
    </div>
  );
}

function Anomaly(properties: Properties) {
  const { example } = properties;
  return (
    <figure class="anomaly">
      <p class="sentence value-text">{example.message}</p>
      <CyclePicture {...properties} />
      <figcaption>
        <strong>{conclusionOf(example)}</strong>
        <p class="muted">
          Each box is a transaction. Click it to find it in the timeline.
          {!example.verified && " The separate verifier has not confirmed this example."}
        </p>
      </figcaption>
    </figure>
  );
}

/** The levels that fail and that hold, as short lists that stand beside the picture of an anomaly. */
function LevelSets({ run }: { readonly run: Run }) {
  const { level, levels } = isolationOf(run.payload.verdict) ?? {};
  if (level === undefined) return null;
  return (
    <div class="level-sets">
      <h4>Checked for: {levelName(level)}</h4>
      <p>{levelMeanings[level]}</p>
      {levelSets(levels).map((set) => (
        <div key={set.title}>
          <h4>
            <State valid={set.valid} text={`${set.title} in this history`} />
          </h4>
          <ul>
            {set.levels.map((setLevel) => (
              <li key={setLevel} title={levelMeanings[setLevel]}>
                {levelName(setLevel)}
              </li>
            ))}
          </ul>
        </div>
      ))}
      <a href="#isolation">What each level means</a>
    </div>
  );
}

export function ViolationOfLevel({ run, viewModel, violation, isFirst }: CounterexampleProperties) {
  const example = counterexampleOf(violation);
  if (example === undefined) return null;
  return (
    <div class="beside-levels">
      <Anomaly run={run} viewModel={viewModel} example={example} />
      {isFirst && <LevelSets run={run} />}
    </div>
  );
}

/** The section with a row for every level, and with the anomalies that the checked level allows but others forbid. */
export function Isolation({ run, viewModel }: RunViewProperties) {
  const { level, levels, allowed = [], assumed = [] } = isolationOf(run.payload.verdict) ?? {};
  if (level === undefined) return null;
  const rows = levelSets(levels).flatMap((set) => set.levels.map((id) => ({ id, valid: set.valid })));
  const holding = rows.filter(({ valid }) => valid === true).length;

  return (
    <Section
      id="isolation"
      title="Isolation"
      about={`the history satisfies ${holding} of ${plural(rows.length, "level")}; the verdict is about ${levelName(level)}`}
    >
      <Table
        rows={rows}
        columns={[
          { name: "answer", cell: ({ valid }) => <State valid={valid} text={states[`${valid}`]} /> },
          {
            name: "level",
            isHead: true,
            cell: ({ id }) => (id === level ? `${levelName(id)} (checked for)` : levelName(id)),
          },
          { name: "meaning", cssClass: "muted", cell: ({ id }) => levelMeanings[id] },
        ]}
      />
      {assumed.length > 0 && <p class="meanwhile muted value-text">Assumptions: {assumed.join(" ")}</p>}
      {allowed
        .flatMap((violation) => counterexampleOf(violation) ?? [])
        .map((example, index) => (
          <Disclosure
            name={`anomaly-${index + 1}`}
            key={example.class}
            class="violation allowed"
            startsOpen={index === 0}
            summary={
              <>
                <h3>
                  Why other levels fail: {example.name} <span class="muted">· class {example.class}</span>
                </h3>
              </>
            }
          >
            <Anomaly run={run} viewModel={viewModel} example={example} />
          </Disclosure>
        ))}
    </Section>
  );
}
