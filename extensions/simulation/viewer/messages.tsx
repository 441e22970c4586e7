// The section "Messages": a space-time diagram of a simulated run or of Maelstrom programs. Beside it stands the causal
// trace, the numbered sentences ("steps") that explain the violation. The diagram follows the span of time of the other
// charts, but zooms by itself, because microseconds matter here. The reader can limit it to the "cone" of an event, its possible
// causes or effects. The data passes through these stages:
//
//   events ─► shapes (`shapes.ts`) ─► those in a cone (`cone.ts`) ─► those in view (`in-view.ts`) ─► `picture.tsx`
import { useMemo, useState } from "preact/hooks";
import type { Finding } from "../trace/causal-trace.js";
import type { Diagram } from "../trace/diagram.js";
import { useChoice, useFlag, useList, useOption } from "../../../reports/viewer/src/choices.js";
import { faultsDuring, type Span } from "../../../reports/viewer/src/faults.js";
import { duration, plural } from "../../../reports/viewer/src/format.js";
import { hasStatus, type Run } from "../../../reports/viewer/src/run.js";
import { handleKey } from "../../../reports/viewer/src/navigate.js";
import { TextAlternative, Button, Section, useWidth } from "../../../reports/viewer/src/components.js";
import {
  clampSpan,
  timeChoice,
  useChosenSpan,
  type RunViewProperties,
  type ViewModel,
} from "../../../reports/viewer/src/view.js";
import { messageAxis, sampled, captionHeight, type MessageAxis, type Stop } from "./axis.js";
import { AsText, Legend, MissingEvents } from "./legend-and-text.js";
import { coneOf, onNodes, withinCone, type ConeDirection } from "./cone.js";
import { captionWidth, ConeButtons, EventDetails, StepList, TopicCheckboxes, type ConeFilter } from "./controls.js";
import { useGestures } from "./gestures.js";
import { inView, itemsOf, programTopics, topics, type InView, type Topic } from "./in-view.js";
import { headHeight, Picture, type Lane } from "./picture.js";
import { clientLane, shapesOf, type Item } from "./shapes.js";

/** The room at the left for the labels of the time axis. */
const gutterPx = 118;
const narrowGutterPx = 92;
/** In a narrower window, the sentences have no room beside the diagram. */
const minWideWindowPx = 940;
/** The time axis is at least this many pixels high. */
const minHeight = 460;
/** A click on a sentence shows this much time before and after its step. */
const stepMarginNs = 1.5e6;
/**
 * A stop is a moment with a tick on the axis (`axis.ts`). If the steps and their messages give fewer stops than this,
 * the times of other events are added.
 */
const targetStopCount = 26;

export function Messages({ run, viewModel, content: diagram }: RunViewProperties & { readonly content: Diagram }) {
  const subject = hasStatus(run) ? "what happened inside, in virtual time" : "what the nodes sent and logged";
  const omission = diagram.leftOut > 0 ? ` · ${plural(diagram.leftOut, "event")} further away are left out` : "";
  const about = subject + omission;
  return (
    <Section id="messages" title="Messages" about={about}>
      {diagram.causalTrace?.finding != null && <FindingText {...diagram.causalTrace.finding} />}
      <InteractiveDiagram run={run} viewModel={viewModel} diagram={diagram} />
    </Section>
  );
}

function FindingText({ text, isCause }: Finding) {
  return (
    <p class="cause">
      <strong>{isCause ? "Cause:" : "Seen in the trace:"}</strong> {text}
      {!isCause && <span class="muted"> The trace does not prove that this has led to the violation.</span>}
    </p>
  );
}

/**
 * The nodes of the replica groups that the causal trace mentions. Returns null if there is nothing to hide, because
 * these are all nodes, or because there is no causal trace.
 */
function nodesOfCausalTrace(run: Run, { causalTrace, nodes }: Diagram): readonly string[] | null {
  const named = new Set(causalTrace?.steps.map(({ node }) => node));
  const groups = run.payload.groups.map((group) => group.nodes.map(({ node }) => node));
  const involved = new Set(groups.filter((members) => members.some((node) => named.has(node))).flat());
  return involved.size === 0 || nodes.every((node) => involved.has(node))
    ? null
    : nodes.filter((node) => involved.has(node));
}

