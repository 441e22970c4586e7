// The section "Why", which explains each violation. It draws the core, the few operations that contradict each other,
// and gives a sentence for each arrow between them. A violation of isolation is drawn as a cycle of transactions.
import { asWritten } from "../../../../history/canonical.js";
import { useMemo } from "preact/hooks";
import type { Violation } from "../../../../checker/index.js";
import { OperationsTable, withNeighbours } from "../operations-table.js";
import { showViolation } from "../show-in-timeline.js";
import { plural, seconds } from "../format.js";
import { Button, Drawing, Prose, Section } from "../components.js";
import { ChoiceScope, Disclosure, useFlag } from "../choices.js";
import { sideBySideHeight, sideBySideShapes } from "../side-by-side.js";
import type { View, RunViewProperties, SectionProperties } from "../view.js";
import { coreOperations, describeEdge, edgesOf, type CoreOperation } from "../core.js";
import { coreHeight, coreShapes } from "../core-drawing.js";
import { Orders, Guarantees } from "./partial-orders.js";
import { keysOf } from "../../../encoding/columns.js";
import { isAboutKey, isLoss, nameOf } from "../../../verdict-labels.js";
import { badgeOf, coreOf } from "../run.js";
import { placeOfViolation } from "../place.js";
import { promiseOf } from "../facts.js";
import { SourcedStatement } from "./sourced.js";
import { counterexampleViews, Figure } from "./panels.js";

/** The section shows this many violations until the reader asks for all. */
const initiallyShown = 20;

interface ViolationProperties extends RunViewProperties {
  readonly violation: Violation;
}

const shortKey = ({ key }: Violation): string => asWritten(key).slice(0, 200);

/** The picture of a core, the reasons for its arrows, and the operations around it. */
function CoreExplanation({
  run,
  viewModel,
  violation,
  core,
}: ViolationProperties & { readonly core: readonly CoreOperation[] }) {
  const { explanation } = violation;
  const edges = useMemo(() => edgesOf(run, core), [run, core]);
  const nearby = useMemo(() => withNeighbours(run, coreOf(violation), 8, 6), [run, violation]);
  const numbers = new Map(core.map(({ operation, number }) => [operation, number]));
  // The culprit is the operation whose answer is impossible. If the checker names none, the last one is highlighted.
  const culprit = violation.culprit ?? violation.operations.at(-1);
  // A checker that has proved that no valid order exists gives its proof (`certificate`) or a culprit.
  const isAboutOrder = (violation.certificate ?? violation.culprit) !== undefined;
  const onKey = isAboutKey(violation) ? ` on key ${shortKey(violation)}` : "";

  return (
    <>
      <Drawing
        height={coreHeight(run, core)}
        label={violation.message}
        shapes={(width) => coreShapes(run, core, culprit, width)}
      />
      <ol class="edges">
        {edges.map((edge) => (
          <li key={`${edge.kind}${edge.from.number}-${edge.to.number}`}>
            <span class="badge">{badgeOf(run, edge.from.number)}</span>
            <span class="muted" aria-hidden="true">
              {edge.kind === "precedes" ? " → " : " ⇢ "}
            </span>
            <span class="badge">{badgeOf(run, edge.to.number)}</span>{" "}
            <span class="value-text">{describeEdge(run, edge)}</span>
          </li>
        ))}
        {isAboutOrder && (
          <li class="conclusion">
            No order of {core.length === 1 ? "this operation" : `these ${core.length} operations`} explains every
            answer: that is the violation.
          </li>
        )}
      </ol>
      {explanation !== undefined && (
        <>
          <Orders run={run} viewModel={viewModel} explanation={explanation} numbers={numbers} />
          {!isLoss(violation) && <Guarantees run={run} explanation={explanation} />}
        </>
      )}
      <Disclosure
        name="around"
        class="alternative"
        startsOpen={explanation === undefined && (violation.key === null || isAboutKey(violation))}
        summary={
          <>
            All operations around it{violation.key !== null && " on this key"} ({nearby.length})
          </>
        }
      >
        <OperationsTable
          run={run}
          viewModel={viewModel}
          rows={nearby}
          caption={`Around it${onKey}: its operations are numbered`}
          marked={numbers}
        />
      </Disclosure>
    </>
  );
}

interface DetailsProperties extends ViolationProperties, SectionProperties {
  readonly index: number;
  /** Whether the story at the top of the page has quoted the violation's message already. */
  readonly isQuoted: boolean;
}

