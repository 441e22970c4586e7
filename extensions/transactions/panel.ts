// The section "Isolation" of a report, and what the picture of a run shows of transactions.
import type { IsolationLevel } from "../../checker/index.js";
import { isolationOf, svgOf, text, wrapped, type DrawingInput, type Drawn, type Panel } from "../../reports/index.js";
import { levelName } from "../../reports/viewer/src/level-meanings.js";
import { counterexampleOf } from "./counterexample.js";
import { drawCycle } from "./viewer/drawing.js";
import { conclusionOf, initialBoxCount, layOutCycle } from "./viewer/layout.js";
import { levelSets } from "./viewer/levels.js";

/** The page has the whole verdict, so the content is only the level that was checked. */
export const isolationPanel: Panel<IsolationLevel> = {
  id: "isolation",
  title: "Isolation",
  contentOf: ({ verdict }) => isolationOf(verdict)?.level ?? null,
  // A violation is explained by its counterexample, and any other verdict by the table of levels.
  explains: ({ violations }) => violations.length === 0,
  drawings: [drawAnomaly, drawLevels],
};

/** Draws a cycle of transactions as the report does, with the conclusion below it. */
function drawAnomaly({ verdict, operations, top, width }: DrawingInput): Drawn | null {
  const [violation] = verdict.violations;
  const example = violation && counterexampleOf(violation);
  if (example === undefined) return null;

  const layout = layOutCycle(example, width - 80, initialBoxCount);
  const shapes = drawCycle(layout, (operation) => {
    const { call, end } = operations[operation] ?? {};
    return { node: call?.node ?? null, callNs: call?.time ?? 0, endNs: end?.time ?? null };
  });
  const height = layout.height + 34;
  const style = { size: 14, bold: true, anchor: "middle" } as const;
  const conclusion = text(width / 2, top + height - 6, conclusionOf(example), style);
  return { svg: svgOf(shapes, top) + conclusion, height };
}

/** Lists the isolation levels that fail and that hold. Returns null if the verdict is not about transactions. */
function drawLevels({ verdict, top, width }: DrawingInput): Drawn | null {
  const { level, levels } = isolationOf(verdict) ?? {};
  if (level === undefined) return null;
  const size = 13;
  const parts: string[] = [];
  let y = top + size;
  for (const set of [{ title: "Checked for", levels: [level] }, ...levelSets(levels)]) {
    parts.push(text(40, y, set.title, { size, bold: true }));
    for (const line of wrapped(set.levels.map(levelName).join(", "), width - 220, { size }, 4)) {
      parts.push(text(180, y, line, { size }));
      y += 20;
    }
  }
  return { svg: parts.join("\n"), height: y - top - size };
}
