// minos report --issue: turns a violation into a bug report for the system's maintainers. It writes Markdown that
// describes the violation, and an archive with all that is needed to repeat it.
//
// Both are meant to be published. So the Markdown quotes no file, no variable and no command of the user unless
// `--include` names it, and the logs and errors in it lose the values that the archive withholds.
import { isUtf8 } from "node:buffer";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { gzipSync } from "node:zlib";
import { archivedPlan, archiveOf, modeOf, type Archive, type StoredReport } from "../campaign/index.js";
import { envFileLine, packageInfo, writeAtomically, UsageError } from "../common/index.js";
import { processFolder } from "../cluster/index.js";
import { hideInFile, keepReadable, privatePartsOf } from "../history/index.js";
import { withContext, checkCommand, codeOf, isModule, parseSettingPairs, sourceOf, type Asked } from "../plan/index.js";
import { issueParagraphs, markdownList, systemOfPlan, writeReport, type ReportInput } from "../reports/index.js";
import { maskLogs, quoted, runDirectoryAt, throughNpx, type Environment, type Plan } from "../run/index.js";
import type { Terminal } from "./terminal.js";

/** The most characters of files that the Markdown quotes. Files that do not fit are only in the archive. */
const maxQuotedLength = 12_000;
const packTimeoutMs = 300_000;

const indented = (text: string): string => text.replaceAll(/^/gm, "    ");

/** Quotes the variables and the files that the user has named. `tooLong` has the paths of the files that do not fit. */
function configurationOf({ files, variables }: Archive["named"]) {
  let room = maxQuotedLength;
  const paragraphs = variables.map(({ name, value }) => indented(envFileLine(name, value)));
  const tooLong: string[] = [];

  for (const { path, content } of files) {
    if (content === null || !isUtf8(content)) continue;
    const text = String(content).trimEnd();
    if (text.length > room) {
      tooLong.push(path);
      continue;
    }

    room -= text.length;
    paragraphs.push(`<details><summary>${path.replaceAll("<", "&lt;")}</summary>\n\n${indented(text)}\n\n</details>`);
  }
  return { paragraphs: paragraphs.length === 0 ? [] : ["## Configuration", ...paragraphs], tooLong };
}

/** The command that repeats the archived run. Its reader has neither this project's minos.yaml nor its context. */
function commandForReader(subcommand: string, plan: Plan): string {
  const consent = codeOf(plan).length > 0 ? " --allow-code" : "";
  return withContext(`minos ${subcommand} ${archivedPlan}${consent}`, plan, "NAME");
}

/** Sentences about what the reader must have to repeat the run. Each begins with a space. */
function needsOf(plan: Plan): string {
  const { needsDockerFor, needsContext, commands } = sourceOf(plan);
  let text = " The run needs the system's programs.";
  if (needsDockerFor !== undefined)
    text = " The run needs Docker with Compose, and the images that the compose file names.";
  if (needsContext)
    text = " The run needs the images of the manifests, and a test cluster whose context replaces NAME.";

  if (plan.allow !== undefined) text += ` The plan has \`--allow ${plan.allow}\`.`;
  if (commands.length > 0) text += ` The command in \`${archivedPlan}\` must work, with the libraries that it imports.`;
  if (codeOf(plan).length > 0)
    text += " `--allow-code` lets Minos run the code in the archive with your rights, so read that first.";
  return text;
}

/**
 * The name of the system in the Markdown. Unlike the title of the HTML report, it has no command, and only those values
 * of `--set` that are plainly harmless.
 */
