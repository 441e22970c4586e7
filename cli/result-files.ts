// Publishes the results of a command to the tools of CI: the files of --junit and --sarif, and on GitHub Actions also
// annotations and the job summary. Every command that tests something uses this.
import { appendFileSync, existsSync } from "node:fs";
import { dirname, relative, sep } from "node:path";
import type { Command } from "commander";
import { annotationsOf, jobSummaryOf, junitOf, resultsOfError, sarifOf, type Results } from "../campaign/index.js";
import { packageInfo, orUsageError, repositoryRootOf } from "../common/index.js";
import { projectFile } from "../plan/index.js";
import { exitCodes, makeFolder, writeJson, writeText } from "../run/index.js";
import { outputOption } from "./options.js";
import type { CommandTerminal } from "./terminal.js";

/** A path from the root of the repository, with forward slashes, as SARIF and GitHub expect it. */
function toUri(path: string): string {
  const root = repositoryRootOf(process.cwd()) ?? process.cwd();
  return relative(root, path).split(sep).join("/");
}

/** Adds --junit and --sarif to a command, and publishes whatever it passes to `terminal.results`, or else its error. */
export function addResultOptions(command: Command, terminal: CommandTerminal): Command {
  const name = command.name();

  const writeFiles = (results: Results): void => {
    const { junit, sarif, plan = projectFile } = command.opts<Partial<Record<"junit" | "sarif" | "plan", string>>>();
    const defaultFile = [plan, projectFile, "package.json"].find(existsSync);
    const write = (): void => {
      for (const path of [junit, sarif]) if (path !== undefined) makeFolder(dirname(path));
      if (junit !== undefined) writeText(junit, junitOf(name, results));
      if (sarif !== undefined) writeJson(sarif, sarifOf(name, results, packageInfo().version, toUri, defaultFile));
    };
    orUsageError("the results cannot be written", write, "check the paths that you gave to --junit and --sarif");
  };

  const publish = (results: Results): void => {
    const { GITHUB_ACTIONS: isGitHubActions, GITHUB_STEP_SUMMARY: summaryFile = "" } = process.env;
    // Annotations go to standard error, because standard output may hold JSON.
    if (isGitHubActions === "true") for (const line of annotationsOf(results, toUri)) terminal.err(line);
    writeFiles(results);
    if (summaryFile !== "") appendFileSync(summaryFile, jobSummaryOf(name, results));
  };

  // Publishing is set up as soon as one of the options is parsed, so that even a wrong argument after it is reported.
  const listen = (): void => terminal.onResults(publish);
  return command
    .addOption(
      outputOption(
        "--junit <file>",
        "Also write the results to this file as JUnit XML, which most CI services can show.",
      ),
    )
    .addOption(
      outputOption(
        "--sarif <file>",
        "Also write the results to this file as SARIF 2.1.0, the format of GitHub's code scanning.",
      ),
    )
    .on("option:junit", listen)
    .on("option:sarif", listen)
    .hook("preAction", (_, actionCommand) => {
      if (actionCommand !== command) return;
      listen();
      // Write a provisional result, so that the files of an earlier command do not survive if this one is killed.
      writeFiles(
        resultsOfError(
          exitCodes.unknown,
          `minos ${name} has not ended`,
          "the command is still running, or it was killed",
        ),
      );
    });
}
