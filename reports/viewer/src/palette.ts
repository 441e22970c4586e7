// Reads the canvases' colours from CSS, so that one place defines light, dark and print.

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

let current: Palette | null = null;
const listeners = new Set<() => void>();

export function palette(): Palette {
  if (current !== null) return current;
  const style = getComputedStyle(document.documentElement);
  const colours = Object.fromEntries(names.map((name) => [name, style.getPropertyValue(`--${name}`).trim()]));
  return (current = colours as Palette);
}

/** Calls back whenever the colours changed: another theme, or the printer. */
export function onPalette(listener: () => void): void {
  listeners.add(listener);
}

function changed(): void {
  current = null;
  for (const listener of listeners) listener();
}

export type Theme = "auto" | "light" | "dark";

const system = (): MediaQueryList => matchMedia("(prefers-color-scheme: dark)");
let chosen: Theme = "auto";

/** Sets the theme. `auto` follows the system, as `viewer.html` does at first. */
export function setTheme(theme: Theme): void {
  chosen = theme;
  document.documentElement.dataset["theme"] = theme === "auto" ? (system().matches ? "dark" : "light") : theme;
  changed();
}

/** Follows the system's theme, and switches to light colours while printing. */
export function watchPalette(): void {
  system().addEventListener("change", () => setTheme(chosen));
  addEventListener("beforeprint", () => {
    document.documentElement.dataset["print"] = "true";
    changed();
  });
  addEventListener("afterprint", () => {
    delete document.documentElement.dataset["print"];
    changed();
  });
}

/** The colour of a function's operations: the same three names in every picture. */
export function functionColour(name: string): ColourName {
  if (name === "get" || name === "read") return "get";
  if (name === "put" || name === "write") return "put";
  return name === "cas" ? "cas" : "other";
}

/** The text colour for a bar of this function. */
export function inkOn(name: string): ColourName {
  const bar = functionColour(name);
  return bar === "get" || bar === "cas" ? `on-${bar}` : "on-put";
}
