// What must hold after an interruption. Each function returns its problems as sentences.
import { existsSync, readFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { PassThrough } from "node:stream";
import { exitCodes } from "../../run/index.js";
import type { Verdict } from "../../checker/index.js";
import { loadCommands } from "../../cli/all-commands.js";
import { runCli, wantsJson } from "../../cli/cli.js";
import { Output } from "../../cli/output.js";
import { createTerminal } from "../../cli/terminal.js";
import { isDraft, pathsIn } from "./files.js";
import { commandOf, processesIn } from "./processes.js";

/** Processes, temporary files, and unfinished files in the results folder. */
export function leftovers(folder: string): readonly string[] {
  const below = (name: string) => pathsIn(join(folder, name)).map((path) => relative(folder, path));
  // All runs of a user share these folders, so they stay.
  const shared = /^tmp\/minos-\d+(\/(runs|ports|tmp))?$/;
  const files = [
    ...below("tmp").filter((path) => !shared.test(path)),
    ...below("results").filter((path) => !isNodeData(path) && (isDraft(path) || basename(path) === "owner.json")),
  ];
  return [
    ...processesIn(folder).map((pid) => `still runs: ${commandOf(pid).slice(0, 200)}`),
    ...files.filter((path) => !files.includes(dirname(path))).map((path) => `left behind: ${path}`),
  ];
}

/** These files belong to the tested system. To damage them is a fault, not an interruption. */
export const isNodeData = (path: string): boolean => /\/nodes\/[^/]+\/data\//.test(path);

/** Runs a command in this process, which saves most of its cost. */
async function minos(...args: readonly string[]): Promise<{ readonly code: number; readonly text: string }> {
  const json = wantsJson(args);
  let text = "";
  const say = (more: string): void => {
    text += more;
  };
  const output = new Output(new PassThrough({ encoding: "utf8" }).on("data", say));
  const terminal = { ...createTerminal(json, { output }), err: json ? () => undefined : say, status: () => undefined };
  const code = await runCli(await loadCommands(), args, terminal);
  await output.flushed();
  return { code, text };
}

export const historiesIn = (resultsFolder: string): readonly string[] =>
  pathsIn(resultsFolder).filter((path) => basename(path) === "history.jsonl");

export interface Exemptions {
  /** With a mutant, a violation is a right answer. */
  readonly hasBug: boolean;
  /** The file that the case damaged. A command may refuse it by its name. */
  readonly damaged: string | null;
}

/** Judges each history, builds its report, and reads the logs of real nodes. */
export async function unjudged(resultsFolder: string, { hasBug, damaged }: Exemptions): Promise<readonly string[]> {
  const problems: string[] = [];
  for (const history of historiesIn(resultsFolder)) {
    const run = dirname(history);
    const { code, text } = await minos("check", run, "--json");
    const [verdict] = (JSON.parse(text) as { readonly results?: readonly Partial<Verdict>[] }).results ?? [];
    // An unfinished run is never valid, but the checker must have looked at what it holds.
    const hasLooked = verdict?.checkers?.some(
      ({ checker, valid, unknown }) =>
        checker === "linearizability" && (valid === true || unknown[0]?.code === "nothing-to-judge"),
    );
    const isRight =
      code === exitCodes.violation
        ? hasBug
        : hasLooked === true || (code === exitCodes.unknown && (history === damaged || !hasAnswer(history)));
    if (!isRight)
      problems.push(`minos check ${relative(resultsFolder, run)} ends with ${code}: ${verdict?.summary ?? text}`);
    for (const command of existsSync(join(run, "nodes/n1/log-times.jsonl")) ? ["report", "logs"] : ["report"]) {
      const answer = await minos(command, run);
      const isRefused = answer.code === exitCodes.usage || answer.code === exitCodes.unknown;
      const namesDamage = damaged?.startsWith(run) === true && answer.text.includes(basename(damaged));
      if (answer.code !== exitCodes.valid && !(isRefused && (namesDamage || !hasAnswer(history))))
        problems.push(
          `minos ${command} ${relative(resultsFolder, run)} ends with ${answer.code}: ${answer.text.slice(0, 300)}`,
        );
    }
  }
  return problems;
}

const hasAnswer = (history: string): boolean => /"type":"ok".*\n/.test(readFileSync(history, "utf8"));

/** Tries every command that lists runs. */
export async function brokenLists(resultsFolder: string): Promise<readonly string[]> {
  if (!existsSync(resultsFolder)) return [];
  const problems: string[] = [];

  const cleaned = await minos("clean", "--older", "1ms", "--dry-run", "--results", resultsFolder);
  if (cleaned.code > exitCodes.unknown)
    problems.push(`minos clean ends with ${cleaned.code}: ${cleaned.text.slice(0, 300)}`);

  return [...problems, ...(await brokenPage(resultsFolder, historiesIn(resultsFolder)))];
}

/** Writes the page of a results folder, which must list the runs of these histories. */
export async function brokenPage(resultsFolder: string, histories: readonly string[]): Promise<readonly string[]> {
  const { code, text } = await minos("report", resultsFolder);
  // A subject that was interrupted early has stored nothing, and such a folder gets no page.
  if (code === exitCodes.usage && histories.length === 0) return [];
  if (code !== exitCodes.valid) return [`minos report ends with ${code}: ${text.slice(0, 300)}`];

  const page = readFileSync(join(resultsFolder, "runs.html"), "utf8");
  const runs = histories.map((history) => relative(resultsFolder, dirname(history)));
  return runs.filter((run) => !page.includes(run)).map((run) => `the list lacks ${run}`);
}
