// Runs the real linter, with this repository's settings, on a file that has one case on each line.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { packageInfo } from "../common/index.js";

const cases = [
  ["a tuple that declares unrelated variables is refused", "const [name, limit] = [a, 500];", "no-packed-tuples"],
  ["such a tuple with `as const` is refused", "const [low, high] = [1, 2] as const;", "no-packed-tuples"],
  ["a tuple that assigns unrelated values is refused", "[a, b] = [1, 2];", "no-packed-tuples"],
  ["a swap is allowed", "[a, b] = [b, a];", null],
  ["taking a real list apart is allowed", "const [first, second] = list;", null],
  ["an assignment inside an expression is refused", "use((a ??= 1));", "no-nested-assignments"],
  ["an assignment as the body of an arrow function is refused", "use(() => (a = 1));", "no-nested-assignments"],
  ["a chain of assignments is refused", "a = b = 0;", "no-nested-assignments"],
  ["an assignment as the condition of a loop is refused", "for (; (a = use(a)); ) use(a);", "no-nested-assignments"],
  ["the step of a loop may assign", "for (a = 0; a < 9; a += 2) use(a);", null],
] as const;

/** The rule that has refused each line, by the number of the line. */
const refusals = new Map<number, string>();

beforeAll(() => {
  const folder = mkdtempSync(join(tmpdir(), "minos-lint-"));
  const file = join(folder, "cases.ts");
  writeFileSync(file, cases.map(([, code]) => code).join("\n"));

  const { root } = packageInfo();
  const oxlint = join(root, "node_modules", "oxlint", "bin", "oxlint");
  const args = [oxlint, "--config", join(root, ".oxlintrc.json"), "--format", "unix", file];
  const { stdout } = spawnSync(process.execPath, args, { cwd: folder, encoding: "utf8" });
  rmSync(folder, { recursive: true });

  for (const [, line, rule = ""] of stdout.matchAll(/:(\d+):\d+: .*\[Error\/minos\((.+)\)\]$/gm))
    refusals.set(Number(line), rule);
});

test.each(cases.map(([claim, , rule], index) => ({ claim, rule, line: index + 1 })))("$claim", ({ rule, line }) => {
  expect(refusals.get(line) ?? null).toBe(rule);
});