function publicTitleOf(plan: Plan): string {
  const shownPairs = parseSettingPairs(plan.settings).map(([name, value]) =>
    privatePartsOf({ name, value }).length === 0 ? `${name}=${value}` : `${name}=***`,
  );
  const settings = shownPairs.length === 0 ? {} : { settings: shownPairs.join(",") };
  return systemOfPlan({ ...plan, system: basename(sourceOf(plan).file ?? plan.system), ...settings });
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

export interface IssueOptions {
  /** The plan of a run, or the path of a recorded history. */
  readonly subject: Plan | string;
  /** The options with which a recorded history is read. */
  readonly asked: Asked;
  /** The files, folders and variables of `--include`. */
  readonly included: readonly string[];
}

/** Writes the Markdown and the archive beside the HTML report at `page`. Throws UsageError if there is no violation. */
export async function writeIssue(
  input: ReportInput | StoredReport,
  page: string,
  { subject, asked, included }: IssueOptions,
  terminal: Terminal,
) {
  if (input.verdict.valid !== false)
    throw new UsageError("--issue: there is no violation to report", input.verdict.summary);
  const markdown = page.replace(/(?:\.html)?$/, ".md");
  const archive = page.replace(/(?:\.html)?$/, ".tar.gz");
  const isHistory = typeof subject === "string";

  // The archive normally holds a plan for `minos run`. A run from a simulated hunt was not made from options, so
  // `minos run` could not repeat it. Such a run is packed as a replay file instead.
  const environment = input.environment as Environment | null;
  // `provenance` says where each option came from. It has a seed only if the run was made from options.
  const hasOptions = "seed" in (environment?.provenance ?? {});
  const { replayFiles } = modeOf(input.plan);
  const needsReplay = replayFiles !== undefined && !hasOptions;
  const run = needsReplay && "document" in input ? input.document : null;
  const planFileOf = (plan: Plan) =>
    (run === null ? null : replayFiles?.contentOf({ plan, run, verdict: input.verdict })) ?? plan;
  const modelFiles = asked.model !== undefined && isModule(asked.model) ? [asked.model] : [];
  const planOrFiles = isHistory ? [subject, asked.transactionOrder ?? [], modelFiles].flat() : subject;
  // The name of a node may be an argument of the client too, and the reader needs it.
  for (const { node } of input.logs ?? []) keepReadable(node);
  const packed = await archiveOf({ subject: planOrFiles, resultFile: page, included, planFileOf });
  const { entries, folder, leftOut } = packed;

  // While Minos packs the files and scans the logs, it learns further secrets to mask. People attach the HTML report to
  // their issue too, and also logs. So the report is written again, and the stored logs are masked again.
  for (const log of input.logs ?? []) hideInFile(log.lines.join("\n"), true);
  writeReport(page, input);
  if (!isHistory) maskLogs(runDirectoryAt(dirname(page)));

  const minos = packMinos();
  const { packArchive } = await import("../docker/index.js");
  writeAtomically(archive, gzipSync(await packArchive([...entries, minos])));
  // What the archive holds, with one line for each entry.
  const holds = [...packed.holds, `${minos.path}; Minos itself`];
  const isFromLibrary = !hasOptions && !needsReplay && !isHistory;
  if (isFromLibrary) leftOut.push("the test that called Minos, because Minos does not know its file");

  const subcommand = needsReplay ? "replay --any-build" : "run --plan";
  const command = isHistory ? checkCommand(subject, asked) : commandForReader(subcommand, subject);
  const publicInput = isHistory ? input : { ...input, subject: { ...input.subject, title: publicTitleOf(subject) } };
  const configuration = configurationOf(packed.named);
  const paragraphs = [
    ...issueParagraphs(publicInput),
    ...configuration.paragraphs,
    "## How to repeat it",
    `You need the attached archive and Node.js 26 or later.${isHistory ? "" : needsOf(subject)}`,
    repeatCommands(archive, minos.path, folder, command),
    "Exit code 1 means a violation. On real nodes the timing differs each time, so it may take several runs. A stand-in is a made-up value in place of a private one, and should work as it is. The archive holds:",
    markdownList([...entries, minos].map(({ path }) => path)),
  ];
  // The paths that were left out are private too, so only the terminal names them.
  if (leftOut.length > 0)
    paragraphs.push("Some files were left out. If the run needs one, ask the author of this report.");
  writeAtomically(markdown, `${paragraphs.join("\n\n")}\n`);

  terminal.out(`${markdown}\n${archive} holds:\n  ${holds.join("\n  ")}`);
  if (leftOut.length > 0) terminal.out(`It leaves out:\n  ${leftOut.join("\n  ")}`);
  for (const path of configuration.tooLong)
    terminal.err(`warning: ${path} is too long to quote, and only in the archive`);
  if (!packed.isSameBuild)
    terminal.err(
      "warning: the project has changed since the run, so the archive may not repeat it. Restore its files and its variables.",
    );
  terminal.out("To pack and quote a file, or the real value of a variable, add --include FILE or --include VARIABLE.");
  terminal.out(
    "Code, configuration and logs may hold a secret that Minos cannot recognise. Read them before you send them.",
  );
  return { markdown, archive, holds, left_out: leftOut };
}
