// minos report --issue: writes Markdown for a maintainer, and an archive that repeats the run.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { archivedPlan, archiveOf, replayOf, type StoredReport } from "../campaign/index.js";
import { packageInfo, writeAtomically, UsageError } from "../common/index.js";
import { processFolder } from "../cluster/index.js";
import { hideInFile, masked } from "../history/index.js";
import { builtInKinds } from "../nemesis/index.js";
import { allowingCode, checkCommand, codeOf, sourceOf, type Asked } from "../plan/index.js";
import { issueParagraphs, markdownList, writeReport, type ReportInput } from "../reports/index.js";
import { logExcerpt, quoted, throughNpx, type Environment, type Plan } from "../run/index.js";
import type { Terminal } from "./terminal.js";

/** The setting that explains a violation is often in a mounted file. Large ones stay in the archive. */
function configurationOf(files: readonly { readonly path: string; readonly content: Buffer | null }[]): string[] {
  let room = 12_000;
  const shown = files.flatMap(({ path, content }) => {
    const text = String(content).trimEnd();
    if (text.length > room) return [];
    room -= text.length;
    return `<details><summary>${path.replaceAll("<", "&lt;")}</summary>\n\n${text.replaceAll(/^/gm, "    ")}\n\n</details>`;
  });
  return shown.length === 0 ? [] : ["## Configuration", ...shown];
}

function needsOf(plan: Plan): string {
  const { needsDockerFor, commands } = sourceOf(plan);
  const system =
    needsDockerFor === undefined
      ? "the system's programs"
      : "Docker with Compose, and the images that the compose file names";
  const client =
    commands.length === 0
      ? ""
      : ` The command \`${masked(commands.join("` and `"))}\` must work, with the libraries that it imports.`;
  const code =
    codeOf(plan).length === 0
      ? ""
      : " `--allow-code` lets Minos run the code in the archive with your rights, so read that first.";
  return ` The run needs ${system}.${client}${code}`;
}

/** Writes both beside the `page`. `of` is a plan, or the path of a history that is read as `asked`. */
export async function writeIssue(
  input: ReportInput | StoredReport,
  page: string,
  of: Plan | string,
  asked: Asked,
  to: Terminal,
) {
  if (input.verdict.valid !== false) throw new UsageError("--issue: there is no violation", input.verdict.summary);
  const markdown = page.replace(/(?:\.html)?$/, ".md");
  const archive = page.replace(/(?:\.html)?$/, ".tar.gz");
  const environment = input.environment as Environment | null;
  const hasOptions = "seed" in (environment?.options ?? {});
  const zeroMs = environment?.clock_zero_unix_ms ?? null;
  // Only a replay can run the case of a simulated hunt.
  const isCase = input.plan.on === "simulation" && !hasOptions;
  const run = isCase && "document" in input ? input.document : null;
  const fileOf = (plan: Plan) => (run === null ? plan : replayOf({ plan, run, verdict: input.verdict }));
  const subject = typeof of === "string" ? [of, asked.transactionOrder ?? []].flat() : of;
  const { entries, settings, folder, lines, isSameBuild } = await archiveOf(subject, page, fileOf);
  for (const log of input.logs ?? []) hideInFile(log.lines.join("\n"), true);
  // People attach the page too, and more secrets are known now.
  writeReport(page, input);
  // Minos is not on npm, so the archive brings it.
  const pack = `npm pack --silent --ignore-scripts ${quoted(packageInfo().root)}`;
  const { status, stdout } = spawnSync(pack, { shell: true, cwd: processFolder(), encoding: "utf8", timeout: 300_000 });
  if (status !== 0) throw new UsageError("--issue: npm could not pack Minos", `try: ${pack}`);
  const minos = stdout.trim();
  const own = { path: minos, content: readFileSync(join(processFolder(), minos)), mode: 0o644 };
  const { packArchive } = await import("../docker/index.js");
  writeAtomically(archive, gzipSync(await packArchive([...entries, own])));
  const holds = [...lines, `${minos}; Minos itself`];
  if (!(hasOptions || isCase || typeof of === "string")) holds.push("the test that called Minos; please add it");
  const command = `minos ${isCase ? "replay --any-build" : "run --plan"} ${archivedPlan}`;
  const again = typeof of === "string" ? checkCommand(of, asked) : allowingCode(command, of);
  const logAt = (node: string, causeNs: number) =>
    logExcerpt({ folder: join(dirname(page), "nodes", node), node, zeroMs, causeNs });
  const paragraphs = [
    ...issueParagraphs(input, builtInKinds, logAt),
    ...configurationOf(settings),
    "## How to repeat it",
    `You need the attached archive and Node.js 20.19 or later.${typeof of === "string" ? "" : needsOf(of)}`,
    `    mkdir repeat && tar -xzf ${quoted(basename(archive))} -C repeat && cd repeat
    npm install --prefix . --ignore-scripts ./${minos}${folder === "" ? "" : ` && mkdir -p ${quoted(folder)} && cd ${quoted(folder)}`}
    ${again.replace("minos", throughNpx)}`,
    "Exit code 1 means a violation. On real nodes the timing differs each time, so it may take several runs. A stand-in is a made-up value in place of a secret, and should work as it is. The archive holds:",
  ];
  writeAtomically(markdown, `${paragraphs.join("\n\n")}\n\n${markdownList(holds)}\n`);
  to.out(`${markdown}\n${archive} holds:\n  ${holds.join("\n  ")}`);
  if (!isSameBuild) to.err("warning: this is not the run's compose project. Restore its files and its variables.");
  to.out("Minos cannot recognise every secret. Read these files before you send them.");
  return { markdown, archive, holds };
}
