// Damages each file of a stored run, and asks `minos report`, `minos triage` and the server.
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { serveResults } from "../campaign/index.js";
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

/** A results folder with two copies of a valid run, and its server. */
async function twoRuns() {
  const { cwd, minos } = folderWith({});
  const resultsFolder = join(cwd, "store");
  for (const id of [good, bad])
    cpSync(realpathSync(join(original, "latest")), join(resultsFolder, id), { recursive: true });
  const server = await serveResults({ resultsFolder, port: 0, onError: () => undefined });
  onTestFinished(() => server.close());
  const page = async (path: string, status = 200): Promise<string> => {
    const answer = await fetch(server.url + path);
    expect([path, answer.status]).toEqual([path, status]);
    return answer.text();
  };
  const change = (file: string, edit: (text: string) => string | null): void => {
    const path = join(resultsFolder, bad, file);
    const text = edit(readFileSync(path, "utf8"));
    if (text === null) rmSync(path);
    else writeFileSync(path, text);
  };
  return {
    resultsFolder,
    minos,
    url: server.url,
    page,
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
    const { minos, page, change, report } = await twoRuns();
    change(file, edit);
    const isUnjudged = file === "verdict.json" && how === "missing";
    const tally = isUnjudged ? "1 no verdict" : "0 no verdict, 1 damaged";
    expect(await page("")).toContain(`1 valid, 0 violations, 0 unknown, ${tally}`);
    expect(await page("")).toContain(isUnjudged ? "or killed" : file);
    expect(await page(`runs/${bad}`)).toMatch(/<title>(unknown|damaged)/);
    expect(await page("violations")).toContain("left out");
    await page("campaigns");
    const triaged = await minos("triage");
    expect([triaged.code, triaged.out]).toEqual([2, expect.stringContaining(bad)]);

    const canJudge = file === "verdict.json" || (file === "history.jsonl" && how === "truncated");
    expect(await page(`files/${bad}/report.html`, canJudge ? 200 : 404)).toMatch(/<title>(unknown|No report)/);
    const reported = await report();
    expect([reported.code, reported.out]).toEqual([canJudge ? 0 : 254, expect.stringContaining(file)]);
    if (canJudge) expect(documentOf(reported)).toMatchObject({ valid: "unknown", judged_again: true });
  },
);

test.each(damages)("the verdict stands if all other files are %s", async (_, edit) => {
  const { resultsFolder, page, change, report } = await twoRuns();
  const files = readdirSync(join(resultsFolder, bad), { recursive: true, encoding: "utf8" });
  for (const file of files) if (file.includes(".") && !vital.includes(file)) change(file, edit);
  expect((await page(`files/${bad}/report.html`)).slice(-20)).toContain("</html>");
  expect(documentOf(await report())).toMatchObject({ valid: true });
});

test("a changed history shows its violation, and the stored verdict stays", async () => {
  const { resultsFolder, page, change, report } = await twoRuns();
  change("history.jsonl", (text) => text.replace(/("function":"get".*"output":)\d+/, "$1-7"));
  expect(await page(`files/${bad}/report.html`)).toContain("<title>violation");
  const { valid, summary } = documentOf(await report());
  expect([valid, summary]).toEqual([false, expect.stringContaining("history.jsonl has changed")]);
  expect(readFileSync(join(resultsFolder, bad, "verdict.json"))).toEqual(
    readFileSync(join(resultsFolder, good, "verdict.json")),
  );
});

test("markup in the counts of a verdict reaches no page", async () => {
  const { page, change } = await twoRuns();
  const counts = { operations: "<b>1", ok: "<b>1", fail: "<b>1", info: "<b>1" };
  change("verdict.json", (text) => JSON.stringify({ ...(JSON.parse(text) as object), counts }));
  for (const path of ["", `runs/${bad}`]) expect(await page(path)).not.toContain("<b>1");
});

test("a stray plan, an impossible date and a damaged campaign hide nothing", async () => {
  const { resultsFolder, page } = await twoRuns();
  writeFileSync(join(resultsFolder, "a", "plan.json"), "{}");
  const campaign = join(resultsFolder, "campaigns", "c", "20269999T000000.000Z");
  mkdirSync(campaign, { recursive: true });
  writeFileSync(join(campaign, "batch.json"), "");
  expect(await page("")).toContain("2 valid, 0 violations, 0 unknown, 0 no verdict, 1 damaged");
  expect(await page("campaigns")).toContain("batch.json is empty");
});

test("a results folder that cannot be read is an error, and not an empty list", async () => {
  const { resultsFolder, page } = await twoRuns();
  rmSync(resultsFolder, { recursive: true });
  for (const path of ["", "campaigns", "violations"]) await page(path, 500);
});

test("cancelled downloads leave no file open", async () => {
  const { resultsFolder, url } = await twoRuns();
  const large = join(resultsFolder, bad, "a-large-file");
  writeFileSync(large, randomBytes(2 ** 24));
  const { ino, size } = statSync(large);
  const isLarge = (descriptor: string): boolean => {
    const status = statSync(`/dev/fd/${descriptor}`, { throwIfNoEntry: false });
    return status?.ino === ino && status.size === size;
  };
  for (const path of [`files/${bad}/a-large-file`, `files/${bad}/a-large-file`])
    await (await fetch(url + path)).body?.cancel();
  await expect.poll(() => readdirSync("/dev/fd").filter(isLarge), { timeout: 20_000 }).toEqual([]);
});
