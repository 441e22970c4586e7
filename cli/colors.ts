// The colours of the terminal. `visibleWithColors` in visible.ts lets only their escape sequences pass.
import { styleText } from "node:util";

type Style = "bold" | "dim" | "red" | "green" | "yellow" | "cyan";

export type Colors = Readonly<Record<Style, (text: string) => string>>;

/** Returns a function for each style. Without `hasColors`, each leaves its text as it is. */
export function createColors(hasColors: boolean): Colors {
  // The caller has decided for the stream that it writes to, which is not always standard output.
  const paint = (style: Style) => (text: string) =>
    hasColors ? styleText(style, text, { validateStream: false }) : text;

  return {
    bold: paint("bold"),
    dim: paint("dim"),
    red: paint("red"),
    green: paint("green"),
    yellow: paint("yellow"),
    cyan: paint("cyan"),
  };
}
