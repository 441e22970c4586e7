// --junit, --sarif, and GitHub's annotations and job summary: the same for each command that tests.
import { appendFileSync } from "node:fs";
import { dirname, relative, sep } from "node:path";
import type { Command } from "commander";
import { annotationsOf, jobSummaryOf, junitOf, resultsOfError, sarifOf, type Results } from "../campaign/index.js";
import { packageInfo, orUsageError } from "../common/index.js";
import { exitCodes, makeFolder, writeJson, writeText } from "../run/index.js";
import { outputOption } from "./options.js";
import type { CommandTerminal } from "./terminal.js";

const toUri = (path: string): string => relative(process.cwd(), path).split(sep).join("/");

/** Makes the command publish what it gives to `terminal.results`, or else its error. */
export function addResultOptions(command: Command, terminal: CommandTerminal): Command {
  const name = command.name();
  const writeFiles = (results: Results): void => {
    const { junit, sarif } = command.opts<{ readonly junit?: string; readonly sarif?: string }>();
    const write = (): void => {
      for (const path of [junit, sarif]) if (path !== undefined) makeFolder(dirname(path));
      if (junit !== undefined) writeText(junit, junitOf(name, results));
      if (sarif !== undefined) writeJson(sarif, sarifOf(name, results, packageInfo().version, toUri));
    };
    orUsageError("the results cannot be written", write, "check --junit and --sarif");
  };
  const publish = (results: Results): void => {
    const { GITHUB_ACTIONS: actions, GITHUB_STEP_SUMMARY: summary = "" } = process.env;
    // Standard output may hold JSON.
    if (actions === "true") for (const line of annotationsOf(results, toUri)) terminal.err(line);
    writeFiles(results);
    if (summary !== "") appendFileSync(summary, jobSummaryOf(name, results));
  };
  // The options listen too, because a wrong argument ends the command before its action.
  const listen = (): void => terminal.onResults(publish);
  return command
    .addOption(outputOption("--junit <file>", "write JUnit XML"))
    .addOption(outputOption("--sarif <file>", "write SARIF 2.1.0"))
    .on("option:junit", listen)
    .on("option:sarif", listen)
    .hook("preAction", (_, acting) => {
      if (acting !== command) return;
      listen();
      // A kill must not leave the files of an earlier command standing.
      writeFiles(resultsOfError(exitCodes.unknown, `minos ${name} has not ended`, "it still runs, or it was killed"));
    });
}
