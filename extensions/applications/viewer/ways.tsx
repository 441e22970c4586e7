// Draws the ways of two ids (extensions/applications/way/way.ts) as sequence diagrams. They are lists in HTML, so that a long statement
// wraps on a phone, and a reader can copy it or search for it. Each row tells the style sheet where its arrow lies.
import { abbreviated, isArrow, isDisturbed, lifelinesOf, rowsOf, truncated } from "../way/way.js";
import { titleOfEffect, titleOfLifeline, type Step, type Way, type Ways } from "../way/way.js";
import { useFlag } from "../../../reports/viewer/src/choices.js";
import { PlainButton } from "../../../reports/viewer/src/components.js";
import { seconds } from "../../../reports/viewer/src/format.js";

/** Until the reader asks for everything, a request gets one line. The decisive one and a note get about two. */
const maxLengths = { oneLine: 68, twoLines: 130 };
/** Two keys may differ at either end. */
const middleOfLongKey = /(?<=^.{10}).{5,}(?=.{10}$)/;

interface StepProperties {
  readonly step: Step;
  readonly lifelines: readonly string[];
  readonly showsAll: boolean;
}

function Label({ step, showsAll }: Omit<StepProperties, "lifelines">) {
  const { type, from, to, text, answer, idempotencyKey: key, effect } = step;
  const shorten = type === "request" ? abbreviated : truncated;
  const maxLength =
    isArrow(step) && step.isDecisive !== true && step.isHit !== true ? maxLengths.oneLine : maxLengths.twoLines;

  return (
    <div class="way-label">
      {from !== undefined && <span class="hidden">{to === undefined ? `${from}: ` : `${from} to ${to}: `}</span>}
      <span class="way-words" title={text}>
        {type === "log" && <span class="way-detail">{from} logs</span>}
        <span class="way-text">{showsAll ? text : shorten(text, maxLength)}</span>
        {key !== undefined && <span class="way-detail">key {showsAll ? key : key.replace(middleOfLongKey, "…")}</span>}
        {answer !== undefined && <span class="way-detail way-answer">{isArrow(step) ? `→ ${answer}` : answer}</span>}
        {effect !== undefined && <span class={`way-effect ${effect > 1 ? "again" : ""}`}>{titleOfEffect(effect)}</span>}
      </span>
    </div>
  );
}

function StepRow({ step, lifelines, showsAll }: StepProperties) {
  const { type, from, to = from, interference } = step;
  const percentOf = (name?: string): number =>
    name === undefined ? 50 : (100 * (lifelines.indexOf(name) + 0.5)) / lifelines.length;
  const start = percentOf(from);
  const end = percentOf(to);

  const style = { "--left": `${Math.min(start, end)}%`, "--right": `${100 - Math.max(start, end)}%` };
  const classes = [
    `way-${type}`,
    isDisturbed(step) && "disturbed",
    (step.isDecisive === true || step.isHit === true) && "decisive",
    step.isInferred === true && "inferred",
    step.hasFailed === true && "failed",
  ];
  const arrow = (isLeftward: boolean, more: string) => (
    <div class={`way-arrow ${isLeftward ? "leftward" : ""} ${more}`} />
  );

  return (
    <li class={classes.filter(Boolean).join(" ")} style={style}>
      <span class="way-time">{seconds(step.timeNs)}</span>
      <Label step={step} showsAll={showsAll} />
      {isArrow(step) && arrow(end < start, interference?.hits === "request" ? "cut" : "")}
      {interference?.hits === "answer" && arrow(end > start, "cut back")}
      {interference !== undefined && (
        <div class="way-label way-caption">
          <span class="way-words">
            {step.isHit === true && <strong class="way-hit">Hit</strong>}
            {interference.caption}
          </span>
        </div>
      )}
    </li>
  );
}

export function Diagram({ way, isFailed }: { readonly way: Way; readonly isFailed: boolean }) {
  const [showsAll, setShowsAll] = useFlag(isFailed ? "whole-way" : "whole-other-way");
  const lifelines = lifelinesOf(way.steps);
  const toggle = (): void => setShowsAll(!showsAll);

  return (
    <figure class={`way ${isFailed ? "way-failed" : "way-other"} ${showsAll ? "whole" : ""}`}>
      <figcaption>
        <span class="way-title">{way.title}</span>
        <span class="value">id {way.id}</span>
        <PlainButton onClick={toggle}>{showsAll ? "Show less" : "Show in full"}</PlainButton>
      </figcaption>
      <div class="way-lifelines" aria-hidden="true">
        {lifelines.map((name) => (
          <span key={name}>{titleOfLifeline(name)}</span>
        ))}
      </div>
      <ol>
        {rowsOf(way, showsAll).map((row, index) =>
          "kind" in row ? (
            <StepRow key={index} step={row} lifelines={lifelines} showsAll={showsAll} />
          ) : (
            <li key={index} class={`way-${row.type}`}>
              <span>{row.type === "gap" ? <PlainButton onClick={toggle}>{row.text}</PlainButton> : row.text}</span>
            </li>
          ),
        )}
      </ol>
      <p class="way-ending">{way.ending}</p>
    </figure>
  );
}

export function WayDiagrams({ failed, other, notes }: Ways) {
  return (
    <div class="ways">
      <Diagram way={failed} isFailed />
      {other !== null && <Diagram way={other} isFailed={false} />}
      {notes.length > 0 && <p class="muted way-notes">{notes.join(" ")}</p>}
    </div>
  );
}
