// minos replay: simulates a replay file, stores the run, and checks that the history is identical.
import { resolve } from "node:path";
import { Option, type Command } from "commander";
import { historyHash, readReplayFile, unpackPlan } from "../../campaign/index.js";
import { combineExitCodes, exitCodeOf, exitCodes, readStoredHistory, UsageError } from "../../run/index.js";
import { isModule, patchFileOf, refuseCode, systemNamed } from "../../plan/index.js";
import type { Session } from "../cli.js";
import { knobsFrom, withEarlier } from "../knob-options.js";
import { allowCodeOption, numberOption } from "../options.js";
import { runReplay } from "../perform-run.js";
import { replayOn } from "./replay-on.js";
import { addTraceOptions, printTrace, type TraceWords } from "../trace-options.js";
import { printVerdict } from "../verdict-text.js";

interface ReplayWords extends TraceWords {
  readonly store: string;
  readonly anyBuild?: boolean;
  readonly allowCode?: boolean;
  readonly on: string;
  readonly times: number;
  readonly rate?: number | "max";
  readonly set?: string;
  readonly trace?: boolean;
}

export function registerReplay(program: Command, session: Session): void {
  const command = program
    .command("replay")
    .description("repeat a replay file of minos hunt in simulation; the history is the same, byte for byte")
    .argument("<file>", "the replay file")
    .addOption(
      new Option(
        "--on <cluster>",
        "where to run; a real cluster tries the schedule several times and reports how often the violation shows",
      )
        .choices(["simulation", "local", "docker"])
        .default("simulation"),
    )
    .addOption(numberOption("--times <count>", "number of tries on a real cluster", [1, 1000], 5))
    .addOption(
      new Option(
        "--rate <operations per second>",
        "load on a real cluster; more operations make the violation more likely",
      ).argParser((rate) => knobsFrom({ rate }).rate_per_s),
    )
    .option("--set <text>", "change a setting of the system, as NAME=VALUE; the history may then differ", withEarlier)
    .option("--any-build", "run it even if the system's build has changed")
    .addOption(allowCodeOption())
    .option("--store <folder>", "the folder of stored runs", "store")
    .option("--json", "print one JSON document on standard output, the same on every machine")
    .option("--trace", "also print the trace; with --json one object per line, then the document");
  addTraceOptions(command).action(async (path: string, words: ReplayWords) => {
    const { terminal } = session;
    const file = readReplayFile(path);
    if (words.allowCode !== true) refuseCode(file.plan, path);
    // The stored run names the patch, so the patch stays in the store too.
    const recorded = unpackPlan(file, resolve(words.store, "hunt"));
    const changed = knobsFrom({ set: words.set }).settings;
    const plan =
      changed === undefined ? recorded : { ...recorded, settings: [recorded.settings ?? [], changed].flat().join(",") };
    const system = await systemNamed(plan.system, { on: words.on, settings: plan.settings });
    const refusal = system.refuses(plan.nodes, plan.replication);
    if (refusal !== null) throw new UsageError(`${path}: ${refusal}`);
    if (system.buildHash !== plan.build && words.anyBuild !== true) {
      throw new UsageError(
        `${path} was made with build ${plan.build ?? "none"}, and the system's is ${system.buildHash ?? "none"}`,
        "--any-build runs it all the same; its history may then differ",
      );
    }
    if (words.on === "local" || words.on === "docker") {
      session.exitCode = await replayOn({ path, file: { ...file, plan }, system }, words, terminal);
      return;
    }
    const observer = { note: (text: string) => terminal.err(terminal.colors.dim(text)), progress: () => undefined };
    const result = await runReplay(path, { plan, system, storeRoot: words.store, observer });
    const sha256 = historyHash(readStoredHistory(result.directory).events);
    const identical = sha256 === file.history_sha256;
    const { verdict } = result;
    if (words.trace === true) printTrace(result.directory, words, terminal);
    printVerdict(verdict, terminal);
    terminal.out(identical ? "\nidentical, byte for byte" : "\nNOT the history that was recorded");
    terminal.out(`report   ${result.directory.reportFile}`);
    terminal.out(`trace    ${result.directory.traceFile}`);
    terminal.document({
      valid: verdict.valid,
      summary: verdict.summary,
      seed: plan.seed,
      settings: file.plan.settings ?? null,
      build: system.buildHash,
      identical,
      history_sha256: sha256,
      counts: verdict.counts,
      violations: verdict.violations,
      unknown: verdict.unknown,
    });
    session.exitCode = exitCodeOf(verdict);
    if (identical || system.buildHash !== plan.build || changed !== undefined) return;
    // The build's hash covers the system, and not the simulator or the file.
    terminal.err(
      isModule(plan.system) || patchFileOf(plan) !== null
        ? "the system is not deterministic, a file that it imports has changed, or another version of Minos made the file"
        : "another version of Minos made the file, or it was edited; if neither is true, report a bug of Minos",
    );
    session.exitCode = combineExitCodes([session.exitCode, exitCodes.unknown]);
  });
}
