// An anomaly of transactions as a picture, and the isolation levels of the history.
import { useMemo, useState } from "preact/hooks";
import type { Counterexample } from "../../../../checker/index.js";
import { isolationOf } from "../../../verdict-labels.js";
import { jumpToTimeline, showOperation, showViolation } from "../around.js";
import { plural } from "../format.js";
import { operationOf, type Run } from "../load.js";
import { elementOf, Section, State, Table, useWidth } from "../parts.js";
import type { Viewed } from "../view.js";
import { drawCycle } from "./drawing.js";
import { boxesAtFirst, conclusionOf, layOutCycle } from "./layout.js";
import { levelMeanings, levelName, levelSets } from "./levels.js";

const states = { true: "holds", false: "fails", unknown: "undecided" } as const;

interface Properties extends Viewed {
  readonly example: Counterexample;
}

function CyclePicture({ run, viewModel, example }: Properties) {
  const [holder, room] = useWidth();
  const [max, setMax] = useState(boxesAtFirst);
  const width = Math.max(room, 280);
  const layout = useMemo(() => layOutCycle(example, width, max), [example, width, max]);
  const show = (operation: number): void => {
    // An allowed anomaly is not among the violations, so only its transaction is shown.
    const place = run.payload.verdict.violations.findIndex(({ counterexample }) => counterexample === example);
    showViolation(run, viewModel, place);
    showOperation(viewModel, run, operation);
    jumpToTimeline();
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
            transaction === null ? "Show all transactions" : `Show transaction ${transaction.index} in the timeline`
          }
          onClick={() => (transaction === null ? setMax(example.transactions.length) : show(transaction.index))}
        />
      ))}
    </div>
  );
}

export function Anomaly(properties: Properties) {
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

/** The levels in short, to stand beside a picture. */
export function LevelSets({ run }: { readonly run: Run }) {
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
            {set.levels.map((one) => (
              <li key={one} title={levelMeanings[one]}>
                {levelName(one)}
              </li>
            ))}
          </ul>
        </div>
      ))}
      <a href="#isolation">What each level means</a>
    </div>
  );
}

/** The section with every level, and the anomalies that break only other levels than the asked. */
export function Isolation({ run, viewModel }: Viewed) {
  const { level, levels, allowed = [], assumed = [] } = isolationOf(run.payload.verdict) ?? {};
  if (level === undefined) return null;
  const rows = levelSets(levels).flatMap((set) => set.levels.map((one) => ({ one, valid: set.valid })));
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
          { name: "answer", of: ({ valid }) => <State valid={valid} text={states[`${valid}`]} /> },
          {
            name: "level",
            isHead: true,
            of: ({ one }) => (one === level ? `${levelName(one)} (checked for)` : levelName(one)),
          },
          { name: "meaning", cssClass: "muted", of: ({ one }) => levelMeanings[one] },
        ]}
      />
      {assumed.length > 0 && <p class="meanwhile muted value-text">Assumptions: {assumed.join(" ")}</p>}
      {allowed
        .flatMap(({ counterexample }) => counterexample ?? [])
        .map((example, place) => (
          <details key={example.class} class="violation allowed" open={place === 0}>
            <summary>
              <h3>
                Why other levels fail: {example.name} <span class="muted">· class {example.class}</span>
              </h3>
            </summary>
            <Anomaly run={run} viewModel={viewModel} example={example} />
          </details>
        ))}
    </Section>
  );
}
