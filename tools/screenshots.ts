// Makes all pictures in docs/images from this build, and the output that README shows.
//   npm run screenshots                    all of them
//   npm run screenshots -- etcd-20418      only this one
// Needs the build, Chromium (on PATH or in MINOS_CHROMIUM), and the etcd of README's first command.
// That command is a hunt, which wants an idle machine and may take ten minutes.
// Fails on an unexpected verdict, a path of this machine, or a picture over 300 kB.
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { findChromium, launchChromium, openReport } from "../reports/testing/browser.js";
import { readStoredVerdict, runDirectoryAt } from "../run/index.js";
import { filled } from "./filled.js";
import { huntRows } from "./yardstick/hunt-rows.js";
import { performHunt } from "./yardstick/hunts.js";
import { evidenceOf } from "./yardstick/results.js";

const limitBytes = 300_000;
const chromium = findChromium();
if (chromium === null) throw new Error("no Chromium on PATH and none named by MINOS_CHROMIUM");
const browser = await launchChromium(chromium);
/** The commands run here, as in a user's project. */
const project = mkdtempSync(join(tmpdir(), "minos-screenshots-"));

/** Runs a script, and returns what it printed. */
function node(script: string, args: string, exitCode = 0): string {
  const { status, stdout, stderr } = spawnSync(process.execPath, [resolve(script), ...args.split(" ")], {
    cwd: project,
    env: { ...process.env, MINOS_COMMAND: "npx --no-install minos", NO_COLOR: "1" },
    encoding: "utf8",
  });
  if (status !== exitCode) throw new Error(`"${args}" ended with ${status}, not ${exitCode}:\n${stdout}${stderr}`);
  return stdout;
}

const minos = (args: string, exitCode?: number): string => node("dist/cli/main.js", args, exitCode);
const textOf = (file: string): string => readFileSync(join(project, file), "utf8");

function assertNoLocalPaths(text: string): void {
  const path = [project, resolve("."), homedir()].find((one) => text.includes(one));
  if (path !== undefined) throw new Error(`the picture would show the path ${path}`);
}

/** Draws one element of a page, or else its first screen. */
async function draw(file: string, height: number, selector?: string): Promise<Buffer> {
  const opened = await openReport(browser, textOf(file), { width: 1300, height, ready: "html[data-ready], main" });
  const element = opened.page.locator(selector ?? "body");
  if (selector !== undefined) await element.scrollIntoViewIfNeeded();
  // Wait two frames, because canvases draw one frame after layout.
  await opened.page.evaluate("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))");
  assertNoLocalPaths(await element.innerText());
  const picture = await (selector === undefined ? opened.page : element).screenshot();
  await opened.close();
  if (opened.complaints.length > 0) throw new Error(`the page complained: ${opened.complaints.join("; ")}`);
  return picture;
}

/** Breaks the lines of an output at about 100 columns, so that README needs no scrolling. */
const wrapped = (text: string): string => text.replaceAll(/(?=.{101})(.{1,100}) /g, "$1\n  ");

/** Runs README's first command until it shows the symptom of this bug of the yardstick, and writes that find there. */
async function huntedBug(name: string): Promise<Buffer> {
  const [, options] = /^npx --no-install minos hunt (.*?) +#/m.exec(readFileSync("README.md", "utf8")) ?? [];
  const row = huntRows.find((one) => one.name === name);
  if (row === undefined || row.options !== options) throw new Error(`README does not begin with the hunt for ${name}`);
  const folder = join(project, "hunt");
  await performHunt(row, folder, new AbortController().signal);
  const printed = textOf("hunt.log");
  // The summary describes only the first run of each find.
  for (const [, find = "", report = ""] of printed.matchAll(/^(found .*\n.*\n(?: +in .*\n)?) +report (.*)$/gm)) {
    const directory = runDirectoryAt(dirname(report));
    const verdict = readStoredVerdict(directory);
    if (row.bug?.symptom.isReproduced(evidenceOf(directory, verdict)) !== true) continue;
    // The picture shows the seed, and we keep none that makes a system crash.
    if (verdict.violations.some((one) => ["crash", "unavailable"].includes(one.class))) continue;
    minos(`report ${directory.path} --svg run.svg --png run.png`);
    assertNoLocalPaths(find + textOf("run.svg"));
    writeFileSync("README.md", filled("README.md", { output: `\`\`\`\n${wrapped(find)}\`\`\`` }));
    return readFileSync(join(project, "run.png"));
  }
  throw new Error(`the hunt has not found ${name}:\n${printed}`);
}

function messages(args: string): Promise<Buffer> {
  minos(args, 1);
  return draw("store/latest/report.html", 2400, "#messages .space-time");
}

function anomaly(name: string): Promise<Buffer> {
  minos(`report examples/histories/${name}.edn --consistency serializable --html ${name}.html`);
  return draw(`${name}.html`, 1400, "#why .violation");
}

function campaign(): Promise<Buffer> {
  const plan = `name: nightly
plan: { on: simulation, time_limit_ms: 8s }
matrix:
  - { workloads: [register, set], nemeses: [gentle, partitions, crashes, standard], seeds: 1 }
  - { workloads: [register], nemeses: [partitions, standard], mutants: [M14], seeds: "1..3" }
`;
  writeFileSync(join(project, "nightly.yaml"), plan);
  minos("campaign nightly.yaml --parallel 1", 1);
  return draw("store/campaigns/latest/summary.html", 900);
}

const pictures: Readonly<Record<string, () => Promise<Buffer>>> = {
  "etcd-20418": () => huntedBug("etcd-20418"),
  "report-violation": () => {
    minos("run --on simulation --mutant M14 --workload read-write --seed 1", 1);
    return draw("store/latest/report.html", 1000);
  },
  "report-messages": () => messages("run --on simulation --mutant M14 --seed 3"),
  "report-program": () =>
    messages("maelstrom -w broadcast --program examples/maelstrom/node.js --nemesis partition --seed 1"),
  "report-raft": () => {
    node("examples/maelstrom/raft/mutate.cjs", "no-up-to-date my-raft.cjs");
    return messages("hunt -w lin-kv --program my-raft.cjs --seed 102 --parallel 1");
  },
  "report-write-skew": () => anomaly("write-skew"),
  "report-read-skew": () => anomaly("read-skew"),
  "report-long-fork": () => anomaly("long-fork"),
  "report-campaign": campaign,
};

try {
  cpSync("examples", join(project, "examples"), { recursive: true });
  const names = Object.keys(pictures);
  for (const name of process.argv.length > 2 ? process.argv.slice(2) : names) {
    const picture = await pictures[name]?.();
    if (picture === undefined) throw new Error(`there is no picture "${name}"; there are ${names.join(", ")}`);
    if (picture.length > limitBytes) throw new Error(`${name} has ${picture.length} bytes, more than ${limitBytes}`);
    writeFileSync(`docs/images/${name}.png`, picture);
    console.log(`docs/images/${name}.png: ${(picture.length / 1000).toFixed(0)} kB`);
  }
} finally {
  await browser.close();
  rmSync(project, { recursive: true, force: true });
}
