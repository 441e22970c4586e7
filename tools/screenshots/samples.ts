// Makes the real runs whose reports docs/start.md#sample-reports links. They want an idle machine.
//
// A report shows the seed and the faults of its run, and we publish nothing that makes a program crash or hang. So a run
// in which that has happened is refused, even if it shows the bug.
import { readFileSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { readStoredVerdict, runDirectoryAt } from "../../run/index.js";
import { filled } from "../filled.js";
import { huntRows } from "../yardstick/hunt-rows.js";
import { performHunt } from "../yardstick/hunts.js";
import { evidenceOf } from "../yardstick/results.js";
import { draw } from "./pictures.js";
import { minosScript, type Files, type Project } from "./project.js";
import { animatedSvg, linesOf, record } from "./recording.js";
import { changedReport, inflatedReport } from "./report-text.js";

/**
 * The report of a run, without the paths of this machine. Throws if the run has a violation of another class than the
 * expected one, such as a crash or a system that did not recover, or if it is unknown.
 */
function sampleOf(project: Project, runFolder: string, expectedClass: string, workingFolder?: string): string {
  const { valid, violations, summary } = readStoredVerdict(runDirectoryAt(runFolder));
  if (valid === "unknown" || violations.some((violation) => violation.class !== expectedClass))
    throw new Error(`the run in ${runFolder} has another result than "${expectedClass}", so try again: ${summary}`);

  const original = project.textOf(join(runFolder, "report.html"));
  const report = changedReport(original, (text) => project.withoutLocalPaths(text, workingFolder));
  project.assertNoLocalPaths(inflatedReport(report));
  return report;
}

/** Hunts in etcd until it shows its published bug. That gives a report and a picture. */
export async function etcdSample(project: Project): Promise<Files> {
  const row = huntRows.find(({ name }) => name === "etcd-20418");
  if (row === undefined || !readFileSync("docs/start.md", "utf8").includes(`minos hunt ${row.options}`))
    throw new Error("docs/start.md lacks the yardstick's hunt for etcd-20418");

  await performHunt(row, project.path("results"), new AbortController().signal);
  const printed = project.textOf("results.log");

  // The summary describes only the first run of each find.
  for (const [, find = "", report = ""] of printed.matchAll(/^(found .*\n(?:.+\n)*?)report +(.*)$/gm)) {
    const directory = runDirectoryAt(dirname(report));
    if (row.bug?.symptom.isReproduced(evidenceOf(directory, readStoredVerdict(directory))) !== true) continue;

    const sample = sampleOf(project, directory.path, "stale read");
    project.minos(`report ${directory.path} --svg run.svg --png run.png`);
    project.assertNoLocalPaths(find + project.textOf("run.svg"));

    return {
      "docs/samples/etcd-20418.html": sample,
      "docs/images/etcd-20418.png": readFileSync(project.path("run.png")),
    };
  }
  throw new Error(`the hunt has not found the bug of etcd, so try again:\n${printed}`);
}

/** Hunts in the example's payment service. That gives the page of the hunt, the report of its find, the recording, and the picture of README. */
export async function paymentsSample(project: Project): Promise<Files> {
  const folder = project.path("examples/compose/payments");
  const args = "hunt --set BUG=double --budget 3m";
  const { exitCode, output } = await record(`"${process.execPath}" "${minosScript}" ${args}`, folder);

  // A line of progress is cut at the terminal's width, even in the middle of a path, which then cannot be replaced.
  const lines = linesOf(output)
    .filter(({ text, untilMs }) => untilMs === null || !text.includes(" /"))
    .map((line) => ({ ...line, text: project.withoutLocalPaths(line.text, folder) }));
  const printed = lines.flatMap(({ text, untilMs }) => (untilMs === null ? text : [])).join("\n");
  if (exitCode !== 1) throw new Error(`the hunt in the payment service has found nothing:\n${printed}`);

  const huntFolder = realpathSync(join(folder, "results/hunts/latest"));
  const page = project.withoutLocalPaths(project.textOf(join(huntFolder, "summary.html")), folder);

  // The page links the report of its find first. The reports of its other runs are left out, and so are their links.
  const [, link = ""] = /href="([^"]+\/report\.html)"/.exec(page) ?? [];
  const linkedPage = page
    .replaceAll(`href="${link}"`, 'href="payments.html"')
    .replaceAll(/ href="[^"]+\/report\.html"/g, "");

  return {
    "docs/images/hunt.svg": animatedSvg(`minos ${args}`, lines),
    "docs/images/payment.png": await draw(project, join(huntFolder, link), 2400, ".ways"),
    "docs/samples/payments.html": sampleOf(project, join(huntFolder, dirname(link)), "duplicate effect", folder),
    "docs/samples/payments-hunt.html": linkedPage,
  };
}

/** Asks PostgreSQL for more than its level "repeatable read" promises. */
export function writeSkewSample(project: Project): Files {
  project.minos("run --system postgresql --set isolation=repeatable-read --consistency serializable", 1);
  const runFolder = realpathSync(project.path("results/latest"));
  return { "docs/samples/write-skew.html": sampleOf(project, runFolder, "G2-item") };
}

/** Runs README's simulated command, and puts its output there. */
export function readmeSample(project: Project): Files {
  const [, args = ""] =
    /minos (run [^#\n]* --on simulation [^#\n]*\S) +#/.exec(readFileSync("README.md", "utf8")) ?? [];
  const printed = project.withoutLocalPaths(project.minos(args, 1));
  return { "README.md": filled("README.md", { output: `\`\`\`text\n${printed.trim()}\n\`\`\`` }) };
}
