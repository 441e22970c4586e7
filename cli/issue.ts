// minos report --issue: turns a violation into a bug report for the system's maintainers. It writes Markdown that
// describes the violation, and an archive with all that is needed to repeat it. Secrets that Minos recognizes are
// replaced with made-up values (stand-ins) in both.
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

/**
 * The most characters of configuration files that the Markdown quotes. Files that do not fit are only in the archive.
 */
const maxConfigurationLength = 12_000;
const packTimeoutMs = 300_000;

/** Quotes the configuration files, because the setting that explains a violation is often in one of them. */
function configurationOf(files: readonly { readonly path: string; readonly content: Buffer | null }[]): string[] {
  let room = maxConfigurationLength;
  const paragraphs: string[] = [];

  for (const { path, content } of files) {
    const text = String(content).trimEnd();
    if (text.length > room) continue;
    room -= text.length;

    const title = path.replaceAll("<", "&lt;");
    const indented = text.replaceAll(/^/gm, "    ");
    paragraphs.push(`<details><summary>${title}</summary>\n\n${indented}\n\n</details>`);
  }
  return paragraphs.length === 0 ? [] : ["## Configuration", ...paragraphs];
}

/** Sentences about what the reader must have to repeat the run. Each begins with a space. */
function needsOf(plan: Plan): string {
  const { needsDockerFor, commands } = sourceOf(plan);
  let text =
    needsDockerFor === undefined
      ? " The run needs the system's programs."
      : " The run needs Docker with Compose, and the images that the compose file names.";

  if (commands.length > 0) {
    const commandList = masked(commands.join("` and `"));
    text += ` The command \`${commandList}\` must work, with the libraries that it imports.`;
  }
  if (codeOf(plan).length > 0)
    text += " `--allow-code` lets Minos run the code in the archive with your rights, so read that first.";
  return text;
}

/** Packs this copy of Minos as an entry for the archive, because the reader cannot install it from npm. */
function packMinos() {
  const command = `npm pack --silent --ignore-scripts ${quoted(packageInfo().root)}`;
  const cwd = processFolder();
  const { status, stdout } = spawnSync(command, { shell: true, cwd, encoding: "utf8", timeout: packTimeoutMs });
  if (status !== 0) throw new UsageError("--issue: npm could not pack Minos", `try: ${command}`);

  const path = stdout.trim();
  return { path, content: readFileSync(join(cwd, path)), mode: 0o644 };
}

/** The block of commands that unpacks the archive, installs Minos from it, and runs `command` in `folder`. */
function repeatCommands(archive: string, minosPackage: string, folder: string, command: string): string {
  const enterFolder = folder === "" ? "" : ` && mkdir -p ${quoted(folder)} && cd ${quoted(folder)}`;
  return [
    `    mkdir repeat && tar -xzf ${quoted(basename(archive))} -C repeat && cd repeat`,
    `    npm install --prefix . --ignore-scripts ./${minosPackage}${enterFolder}`,
    `    ${command.replace("minos", throughNpx)}`,
  ].join("\n");
}

/**
 * Writes the Markdown and the archive beside the HTML report at `page`. `subject` is the plan of a run, or the path of
 * a recorded history that is read with the options `asked`. Throws UsageError if there is no violation.
 */
export async function writeIssue(
  input: ReportInput | StoredReport,
  page: string,
  subject: Plan | string,
  asked: Asked,
  terminal: Terminal,
) {
  if (input.verdict.valid !== false) throw new UsageError("--issue: there is no violation", input.verdict.summary);
  const markdown = page.replace(/(?:\.html)?$/, ".md");
  const archive = page.replace(/(?:\.html)?$/, ".tar.gz");
  const isHistory = typeof subject === "string";

  // The archive normally holds a plan for `minos run`. A run from a simulated hunt was not made from options, so
  // `minos run` could not repeat it. Such a run is packed as a replay file instead.
  const environment = input.environment as Environment | null;
  // `provenance` says where each option came from. It has a seed only if the run was made from options.
  const hasOptions = "seed" in (environment?.provenance ?? {});
  const needsReplay = input.plan.on === "simulation" && !hasOptions;
  const run = needsReplay && "document" in input ? input.document : null;
  const fileOf = (plan: Plan) => (run === null ? plan : replayOf({ plan, run, verdict: input.verdict }));
  const planOrFiles = isHistory ? [subject, asked.transactionOrder ?? []].flat() : subject;
  const { entries, settings, folder, lines, isSameBuild } = await archiveOf(planOrFiles, page, fileOf);

  // While Minos packs the files and scans the logs, it learns further secrets to mask. People attach the HTML report to
  // their issue too, so the report is written again, without these secrets.
  for (const log of input.logs ?? []) hideInFile(log.lines.join("\n"), true);
  writeReport(page, input);

  const minos = packMinos();
  const { packArchive } = await import("../docker/index.js");
  writeAtomically(archive, gzipSync(await packArchive([...entries, minos])));
  // What the archive holds, with one line for each entry.
  const holds = [...lines, `${minos.path}; Minos itself`];
  const isFromLibrary = !hasOptions && !needsReplay && !isHistory;
  if (isFromLibrary) holds.push("the test that called Minos; please add it");

  const subcommand = needsReplay ? "replay --any-build" : "run --plan";
  const command = isHistory
    ? checkCommand(subject, asked)
    : allowingCode(`minos ${subcommand} ${archivedPlan}`, subject);
  // The Unix time at which the run's clock showed zero. It relates the timestamps in the logs to the history.
  const zeroMs = environment?.clock_zero_unix_ms ?? null;
  const logAt = (node: string, causeNs: number) =>
    logExcerpt({ folder: join(dirname(page), "nodes", node), node, zeroMs, causeNs });
  const paragraphs = [
    ...issueParagraphs(input, builtInKinds, logAt),
    ...configurationOf(settings),
    "## How to repeat it",
    `You need the attached archive and Node.js 20.19 or later.${isHistory ? "" : needsOf(subject)}`,
    repeatCommands(archive, minos.path, folder, command),
    "Exit code 1 means a violation. On real nodes the timing differs each time, so it may take several runs. A stand-in is a made-up value in place of a secret, and should work as it is. The archive holds:",
  ];
  writeAtomically(markdown, `${paragraphs.join("\n\n")}\n\n${markdownList(holds)}\n`);

  terminal.out(`${markdown}\n${archive} holds:\n  ${holds.join("\n  ")}`);
  if (!isSameBuild)
    terminal.err("warning: this is not the run's compose project. Restore its files and its variables.");
  terminal.out("Minos cannot recognise every secret. Read these files before you send them.");
  return { markdown, archive, holds };
}
