import { expect, test } from "vitest";
import type { Row } from "../campaign/index.js";
import { printRows } from "./rows.js";

function printed(row: Row): readonly string[] {
  const lines: string[] = [];
  printRows([row], { out: (line) => void lines.push(line) });
  return lines;
}

const words = "word ".repeat(40).trim();

test("prose is wrapped to 80 columns, and a command stays on its line", () => {
  expect(Math.max(...printed({ label: "why", text: words }).map(({ length }) => length))).toBeLessThanOrEqual(80);
  expect(printed({ label: "rerun", text: words, isVerbatim: true })).toEqual([`rerun        ${words}`]);
});

test("wrapping never lets the text of a system begin a line with a command of GitHub Actions", () => {
  const lines = printed({ label: "what", text: "word ::error::forged ".repeat(20) });

  expect(lines.length).toBeGreaterThan(1);
  expect(lines.filter((line) => line.trimStart().startsWith("::"))).toEqual([]);
});
