// The basic shapes of pictures, as SVG with all text escaped. There are two kinds of helper. `text` and `box` return
// markup at once, for parts that only exported pictures have. A `Shape` is data, for drawings that the report shows
// too: `svgOf` renders it for a file, and the viewer renders it in the colours of its theme.
//
// Without a browser, text cannot be measured, so all widths of text are generous estimates.
import { escapeHtml } from "../html.js";

/** The colours of the report's light theme, by their names in its style sheet. `get` and `put` are two blues. */
export const colours = {
  page: "#fafaf8",
  panel: "#ffffff",
  text: "#1b1e22",
  muted: "#59616a",
  line: "#d5d7d9",
  grid: "#ececea",
  bad: "#c02f06",
  "bad-soft": "#fdf0ea",
  good: "#0a6f60",
  "good-soft": "#eaf5f2",
  unsure: "#64479c",
  "unsure-soft": "#f2eefa",
  accent: "#9c1f7f",
  get: "#6496c9",
  put: "#1f5490",
  info: "#945600",
  fault: "#cdb26a",
  "fault-text": "#33270a",
  "fault-tint-strong": "#f6f0de",
} as const;
/** The name of a colour. */
export type Ink = keyof typeof colours;

/** An SVG element of a drawing that the report shows too. `text` is raw, so the renderer must escape it. */
export interface Shape {
  readonly tag: "text" | "rect" | "circle" | "path";
  readonly attributes: Readonly<Record<string, string | number>>;
  readonly fill?: Ink;
  readonly stroke?: Ink;
  readonly text?: string;
}

export function textShape(x: number, y: number, text: string, fill: Ink, attributes: Shape["attributes"] = {}): Shape {
  return { tag: "text", attributes: { x, y, "font-size": 13, ...attributes }, fill, text };
}

/** A shape's attributes plus `fill` and `stroke`. `colourOf` turns the name of a colour into a CSS value. */
export function painted({ attributes, fill, stroke }: Shape, colourOf: (ink: Ink) => string): Shape["attributes"] {
  return {
    ...attributes,
    fill: fill === undefined ? "none" : colourOf(fill),
    stroke: stroke === undefined ? "none" : colourOf(stroke),
  };
}

/** Renders shapes as SVG markup, moved right by the picture's margin and down by `top`. */
export function svgOf(shapes: readonly Shape[], top: number): string {
  const elements = shapes.map((shape) => {
    const attributes = Object.entries(painted(shape, (ink) => colours[ink])).map(
      ([name, value]) => ` ${name}="${safeText(String(value))}"`,
    );
    return `<${shape.tag}${attributes.join("")}>${safeText(shape.text ?? "")}</${shape.tag}>`;
  });
  return `<g transform="translate(40 ${top})">${elements.join("\n")}</g>`;
}

export const sans = "system-ui, 'Segoe UI', Helvetica, Arial, 'DejaVu Sans', sans-serif";
export const mono = "ui-monospace, SFMono-Regular, Menlo, Consolas, 'DejaVu Sans Mono', monospace";

/** Escapes a text, and replaces characters that XML forbids. One NUL would make the picture unreadable. */
export const safeText = (text: string): string => escapeHtml(text.replaceAll(/[\p{Cc}\p{Cs}\uFFFE\uFFFF]/gu, "\uFFFD"));

/** A coordinate as text, rounded to a tenth of a pixel. */
export const coordinate = (value: number): string => String(Math.round(value * 10) / 10);

export interface TextStyle {
  readonly size: number;
  readonly fill?: string;
  readonly bold?: boolean;
  readonly mono?: boolean;
  readonly anchor?: "start" | "middle" | "end";
}

export function text(x: number, y: number, value: string, style: TextStyle): string {
  const { size, fill = colours.text, bold = false, anchor = "start" } = style;
  const weight = bold ? ' font-weight="700"' : "";
  const alignment = anchor === "start" ? "" : ` text-anchor="${anchor}"`;
  const family = style.mono === true ? ` font-family="${mono}"` : "";
  const attributes = `font-size="${size}" fill="${fill}"${weight}${alignment}${family}`;
  return `<text x="${coordinate(x)}" y="${coordinate(y)}" ${attributes}>${safeText(value)}</text>`;
}

export function box(x: number, y: number, width: number, height: number, attributes: string): string {
  const size = `width="${coordinate(Math.max(width, 0))}" height="${coordinate(Math.max(height, 0))}"`;
  return `<rect x="${coordinate(x)}" y="${coordinate(y)}" ${size} ${attributes}/>`;
}

const narrowLetter = /[ijlI.,:;'|!()[\] ]/;
const wideLetter = /[mwMW@%→]/;
/** Chinese, Japanese and Korean characters begin at this code, and are as wide as they are high. */
const firstCjkCode = 0x2e80;

/** The width of a letter as a share of the font's size. */
function emWidthOf(letter: string): number {
  if (narrowLetter.test(letter)) return 0.36;
  if (wideLetter.test(letter)) return 0.95;
  if (/[A-Z]/.test(letter)) return 0.71;
  return letter.charCodeAt(0) > firstCjkCode ? 1.05 : 0.6;
}

/** Estimates the width of a text in the widest common font. */
export function textWidth(value: string, { size, mono: isMonospaced = false }: TextStyle): number {
  if (isMonospaced) return Array.from(value).length * size * 0.61;
  return Array.from(value).reduce((sum, letter) => sum + emWidthOf(letter), 0) * size;
}

/** Texts are cut to this many characters before they are measured, because no line is wide enough for more. */
const maxLetters = 400;

/** Cuts a text to a width, with an ellipsis. */
export function fitted(value: string, width: number, style: TextStyle): string {
  const letters = Array.from(value.slice(0, maxLetters));
  if (value.length <= maxLetters && textWidth(value, style) <= width) return value;

  let kept = "";
  for (const letter of letters) {
    if (textWidth(`${kept}${letter}…`, style) > width) break;
    kept += letter;
  }
  return `${kept.trimEnd()}…`;
}

/** Wraps a text at spaces. If it needs more than `maxLines`, the last line ends with an ellipsis. */
export function wrapped(value: string, width: number, style: TextStyle, maxLines: number): readonly string[] {
  const lines: string[] = [];
  let line = "";
  for (const word of value.slice(0, maxLines * maxLetters).split(/\s+/)) {
    const longer = line === "" ? word : `${line} ${word}`;
    if (line === "" || textWidth(longer, style) <= width) line = longer;
    else {
      lines.push(line);
      line = word;
    }
  }
  if (line !== "") lines.push(line);

  const kept = lines.slice(0, maxLines);
  if (lines.length > maxLines) kept[maxLines - 1] = `${kept[maxLines - 1] ?? ""} …`;
  return kept.map((keptLine) => fitted(keptLine, width, style));
}
