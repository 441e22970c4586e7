// Draws the pictures of reports that the docs show. They come from simulated runs and from history files, so they do not
// depend on the speed of the machine.
import { writeFileSync } from "node:fs";
import { findChromium, launchChromium, openReport } from "../../reports/testing/browser.js";
import type { Project } from "./project.js";

/** Draws one element of a page, or else its first screen. */
export async function draw(project: Project, file: string, height: number, selector?: string): Promise<Buffer> {
  const chromium = findChromium();
  if (chromium === null) throw new Error("no Chromium on PATH and none named by MINOS_CHROMIUM");
  const browser = await launchChromium(chromium);

  try {
    const opened = await openReport(browser, project.textOf(file), {
      width: 1300,
      height,
      ready: "html[data-ready], main",
    });
    const element = opened.page.locator(selector ?? "body");
    if (selector !== undefined) await element.scrollIntoViewIfNeeded();
    // Wait two frames, because canvases draw one frame after layout.
    await opened.page.evaluate("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))");

    project.assertNoLocalPaths(await element.innerText());
    const picture = await (selector === undefined ? opened.page : element).screenshot();
    await opened.close();

    if (opened.complaints.length > 0) throw new Error(`the page complained: ${opened.complaints.join("; ")}`);
    return picture;
  } finally {
    await browser.close();
  }
}

function messages(project: Project, args: string): Promise<Buffer> {
  project.minos(args, 1);
  return draw(project, "results/latest/report.html", 2400, "#messages .space-time");
}

function anomaly(project: Project, name: string): Promise<Buffer> {
  project.minos(`report examples/histories/${name}.edn --consistency serializable --html ${name}.html`);
  return draw(project, `${name}.html`, 1400, "#why .violation");
}

function campaign(project: Project): Promise<Buffer> {
  const plan = `name: nightly
plan: { on: simulation, time_limit_ms: 8s }
matrix:
  - { workload: [register, set], nemesis: [gentle, partitions, crashes, standard], seed: 1 }
  - { workload: [register], nemesis: [partitions, standard], mutant: [M14], seed: "1..3" }
`;
  writeFileSync(project.path("nightly.yaml"), plan);
  project.minos("campaign nightly.yaml --parallel 1", 1);
  return draw(project, "results/campaigns/latest/summary.html", 900);
}

/** How each picture is drawn, by its name in docs/images. */
export const pictures: Readonly<Record<string, (project: Project) => Promise<Buffer>>> = {
  "report-violation": (project) => {
    project.minos("run --on simulation --mutant M14 --workload read-write --seed 1", 1);
    return draw(project, "results/latest/report.html", 1000);
  },
  "report-messages": (project) => messages(project, "run --on simulation --mutant M14 --seed 3"),
  "report-program": (project) =>
    messages(project, "maelstrom -w broadcast --program examples/maelstrom/node.js --nemesis partition --seed 1"),
  "report-raft": (project) => {
    project.node("examples/maelstrom/raft/mutate.cjs", "no-up-to-date my-raft.cjs");
    return messages(project, "hunt -w lin-kv --program my-raft.cjs --seed 102 --parallel 1");
  },
  "report-write-skew": (project) => anomaly(project, "write-skew"),
  "report-read-skew": (project) => anomaly(project, "read-skew"),
  "report-long-fork": (project) => anomaly(project, "long-fork"),
  "report-campaign": campaign,
};