/** The functions that move the diagram's span of time. Each passes the new span to `setSpan`. */
function spanControls(diagram: Diagram, { fromNs, toNs }: Span, axis: MessageAxis, setSpan: (span: Span) => void) {
  const wholeTrace = { fromNs: diagram.events[0]?.time_ns ?? 0, toNs: diagram.events.at(-1)?.time_ns ?? 0 };
  const show = (from: number, to: number): void => setSpan(clampSpan(wholeTrace, from, to));
  const shift = (byNs: number): void => show(fromNs + byNs, toNs + byNs);

  // The axis is not linear. So zooming in and panning choose the new span in pixels, and convert those into times:
  // zooming in by half shows what filled half of the picture, and not half of the time.
  const zoom = (factor: number, centreNs?: number): void => {
    if (factor < 1) {
      const centreY = axis.y(centreNs ?? axis.ns(axis.height / 2));
      show(axis.ns(centreY * (1 - factor)), axis.ns(centreY + (axis.height - centreY) * factor));
    } else {
      const growthNs = (toNs - fromNs) * (factor - 1) * 0.5;
      show(fromNs - growthNs, toNs + growthNs);
    }
  };
  /** Moves by a share of the diagram's height. A positive share moves to later times. */
  const pan = (share: number): void =>
    shift(share > 0 ? axis.ns(axis.height * share) - fromNs : axis.ns(axis.height * (1 + share)) - toNs);
  const reset = (): void => setSpan({ fromNs: diagram.fromNs, toNs: diagram.toNs });

  return { show, shift, zoom, pan, reset };
}

/** The span of the diagram: the one chosen here, or else that of the timeline, or else that of the numbered steps. */
function useSpan(viewModel: ViewModel, diagram: Diagram): readonly [Span, (span: Span) => void] {
  const ofTimeline = useChosenSpan(viewModel);
  const [text, setText] = useChoice(timeChoice);
  const [fromNs = 0, toNs = 0] = text.split("_").map((part) => Math.round(Number(part) * 1e9));
  const choose = (span: Span): void => setText([span.fromNs, span.toNs].map((ns) => Math.round(ns) / 1e9).join("_"));
  return [fromNs < toNs && Number.isFinite(toNs - fromNs) ? { fromNs, toNs } : (ofTimeline ?? diagram), choose];
}

/** The filter that shows only the causes or the effects of one event, or null if it is off. */
function useCone(items: readonly Item[]) {
  const [direction, setDirection] = useOption("only", ["all", "causes", "effects"]);
  const [key, setKey] = useChoice("of");
  const cone = useMemo((): ConeFilter | null => {
    const item = items.find((candidate) => candidate.key === key);
    if (direction === "all" || item === undefined) return null;
    return { direction, origin: direction === "causes" ? item.ended : item.began, title: item.title };
  }, [items, direction, key]);

  const setCone = (chosen: ConeDirection | "all", originKey = ""): void => {
    setDirection(chosen);
    setKey(originKey);
  };
  return [cone, setCone] as const;
}

