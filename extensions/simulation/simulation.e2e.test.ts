// Tests the simulation through the built command. A seed always gives the same history, a hunt
// finds and shrinks a mutant, and a replay gives the same bytes and exit code 1.
import { copyFileSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { documentOf, minos, temporaryFolder } from "../../test/testing/minos.js";
import { isNightly } from "../../test/testing/cases.js";

if (isNightly)
  test("minos run --on simulation gives a verdict, a report, and the same history for the same seed", async () => {
    const cwd = temporaryFolder();
    const args = [
      "run",
      "--on",
      "simulation",
      "--seed",
      "1",
      "--nodes",
      "3",
      "--time-limit",
      "8s",
      "--rate",
      "50",
      "--json",
    ];
    const histories: string[] = [];
    for (let turn = 0; turn < 2; turn += 1) {
      const ended = await minos(args, { cwd });
      const document = documentOf(ended) as {
        readonly valid: unknown;
        readonly history: string;
        readonly report: string;
      };
      expect([ended.code, document.valid]).toEqual([0, true]);
      expect(ended.err).toMatch(/simulated s per CPU second/);
      expect(existsSync(document.report)).toBe(true);
      histories.push(readFileSync(document.history, "utf8"));
    }
    expect(histories[0]?.length).toBeGreaterThan(100_000);
    expect(histories[1]).toBe(histories[0]);
  });

test("minos hunt finds a mutant and shrinks it; minos replay gives its bytes again, twice", async () => {
  const cwd = temporaryFolder();
  const hunt = "hunt --mutant M15 --seed 2 --time-limit 1s --rate 20 --parallel 1 --budget 2m --shrink-budget 2m";
  const hunted = await minos([...hunt.split(" "), "--json"], { cwd });
  const found = documentOf(hunted) as {
    readonly valid: unknown;
    readonly replay: {
      readonly file: string;
      readonly found: { readonly operations: number };
      readonly shrunk: { readonly operations: number };
    };
  };
  expect([hunted.code, found.valid]).toEqual([1, false]);
  expect(found.replay.file).toMatch(/^\/.*\.replay\.json$/);
  expect(found.replay.shrunk.operations).toBeLessThan(found.replay.found.operations);
  const first = await minos(["replay", found.replay.file, "--json"], { cwd });
  const second = await minos(["replay", found.replay.file, "--json"], { cwd });
  expect(documentOf(first)).toMatchObject({
    valid: false,
    identical: true,
    settings: expect.stringContaining("bug=M15") as string,
  });
  expect(second.out).toBe(first.out);
  expect([first.code, second.code]).toEqual([1, 1]);
  expect(readFileSync(join(cwd, "results", "latest", "trace.jsonl"), "utf8")).toMatch(
    /"what":"send".*"kind":"Prepare"/,
  );
  if (!isNightly) return;
  const real = await minos(["replay", found.replay.file, "--on", "local", "--runs", "1", "--json"], { cwd });
  const tried = documentOf(real) as Readonly<Record<"reproduced" | "others" | "unknown", number>>;
  expect(tried).toMatchObject({ on: "local", tries: 1 });
  // The bug may or may not show there, but the exit code must match the result.
  const withoutViolation = tried.unknown === 1 ? 2 : 0;
  expect(real.code).toBe(tried.reproduced + tried.others > 0 ? 1 : withoutViolation);
});

if (isNightly)
  test("minos hunt --system finds the stale reads of the guide's own system, and its replay gives the same bytes", async () => {
    const cwd = temporaryFolder();
    mkdirSync(join(cwd, "node_modules"));
    symlinkSync(resolve("."), join(cwd, "node_modules", "minos-suite"));
    copyFileSync("examples/primary-backup.mjs", join(cwd, "primary-backup.js"));
    const args = "hunt --system ./primary-backup.js --seed 1 --budget 5m --shrink-budget 2s --json".split(" ");
    const hunted = await minos(args, { cwd });
    const found = documentOf(hunted) as {
      readonly counts: { readonly crash?: number };
      readonly replay: { readonly file: string };
    };
    expect([hunted.code, found.counts.crash]).toEqual([1, undefined]);
    expect(documentOf(await minos(["replay", found.replay.file, "--allow-code", "--json"], { cwd }))).toMatchObject({
      valid: false,
      identical: true,
      violations: [{ class: "stale read" }],
    });
    const refused = await minos(["hunt", "--system", "./none.js"], { cwd });
    expect([refused.code, refused.err]).toEqual([254, expect.stringContaining("--system ./none.js cannot be loaded")]);
  });

if (isNightly)
  test("minos hunt --mutant accepts a user's patch, and refuses one that does not apply", async () => {
    const cwd = temporaryFolder();
    const hunt = (patch: object) => {
      writeFileSync(join(cwd, "patch.json"), JSON.stringify(patch));
      return minos(
        ["hunt", "--mutant", "./patch.json", "--seed", "1", "--runs", "2", "--budget", "5m", "--time-limit", "2s"],
        { cwd },
      );
    };
    const file = "runtime/timing.ts";
    expect((await hunt({ file, find: "export const tickMs = 30;", replace: "export const tickMs = 31;" })).code).toBe(
      0,
    );
    const nowhere = await hunt({ file, find: "no such text", replace: "" });
    expect([nowhere.code, nowhere.err]).toEqual([254, expect.stringContaining("does not hold the text")]);
  });
