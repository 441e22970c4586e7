// The controls and texts around the diagram of messages. `messages.tsx` holds their state. The "causal trace" is the
// list of numbered sentences, or steps, that explain a violation (`extensions/simulation/trace/causal-trace.ts`).
import { Button, PlainButton } from "../../../reports/viewer/src/components.js";
import type { MessageAxis } from "./axis.js";
import type { ConeDirection } from "./cone.js";
import type { InView, Topic, TopicChoice } from "./in-view.js";
import { headHeight } from "./picture.js";
import type { Item, Moment } from "./shapes.js";
import { messageStyle } from "./styles.js";

/** The width of the column beside the diagram that holds the sentences of the causal trace. */
export const captionWidth = 400;

interface TopicCheckboxesProperties {
  readonly choices: readonly TopicChoice[];
  readonly shown: ReadonlySet<Topic>;
  readonly onChange: (shown: ReadonlySet<Topic>) => void;
}

/** A checkbox for each topic (a kind of message, such as `election`), with a sample of the line that it is drawn in. */
export function TopicCheckboxes({ choices, shown, onChange }: TopicCheckboxesProperties) {
  const toggle = (topic: Topic): void => {
    const next = new Set(shown);
    // `delete` returns false if the topic was not in the set.
    if (!next.delete(topic)) next.add(topic);
    onChange(next);
  };

  return choices.map(({ topic, title }) => (
    <label key={topic}>
      <input type="checkbox" checked={shown.has(topic)} onChange={() => toggle(topic)} />{" "}
      <svg width="20" height="8" aria-hidden="true">
        <line x2="20" y1="4" y2="4" stroke-width="2" {...messageStyle(topic)} />
      </svg>{" "}
      {title}
    </label>
  ));
}

interface StepListProperties {
  readonly view: InView;
  readonly axis: MessageAxis;
  /** In a narrow window, the steps form a plain list. Otherwise each stands beside the diagram, level with its time. */
  readonly isNarrow: boolean;
  /** The x at which the diagram ends. */
  readonly right: number;
  /** Called with the number of the step that the reader points at, and with null when the reader leaves it. */
  readonly onPoint: (number: number | null) => void;
  /** Called with the time of the step that the reader clicks. */
  readonly onChoose: (timeNs: number) => void;
}

/** The numbered sentences of the causal trace. */
export function StepList({ view, axis, isNarrow, right, onPoint, onChoose }: StepListProperties) {
  if (view.steps.length === 0) return null;
  const topOf = (timeNs: number, number: number) => headHeight + axis.y(timeNs) - 11 + (view.shift.get(number) ?? 0);

  return (
    <ol class="causal-trace" style={isNarrow ? {} : { left: `${right + 8}px`, width: `${captionWidth - 12}px` }}>
      {view.steps.map(({ step: { text, timeNs, kind }, number }) => (
        <li key={number} class={kind} style={isNarrow ? {} : { top: `${topOf(timeNs, number)}px` }}>
          <PlainButton
            onFocus={() => onPoint(number)}
            onBlur={() => onPoint(null)}
            onPointerEnter={() => onPoint(number)}
            onPointerLeave={() => onPoint(null)}
            onClick={() => onChoose(timeNs)}
            title="Look closer"
          >
            <span class="badge">{number}</span> {kind === "wrong" && <strong>Wrong: </strong>}
            {text}
          </PlainButton>
        </li>
      ))}
    </ol>
  );
}

/** The reader's choice to see only the causes, or only the effects, of one event (`cone.ts`). */
export interface ConeFilter {
  readonly direction: ConeDirection;
  readonly origin: Moment;
  /** The title of the event. */
  readonly title: string;
}

const coneChoices = [
  { direction: "causes", title: "Only what led to it", key: "c" },
  { direction: "effects", title: "Only what it led to", key: "e" },
] as const;

interface ConeButtonsProperties {
  readonly cone: ConeFilter | null;
  readonly hasSelection: boolean;
  readonly onToggle: (direction: ConeDirection) => void;
  readonly onClear: () => void;
}

/** The buttons that limit the diagram to the causes or the effects of the selected event, and that undo this. */
export function ConeButtons({ cone, hasSelection, onToggle, onClear }: ConeButtonsProperties) {
  if (!hasSelection && cone === null) return null;
  return (
    <div class="buttons cone">
      {coneChoices.map(({ direction, title, key }) => (
        <Button
          key={direction}
          aria-pressed={cone?.direction === direction}
          disabled={!hasSelection}
          onClick={() => onToggle(direction)}
        >
          {title} ({key})
        </Button>
      ))}
      <Button onClick={onClear}>All events (Esc)</Button>
      {cone !== null && (
        <span class="muted">
          Only what could have {cone.direction === "causes" ? "led to" : "followed from"} {cone.title}.
        </span>
      )}
    </div>
  );
}

/** The text of the selected event. Without a selection, it explains how to use the diagram. */
export function EventDetails({ item }: { readonly item: Item | null }) {
  return (
    <p class="event-details" aria-live="polite">
      {item === null ? (
        <span class="muted">
          Milliseconds of the run; the axis is shortened where nothing happens. Choose a line or mark by a click or the
          arrow keys to see what led to it; Ctrl and the wheel zoom, the mouse drags.
        </span>
      ) : (
        <>
          <strong>{(item.timeNs / 1e6).toFixed(6)} ms</strong> {item.title}: <span class="value">{item.text}</span>
        </>
      )}
    </p>
  );
}