function InteractiveDiagram({ run, viewModel, diagram }: RunViewProperties & { readonly diagram: Diagram }) {
  const allShapes = useMemo(() => shapesOf(diagram), [diagram]);
  const [showsOtherGroups, setShowsOtherGroups] = useFlag("other-groups");
  const [cone, setCone] = useCone(useMemo(() => itemsOf(allShapes), [allShapes]));
  const [topicNames, setTopicNames] = useList("topics", ["agreement", "disk", "log"]);
  const shownTopics = useMemo(() => new Set(topicNames as readonly Topic[]), [topicNames.join()]);
  const [span, setSpan] = useSpan(viewModel, diagram);
  // The selection follows the pointer until a click or a key pins it. A `key` here names a shape, and has nothing to do
  // with the keys of the system under test.
  const [pinnedKey, pin] = useChoice("event");
  const [pointedKey, setPointedKey] = useState<string | null>(null);
  const selectedKey = pinnedKey === "" ? pointedKey : pinnedKey;
  // The number of the step whose sentence the reader points at.
  const [activeStep, setActiveStep] = useState<number | null>(null);
  const [holder, width] = useWidth();
  const { fromNs, toNs } = span;

  // Choose the shapes to draw.
  const involvedNodes = useMemo(() => nodesOfCausalTrace(run, diagram), [run, diagram]);
  const nodes = showsOtherGroups || involvedNodes === null ? diagram.nodes : involvedNodes;
  const shapes = useMemo(() => {
    if (cone === null) return onNodes(allShapes, new Set(nodes));
    const boundary = coneOf(allShapes, cone.origin, cone.direction);
    return onNodes(withinCone(allShapes, boundary, cone.direction), new Set(nodes));
  }, [allShapes, cone, nodes]);
  const view = useMemo(
    () => inView(diagram, shapes, shownTopics, fromNs, toNs, cone?.origin.timeNs),
    [diagram, shapes, shownTopics, fromNs, toNs, cone],
  );
  const items = useMemo(() => itemsOf(view), [view]);
  const selectedItem = items.find(({ key }) => key === selectedKey) ?? null;
  const faults = faultsDuring(run.faults, fromNs, toNs).filter((fault) => nodes.some((node) => fault.nodes.has(node)));

  // Lay them out.
  const isNarrow = width < minWideWindowPx;
  const left = isNarrow ? narrowGutterPx : gutterPx;
  const right = Math.max(280, isNarrow || diagram.causalTrace === null ? width : width - captionWidth);
  const axis = useMemo(
    () => messageAxis(fromNs, toNs, stopsOf(view, isNarrow), minHeight),
    [view, isNarrow, fromNs, toNs],
  );

  const selectNeighbour = (offset: 1 | -1): void => {
    const index = items.findIndex(({ key }) => key === selectedKey);
    const firstItem = offset === 1 ? items[0] : items.at(-1);
    const next = index === -1 ? firstItem : items[index + offset];
    if (next !== undefined) pin(next.key);
  };
  const clearSelection = (): void => {
    setPointedKey(null);
    pin("");
    setCone("all");
  };
  const toggleCone = (direction: ConeDirection): void => {
    if (selectedItem === null) return;
    pin(selectedItem.key);
    if (cone?.direction === direction) setCone("all");
    else setCone(direction, selectedItem.key);
  };

  const { show, shift, zoom, pan, reset } = spanControls(diagram, span, axis, setSpan);
  const zoomIn = (): void => zoom(0.5, selectedItem?.timeNs);
  const zoomOut = (): void => zoom(2);
  useGestures(holder, {
    zoom: (factor, y) => zoom(factor, axis.ns(y - headHeight)),
    drag: (fromY, toY) => shift(axis.ns(fromY - headHeight) - axis.ns(toY - headHeight)),
  });
  const onKeyDown = (event: KeyboardEvent): void =>
    handleKey(event, {
      ArrowDown: () => selectNeighbour(1),
      ArrowUp: () => selectNeighbour(-1),
      PageDown: () => pan(0.5),
      PageUp: () => pan(-0.5),
      "+": zoomIn,
      "=": zoomIn,
      "-": zoomOut,
      "0": reset,
      Escape: clearSelection,
      c: () => toggleCone("causes"),
      e: () => toggleCone("effects"),
    });

  return (
    <>
      <div class="toolbar">
        <div class="buttons">
          <Button onClick={zoomIn}>Closer (+)</Button>
          <Button onClick={zoomOut}>Further (−)</Button>
          <Button onClick={() => pan(-0.5)}>Earlier</Button>
          <Button onClick={() => pan(0.5)}>Later</Button>
          <Button onClick={reset}>{diagram.causalTrace === null ? "Where it began (0)" : "The steps (0)"}</Button>
        </div>
        <fieldset class="topics">
          <legend class="hidden">What is shown around the causal trace</legend>
          <TopicCheckboxes
            choices={hasStatus(run) ? topics : programTopics}
            shown={shownTopics}
            onChange={(shown) => setTopicNames([...shown])}
          />
          {involvedNodes !== null && (
            <label>
              <input
                type="checkbox"
                checked={showsOtherGroups}
                onChange={() => setShowsOtherGroups(!showsOtherGroups)}
              />{" "}
              other groups
            </label>
          )}
        </fieldset>
      </div>
      <MissingEvents run={run} diagram={diagram} span={span} />
      <div
        class={isNarrow ? "space-time narrow" : "space-time"}
        ref={holder}
        tabIndex={0}
        role="group"
        aria-label={`Space-time diagram, ${plural(items.length, "event")} in view. Arrow keys go from event to event, plus and minus zoom, 0 shows the numbered steps; the causal trace is listed beside it.`}
        onKeyDown={onKeyDown}
        onPointerLeave={() => setPointedKey(null)}
      >
        {width > 0 && (
          <Picture
            {...view}
            axis={axis}
            lanes={lanesOf(diagram, nodes, left, right)}
            left={left}
            right={right}
            faults={faults}
            selected={selectedKey}
            active={activeStep}
            select={setPointedKey}
            pin={pin}
          />
        )}
        <StepList
          view={view}
          axis={axis}
          isNarrow={isNarrow}
          right={right}
          onPoint={setActiveStep}
          onChoose={(timeNs) => show(timeNs - stepMarginNs, timeNs + stepMarginNs)}
        />
      </div>
      <ConeButtons cone={cone} hasSelection={selectedItem !== null} onToggle={toggleCone} onClear={clearSelection} />
      <EventDetails item={selectedItem} />
      {hasStatus(run) && <Legend />}
      {view.leftOut > 0 && (
        <p class="muted">{plural(view.leftOut, "more message")} of this stretch are not drawn: look closer.</p>
      )}
      <TextAlternative title={`The same as text (${duration(toNs - fromNs)} in view)`}>
        <AsText diagram={diagram} view={view} />
      </TextAlternative>
    </>
  );
}

