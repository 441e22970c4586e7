// Writes the way of an id (way.ts) as a sequence diagram in Mermaid, which GitHub and GitLab draw in an issue.
import { seconds } from "../../../reports/viewer/src/format.js";
import { abbreviated, isDisturbed, lifelinesOf, rowsOf, titleOfEffect, titleOfLifeline, truncated } from "./way.js";
import type { Step, Way } from "./way.js";

const maxTextLength = 160;
/** Matches a piece of text that fills one line. Mermaid would otherwise move the lifelines apart to fit all of it. */
const lineOfText = /\S.{0,43}(?=\s|$)|\S{44}/gu;
/** Any other character could end a statement or the block of code, or begin a comment, a directive or markup. */
const unsafeCharacter = /[^\p{L}\p{N} .,?!=()/_'…→-]/gu;

function labelOf(...paragraphs: readonly (string | undefined)[]): string {
  const lines = paragraphs.flatMap((text = "") => text.replaceAll(/[\p{Cc}\s]+/gu, " ").match(lineOfText) ?? []);
  return lines.map((line) => line.replaceAll(unsafeCharacter, (sign) => `#${sign.codePointAt(0)};`)).join("<br/>");
}

/** The block of code, with its fences. */
export function mermaidOf(way: Way): string {
  const lifelines = lifelinesOf(way.steps);
  // A node may be named like a keyword of Mermaid, such as "end".
  const aliasOf = (name: string): string => `p${lifelines.indexOf(name)}`;
  const noteOf = (text: string, name?: string): string =>
    `Note over ${name === undefined ? `p0,p${lifelines.length - 1}` : aliasOf(name)}: ${labelOf(text)}`;

  const statementsOf = (step: Step): readonly string[] => {
    const { type, from, to, answer, interference, idempotencyKey, effect } = step;
    const text = `${(type === "request" ? abbreviated : truncated)(step.text, maxTextLength)}${answer === undefined ? "" : ` → ${answer}`}`;
    const timed = `(${seconds(step.timeNs)}) ${type === "log" ? "logs " : ""}${text}`;
    if (from === undefined || to === undefined) return [noteOf(timed, from)];

    const arrow = `${step.isInferred === true ? "--" : "-"}${interference?.hits === "request" ? "x" : ">>"}`;
    const label = labelOf(timed, idempotencyKey && `key ${idempotencyKey}`);
    const statements = [`${aliasOf(from)}${arrow}${aliasOf(to)}: ${label}`];
    if (effect !== undefined) statements.push(noteOf(titleOfEffect(effect), to));
    if (interference === undefined) return statements;

    const place =
      interference.hits === "answer"
        ? `${aliasOf(to)}--x${aliasOf(from)}`
        : `Note over ${aliasOf(from)},${aliasOf(to)}`;
    return [...statements, `${place}: ${labelOf(interference.caption)}`];
  };

  const rows = rowsOf(way).flatMap((row) => {
    if (!("kind" in row)) return noteOf(row.text);
    return isDisturbed(row) ? ["rect rgba(230, 160, 50, 0.2)", ...statementsOf(row), "end"] : statementsOf(row);
  });
  const participants = lifelines.map((name) => `participant ${aliasOf(name)} as ${labelOf(titleOfLifeline(name))}`);
  const body = [...participants, ...rows, noteOf(way.ending)].map((line) => `  ${line}`);
  return ["```mermaid", "sequenceDiagram", ...body, "```"].join("\n");
}