/** One violation. Only the first is expanded at the start. */
function ViolationDetails({ run, story, viewModel, violation, index, isQuoted }: DetailsProperties) {
  const { counterexample, sideBySide, known } = violation;
  const figure = story?.furtherFigures?.find((further) => further.violation === index);
  // A counterexample is a cycle of transactions, which has its own picture.
  const core = useMemo(() => (counterexample === undefined ? coreOperations(run, violation) : []), [run, violation]);

  // `keyIndex` is the key to which the button "Show only this key there" limits the timeline: the violation's key, or
  // else the first key of the core's first operation.
  const keyText = JSON.stringify(violation.key);
  const coreKeys = keysOf(run.operations, core[0]?.operation ?? 0);
  const keyIndex = coreKeys.find((key) => run.operations.keys[key] === keyText) ?? coreKeys[0] ?? null;
  const showInTimeline = (filter: Partial<View> = {}): void => {
    showViolation(run, viewModel, index);
    viewModel.set(filter);
    viewModel.jumpTo("timeline");
  };

  return (
    <Disclosure
      name="open"
      id={placeOfViolation(index)}
      onOpen={() => viewModel.set({ violation: index })}
      class="violation"
      startsOpen={index === 0}
      summary={
        <>
          <h3>
            {nameOf(violation)}
            {isAboutKey(violation) && counterexample === undefined && (
              <>
                {" "}
                on key <span class="value">{shortKey(violation)}</span>
              </>
            )}
            {violation.timeNs !== null && <span class="muted"> at {seconds(violation.timeNs)}</span>}
            <span class="muted">
              {" "}
              · {counterexample === undefined ? `found by ${violation.checker}` : `class ${violation.class}`}
            </span>
          </h3>
          {!isQuoted && (
            <p class="value-text">{violation.experiment ? <Prose text={violation.message} /> : violation.message}</p>
          )}
          {index > 0 && known && <SourcedStatement lead="Known bug:" message={known.title} source={known.link} />}
        </>
      }
    >
      {counterexampleViews.map((Counterexample, position) => (
        <Counterexample key={position} run={run} viewModel={viewModel} violation={violation} isFirst={index === 0} />
      ))}
      {figure !== undefined && <Figure {...figure} run={run} story={story} viewModel={viewModel} />}
      {sideBySide !== undefined && (
        <Drawing
          height={sideBySideHeight(sideBySide)}
          label={sideBySide.caption}
          shapes={(width) => sideBySideShapes(sideBySide, width)}
        />
      )}
      {core.length > 0 && <CoreExplanation run={run} viewModel={viewModel} violation={violation} core={core} />}
      <p class="meanwhile">{promiseOf(run, violation)}</p>
      <p class="actions">
        {(violation.operations.length > 0 || violation.timeNs !== null) && (
          <Button onClick={() => showInTimeline()}>Show it in the timeline</Button>
        )}
        {core.length > 0 && (
          <Button onClick={() => showInTimeline({ lanes: "process", key: keyIndex })}>Show only this key there</Button>
        )}
        <span class="muted">fingerprint {violation.fingerprint}</span>
      </p>
    </Disclosure>
  );
}

export function Why({ run, story, viewModel }: SectionProperties) {
  const { violations } = run.payload.verdict;
  const { listed, partial } = run.payload.summary.violations;
  const amount = plural(listed, run.payload.verdict.valid === false ? "violation" : "suspicion");
  const [showsAll, setShowsAll] = useFlag("all-violations");
  const outcome = story?.outcome.join(" ") ?? "";
  const shown = showsAll ? violations : violations.slice(0, initiallyShown);
  return (
    <Section id="why" title="Why" about={partial ? `${amount} shown; the history may have more` : amount}>
      {shown.map((violation, index) => (
        <ChoiceScope key={index} name={placeOfViolation(index)}>
          <ViolationDetails
            run={run}
            viewModel={viewModel}
            story={story}
            violation={violation}
            index={index}
            isQuoted={index === 0 && outcome.includes(violation.message)}
          />
        </ChoiceScope>
      ))}
      {shown.length < violations.length && (
        <Button onClick={() => setShowsAll(true)}>
          Show {plural(violations.length - shown.length, "more violation")}
        </Button>
      )}
    </Section>
  );
}