/**
 * Spreads the lanes, the vertical lines of the diagram, evenly: first one for each client of the causal trace, and then
 * one for each node.
 */
function lanesOf({ causalTrace }: Diagram, nodes: readonly string[], left: number, right: number): readonly Lane[] {
  const clientOf = (thread: number) => ({ name: clientLane(thread), shortName: `c${thread}`, client: true });
  const names = [...(causalTrace?.threads ?? []).map(clientOf), ...nodes.map((name) => ({ name, client: false }))];
  const gap = (right - left - 40) / names.length;
  return names.map((lane, index) => ({ ...lane, x: left + 16 + gap * (index + 0.5) }));
}

/** The stops of the axis: the causal trace's steps with room for their sentences, and sampled events. */
function stopsOf(view: InView, isNarrow: boolean): readonly Stop[] {
  const stops: Stop[] = [];
  // Steps at the same time share one stop, which needs the room of all their sentences.
  for (const { step } of view.steps) {
    const room = isNarrow ? 30 : captionHeight(step.text, captionWidth - 50);
    const sameTimeIndex = stops.findIndex(({ ns }) => ns === step.timeNs);
    const before = stops[sameTimeIndex];
    if (before === undefined) stops.push({ ns: step.timeNs, room });
    else stops[sameTimeIndex] = { ns: before.ns, room: before.room + room };
  }

  // The messages that are drawn bold, those of a step or of a client, get a stop at each end.
  for (const { sentNs, receivedNs, topic, step } of [...view.messages, ...view.requests]) {
    const isBold = step !== null || topic === "clients";
    if (!isBold) continue;
    const room = step === null ? 16 : 20;
    stops.push({ ns: sentNs, room });
    if (receivedNs !== null) stops.push({ ns: receivedNs, room });
  }

  const missingStops = Math.max(0, targetStopCount - stops.length);
  return [...stops, ...sampled(view.times, missingStops).map((ns) => ({ ns, room: 8 }))];
}
