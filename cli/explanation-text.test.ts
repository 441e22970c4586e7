// Tests which violations `--explain` shows.
import { expect, test } from "vitest";
import type { Verdict } from "../checker/index.js";
import type { Operation } from "../history/index.js";
import { createColors } from "./colors.js";
import { printExplanation } from "./explanation-text.js";
import type { Terminal } from "./terminal.js";

test("many violations of one kind do not hide another kind", () => {
  const kinds = [...Array.from({ length: 6 }, () => "stale read"), "wrong answer", "wrong answer"];
  const violations = kinds.map((kind, at) => ({ class: kind, operations: [0], fingerprint: `#${at}` }));
  const get = { function: "get", input: null, output: 1, outcome: "ok", process: 0, callNs: 1, returnNs: 2 };
  const lines: string[] = [];
  const terminal = { out: (line: string) => void lines.push(line), colors: createColors(false) } as Terminal;
  printExplanation({ violations, checkers: [] } as unknown as Verdict, () => [get as unknown as Operation], terminal);
  expect(lines.join().match(/#\d/g)).toEqual(["#0", "#1", "#2", "#3", "#4", "#6"]);
});
