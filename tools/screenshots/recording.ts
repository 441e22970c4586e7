// Records what a command prints in a terminal, and plays it back as an animated SVG, which README can show as a picture.
//
// A hunt uses very little of a terminal: it prints lines, and redraws its last line. So a recording
// is a list of rows, each visible from one moment until another, and needs no emulator of a terminal.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { escapeHtml } from "../../reports/html.js";

const columns = 80;
/** The window shows this many rows, and scrolls when more arrive. */
const windowRows = 28;

/** The command plays faster than it ran. Then its last screen stays, before the animation begins again. */
const playS = 9;
const holdS = 15;

const cell = { widthPx: 7.8, heightPx: 18 };
const marginPx = 16;
const titleHeightPx = 30;

/** A piece of output, and the time at which it arrived, counted from the start of the command. */
export interface Printed {
  readonly atMs: number;
  readonly text: string;
}

/** Runs a shell command in a terminal, which `script` of util-linux provides. */
export async function record(command: string, cwd: string): Promise<{ exitCode: unknown; output: readonly Printed[] }> {
  const env = { ...process.env, TERM: "xterm", NO_COLOR: "1", CI: undefined };
  const args = ["--quiet", "--return", "--command", `stty cols ${columns}; ${command}`, "/dev/null"];
  const child = spawn("script", args, { cwd, env, stdio: ["ignore", "pipe", "inherit"] });

  const beganMs = performance.now();
  const output: Printed[] = [];
  child.stdout.setEncoding("utf8");
  child.stdout.on("data", (text: string) => output.push({ atMs: performance.now() - beganMs, text }));

  const [exitCode] = (await once(child, "close")) as readonly unknown[];
  return { exitCode, output };
}

/** A line of output. A line of progress is erased at `untilMs`, and all others stay. */
export interface Line {
  readonly text: string;
  readonly fromMs: number;
  readonly untilMs: number | null;
}

const escape = "\u001B";
const eraseLine = `\r${escape}[2K`;

export function linesOf(output: readonly Printed[]): readonly Line[] {
  const lines: Line[] = [];
  let pending = "";
  let fromMs = 0;

  for (const { atMs, text } of output)
    for (const character of text) {
      if (pending === "") fromMs = atMs;
      pending += character;

      const ending = ["\r\n", eraseLine].find((candidate) => pending.endsWith(candidate));
      if (ending === undefined) continue;
      lines.push({ text: pending.slice(0, -ending.length), fromMs, untilMs: ending === eraseLine ? atMs : null });
      pending = "";
    }

  return pending === "" ? lines : [...lines, { text: pending, fromMs, untilMs: null }];
}

/**
 * Breaks a line into rows that fit the window. Unlike a terminal, it breaks after a space or a comma, and indents the
 * later rows, because the story of a find is a whole paragraph.
 */
function rowsOf(text: string): readonly string[] {
  if (text.includes(escape)) throw new Error(`the recording cannot play ${JSON.stringify(text)}`);
  if (text.length <= columns) return [text];

  const indent = " ".repeat(4);
  const lastBreak = Math.max(text.lastIndexOf(" ", columns - 1), text.lastIndexOf(",", columns - 1)) + 1;
  const length = lastBreak > columns / 2 ? lastBreak : columns;
  return [text.slice(0, length), ...rowsOf(indent + text.slice(length).trimStart())];
}

/** Plays the lines below a prompt with the command. A viewer that shows no animations shows the last screen. */
export function animatedSvg(command: string, lines: readonly Line[]): string {
  const durationMs = Math.max(1, ...lines.map(({ fromMs }) => fromMs));
  const percentAt = (ms: number): string => `${((100 * playS * ms) / durationMs / (playS + holdS)).toFixed(1)}%`;

  const elements: string[] = [];
  const keyframes: string[] = [];
  const scrollSteps = new Map<string, number>();
  let nextRow = 0;
  let scrolledRows = 0;

  for (const { text, fromMs, untilMs } of [{ text: `$ ${command}`, fromMs: 0, untilMs: null }, ...lines]) {
    const name = `l${elements.length}`;
    const rows = rowsOf(text).map(
      (row, index) => `<text y="${(nextRow + index + 1) * cell.heightPx}">${escapeHtml(row)}</text>`,
    );
    const isErased = untilMs !== null;

    const erasure = isErased ? `${percentAt(untilMs)},to{opacity:0}` : "";
    keyframes.push(`@keyframes ${name}{0%{opacity:0}${percentAt(fromMs)}{opacity:1}${erasure}}`);
    elements.push(`<g style="animation-name:${name}"${isErased ? ' opacity="0"' : ""}>${rows.join("")}</g>`);

    scrolledRows = Math.max(scrolledRows, nextRow + rows.length - windowRows);
    scrollSteps.set(percentAt(fromMs), scrolledRows);
    if (!isErased) nextRow += rows.length;
  }

  const scrolled = (rows: number): string => `transform:translateY(${-rows * cell.heightPx}px)`;
  const scrolling = [...scrollSteps].map(([percent, rows]) => `${percent}{${scrolled(rows)}}`).join("");

  const widthPx = Math.ceil(columns * cell.widthPx) + 2 * marginPx;
  const screenHeightPx = windowRows * cell.heightPx + 5;
  const heightPx = titleHeightPx + screenHeightPx + marginPx;
  const title = `A recording of ${Math.round(durationMs / 1000)} seconds, played in ${playS} seconds`;

  return `<svg xmlns="http://www.w3.org/2000/svg" width="${widthPx}" height="${heightPx}" viewBox="0 0 ${widthPx} ${heightPx}">
<style>
svg{font:12.9px ui-monospace,Menlo,Consolas,"DejaVu Sans Mono",monospace;fill:#e6edf3}
text{white-space:pre}
g{animation:${playS + holdS}s step-end infinite}
@media (prefers-reduced-motion:reduce){g{animation:none!important}}
@keyframes scroll{${scrolling}}
${keyframes.join("\n")}
</style>
<rect width="100%" height="100%" rx="8" fill="#161b22"/>
<text x="50%" y="20" text-anchor="middle" fill="#9198a1">${title}</text>
<svg x="${marginPx}" y="${titleHeightPx}" height="${screenHeightPx}">
<g style="animation-name:scroll;${scrolled(scrolledRows)}">
${elements.join("\n")}
</g>
</svg>
</svg>
`;
}
