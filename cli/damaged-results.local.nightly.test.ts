// Damages each file of a stored run, and asks `minos report` about that run and about its folder of results.
import { execFileSync } from "node:child_process";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { documentOf } from "../test/testing/minos.js";
import { folderWith } from "./testing/perform.js";

const original = mkdtempSync(join(tmpdir(), "minos-damaged-"));
afterAll(() => rmSync(original, { recursive: true }));
const good = "a/20260101T000000.000Z";
const bad = "a/20260102T000000.000Z";

beforeAll(() => {
  const args = "run --on simulation --nodes 3 --nemesis none --time-limit 2s --rate 100 --keys 1 --seed 1";
  execFileSync(process.execPath, ["dist/cli/main.js", ...args.split(" "), "--results", original], { stdio: "pipe" });
}, 120_000);

/** A results folder with two copies of a valid run. */
function twoRuns() {
  const { cwd, minos } = folderWith({});
  const resultsFolder = join(cwd, "results");
  for (const id of [good, bad])
    cpSync(realpathSync(join(original, "latest")), join(resultsFolder, id), { recursive: true });
  const page = async (): Promise<string> => {
    const { code, err } = await minos("report", "results");
    expect(code, err).toBe(0);
    return readFileSync(join(resultsFolder, "runs.html"), "utf8");
  };
  const pageOfBadRun = (): string => readFileSync(join(resultsFolder, bad, "report.html"), "utf8");
  const change = (file: string, edit: (text: string) => string | null): void => {
    const path = join(resultsFolder, bad, file);
    const text = edit(readFileSync(path, "utf8"));
    if (text === null) rmSync(path);
    else writeFileSync(path, text);
  };
  return {
    resultsFolder,
    page,
    pageOfBadRun,
    change,
    report: () => minos("report", join(resultsFolder, bad), "--json"),
  };
}

const damages = Object.entries({
  empty: () => "",
  truncated: (text: string) => text.slice(0, text.length / 2),
  "{}": () => "{}\n",
  null: () => "null\n",
  "of wrong types": (text: string) => text.replaceAll(/(?<!"version)": ?-?[\d.]+/g, '":{"a":1}'),
  missing: () => null,
});
const vital = ["plan.json", "verdict.json", "history.jsonl"];

test.each(vital.flatMap((file) => damages.map(([how, edit]) => [file, how, edit] as const)))(
  "a run whose %s is %s is named, is never valid, and hides no other",
  async (file, how, edit) => {
    const { page, pageOfBadRun, change, report } = twoRuns();
    change(file, edit);
    const isUnjudged = file === "verdict.json" && how === "missing";
    const listing = await page();
    expect(listing).toContain("2 stored runs: 1 valid, 1 unknown");
    expect(listing).toContain(bad);
    expect(listing).toContain(isUnjudged ? "or was killed" : file);

    const canJudge = file === "verdict.json" || (file === "history.jsonl" && how === "truncated");
    const reported = await report();
    expect([reported.code, reported.out]).toEqual([canJudge ? 0 : 254, expect.stringContaining(file)]);
    if (!canJudge) return;
    expect(documentOf(reported)).toMatchObject({ valid: "unknown", judged_again: true });
    expect(pageOfBadRun()).toContain("<title>unknown");
  },
);

test.each(damages)("the verdict stands if all other files are %s", async (_, edit) => {
  const { resultsFolder, pageOfBadRun, change, report } = twoRuns();
  const files = readdirSync(join(resultsFolder, bad), { recursive: true, encoding: "utf8" });
  for (const file of files) if (file.includes(".") && !vital.includes(file)) change(file, edit);
  expect(documentOf(await report())).toMatchObject({ valid: true });
  expect(pageOfBadRun().slice(-20)).toContain("</html>");
});

test("a changed history shows its violation, and the stored verdict stays", async () => {
  const { resultsFolder, pageOfBadRun, change, report } = twoRuns();
  change("history.jsonl", (text) => text.replace(/("function":"get".*"output":)\d+/, "$1-7"));
  const { valid, summary } = documentOf(await report());
  expect([valid, summary]).toEqual([false, expect.stringContaining("history.jsonl has changed")]);
  expect(pageOfBadRun()).toContain("<title>violation");
  expect(readFileSync(join(resultsFolder, bad, "verdict.json"))).toEqual(
    readFileSync(join(resultsFolder, good, "verdict.json")),
  );
});

test("markup in the counts of a verdict reaches no page", async () => {
  const { page, change } = twoRuns();
  const counts = { operations: "<b>1", ok: "<b>1", fail: "<b>1", info: "<b>1" };
  change("verdict.json", (text) => JSON.stringify({ ...(JSON.parse(text) as object), counts }));
  expect(await page()).not.toContain("<b>1");
});

test("a stray plan, an impossible date and a damaged campaign hide nothing", async () => {
  const { resultsFolder, page } = twoRuns();
  writeFileSync(join(resultsFolder, "a", "plan.json"), "{}");
  const campaign = join(resultsFolder, "campaigns", "c", "20269999T000000.000Z");
  mkdirSync(campaign, { recursive: true });
  writeFileSync(join(campaign, "batch.json"), "");
  expect(await page()).toContain("3 stored runs: 1 unknown, 2 valid");
  expect(await page()).toContain("batch.json is empty");
});
