// A canvas cannot use CSS variables. This file reads their values from the style sheet, so that one place defines the
// colours for the light theme, the dark theme and print. When the colours change, it tells the canvases to redraw.

/** The CSS variables that canvases use. `on-get` is the colour of text on a bar of the colour `get`, and so on. */
const names = [
  "page",
  "panel",
  "text",
  "muted",
  "line",
  "grid",
  "get",
  "put",
  "cas",
  "other",
  "fail",
  "info",
  "bad",
  "accent",
  "fault",
  "fault-text",
  "fault-tint",
  "fault-tint-strong",
  "lane",
  "leader",
  "on-get",
  "on-put",
  "on-cas",
] as const;
export type ColourName = (typeof names)[number];

export type Palette = Readonly<Record<ColourName, string>>;

let cachedPalette: Palette | null = null;
const listeners = new Set<() => void>();

export function palette(): Palette {
  if (cachedPalette !== null) return cachedPalette;
  const style = getComputedStyle(document.documentElement);
  const colours = Object.fromEntries(names.map((name) => [name, style.getPropertyValue(`--${name}`).trim()]));
  cachedPalette = colours as Palette;
  return cachedPalette;
}

/** Calls `listener` whenever the colours change, which happens with a new theme and around printing. */
export function onPaletteChange(listener: () => void): void {
  listeners.add(listener);
}

function notifyPaletteChange(): void {
  cachedPalette = null;
  for (const listener of listeners) listener();
}

export type Theme = "auto" | "light" | "dark";

const prefersDark = (): MediaQueryList => matchMedia("(prefers-color-scheme: dark)");
let chosenTheme: Theme = "auto";

/** Sets the theme. `auto` follows the system, as `viewer.html` does at first. */
export function setTheme(theme: Theme): void {
  chosenTheme = theme;
  const systemTheme = prefersDark().matches ? "dark" : "light";
  document.documentElement.dataset["theme"] = theme === "auto" ? systemTheme : theme;
  notifyPaletteChange();
}

/** Follows the system's theme, and switches to light colours while printing. */
export function watchPalette(): void {
  prefersDark().addEventListener("change", () => setTheme(chosenTheme));
  addEventListener("beforeprint", () => {
    document.documentElement.dataset["print"] = "true";
    notifyPaletteChange();
  });
  addEventListener("afterprint", () => {
    delete document.documentElement.dataset["print"];
    notifyPaletteChange();
  });
}

/** The colour for the operations of a function. Reads, writes and cas each have their own, and the rest share one. */
export function functionColour(name: string): ColourName {
  if (name === "get" || name === "read") return "get";
  if (name === "put" || name === "write") return "put";
  return name === "cas" ? "cas" : "other";
}

/** The text colour for a bar of this function. */
export function textColourOn(name: string): ColourName {
  const bar = functionColour(name);
  return bar === "get" || bar === "cas" ? `on-${bar}` : "on-put";
}
