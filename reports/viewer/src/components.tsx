// Small components that the sections of the report share.
import { h, type ComponentChild, type ComponentChildren, type ComponentProps, type RenderableProps } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { Validity } from "../../../checker/index.js";
import type { JsonValue } from "../../../history/index.js";
import { painted, type Shape } from "../../picture/shapes.js";
import { withCode } from "../../story/phrases.js";
import { verdictNames } from "../../verdict-labels.js";
import { ChoiceScope, Disclosure } from "./choices.js";

type TitledProperties = RenderableProps<{ id?: string; title: string }>;

/** A section of the page. `about` appears beside its title. */
export function Section({ id, title, about, children }: TitledProperties & { id: string; about?: ComponentChildren }) {
  return (
    <section id={id} aria-labelledby={`${id}-title`}>
      <div class="section-head">
        <h2 id={`${id}-title`}>{title}</h2>
        {about !== undefined && <p class="muted">{about}</p>}
      </div>
      <ChoiceScope name={id}>{children}</ChoiceScope>
    </section>
  );
}

type ButtonProperties = ComponentProps<"button">;

export const Button = (properties: ButtonProperties) => <button type="button" {...properties} />;

/** A button that looks like the text around it. */
export const PlainButton = (properties: ButtonProperties) => <Button class="plain" {...properties} />;

/** A collapsed text alternative to a picture. Its content may be expensive, and is rendered only while it is open. */
export function TextAlternative({ title, id, children }: TitledProperties) {
  return (
    <Disclosure name={id ?? "text"} id={id} class="alternative" summary={title} isLazy>
      {children}
    </Disclosure>
  );
}

/** Sentences in which code stands in backticks. */
export const Prose = ({ text }: { readonly text: string }) => (
  <>
    {withCode<ComponentChild>(
      text,
      (code) => (
        <code>{code}</code>
      ),
      String,
    )}
  </>
);

const signs = { true: "✓", false: "✕", unknown: "?" } as const;

/** A verdict with its sign and colour. `text` replaces the verdict's name. */
export function State({ valid, text }: { readonly valid: Validity; readonly text?: string }) {
  return (
    <span class={`state verdict-${verdictNames[`${valid}`]}`}>
      <span aria-hidden="true">{signs[`${valid}`]}</span> {text ?? verdictNames[`${valid}`]}
    </span>
  );
}

/** A small square in a legend. `colour` names a variable of the style sheet. */
export function Swatch({ colour }: { readonly colour: string }) {
  return <span class="swatch" style={{ background: `var(--${colour})` }} />;
}

/** Renders a shape of a drawing as an SVG element, in the colours of the current theme. */
export function elementOf(shape: Shape) {
  const attributes = painted(shape, (ink) => `var(--${ink})`);
  return h(shape.tag, attributes, shape.text);
}

export function Json({ value }: { readonly value: JsonValue | object }) {
  return <pre class="json">{JSON.stringify(value, null, 2)}</pre>;
}

/** Returns a ref to put on an element, and that element's current width. The width is 0 at the first render. */
export function useWidth(): readonly [{ readonly current: HTMLDivElement | null }, number] {
  const holder = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(0);
  useEffect(() => {
    const element = holder.current;
    if (element === null) return;
    const resize = new ResizeObserver(() => setWidth(element.clientWidth));
    resize.observe(element);
    setWidth(element.clientWidth);
    return () => resize.disconnect();
  }, []);
  return [holder, width];
}

/** A drawing as wide as its parent. */
export function Drawing({
  height,
  label,
  shapes,
}: {
  height: number;
  label: string;
  shapes: (width: number) => Shape[];
}) {
  const [holder, width] = useWidth();
  // The height is final from the start, so that link targets further down do not move.
  return (
    <div ref={holder} class="core-picture">
      <svg width={width} height={height} role="img" aria-label={label}>
        {width > 0 && shapes(width).map(elementOf)}
      </svg>
    </div>
  );
}
