// Hands a command, or one step of it, over to the image of Minos. docker/compose/beside/ decides when, and runs the container.
// That folder is imported on demand, so that other tests do not load the Docker client.
import { existsSync, realpathSync } from "node:fs";
import { resolve } from "node:path";
import type { Command } from "commander";
import { ClusterError, SystemFailed } from "../../../cluster/index.js";
import { isWithin, runsInImage, terminalVariables, upwards, UsageError } from "../../../common/index.js";
import type { ComposeTest, ImageCommand } from "../beside/index.js";
import { batchVariable, exitCodes, makeFolder, minosCommand, type ExitCode, type Failure } from "../../../run/index.js";
import {
  HandedOver,
  Interrupted,
  interruptible,
  type CommandTerminal,
  type Register,
  type Terminal,
} from "../../../cli/index.js";
import { composeTestsOf, outputFoldersOf, pathsOf } from "./command-needs.js";

/** Lets a command run in the image in place of its action, if it starts a compose file that cannot be tested here. */
export const addHandOver: Register = (command, session) => {
  command.hook("preAction", async (_, chosen) => {
    // The runs of a batch stay where their parent is.
    if (runsInImage() || batchVariable in process.env) return;

    const place = await imageFor(await composeTestsOf(chosen), session.terminal);
    if (place === null) return;

    // The types of commander lack this field, which begins with the paths of Node.js and of the program.
    const { rawArgs } = command.parent as Command & { readonly rawArgs: readonly string[] };
    throw new HandedOver(await handOver(chosen, { ...place, args: rawArgs.slice(2) }, session.terminal));
  });
};

/** Returns the image for these tests with the paths that they read, and says so. Returns null if they run here. */
export async function imageFor(
  tests: readonly ComposeTest[],
  terminal: Terminal,
): Promise<Pick<ImageCommand, "image" | "paths"> | null> {
  if (tests.length === 0) return null;

  const { imageOfMinos, needsOf, whyInImage } = await import("../beside/index.js");
  const needs = await needsOf(tests);
  const reason = await whyInImage(needs);
  if (reason === null) return null;

  terminal.err(
    `Minos runs in its image beside the Docker engine, because ${reason} (docs/compose.md#run-wherever-docker-runs)`,
  );
  const image = await interruptible(terminal, null, (signal) =>
    imageOfMinos(signal, terminal.err).catch((error: unknown) => {
      throw signal.aborted ? new Interrupted() : error;
    }),
  );
  return { image, paths: needs.paths };
}

function handOver(
  command: Command,
  { image, paths, args }: Pick<ImageCommand, "image" | "paths" | "args">,
  terminal: CommandTerminal,
): Promise<ExitCode> {
  const cwd = process.cwd();
  // Only a folder that exists can be mounted.
  for (const folder of outputFoldersOf(command)) {
    const existingPart = [...upwards(resolve(folder))].find(existsSync) ?? cwd;
    if (!isWithin(realpathSync(existingPart), cwd)) makeFolder(folder);
  }

  const environment = { MINOS_COMMAND: minosCommand(), ...terminalVariables() };
  const onOutput = (text: string): void => terminal.output.write(text);
  return perform({ image, args, cwd, paths: [...paths, ...pathsOf(command)], environment, onOutput }, terminal);
}

async function perform(command: Omit<ImageCommand, "signal">, terminal: Terminal): Promise<ExitCode> {
  const { runInImage } = await import("../beside/index.js");

  return interruptible(terminal, null, async (signal) => {
    const code = await runInImage({ ...command, signal });
    const exitCode = Object.values(exitCodes).find((known) => known === code);
    if (exitCode !== undefined) return exitCode;

    if (signal.aborted) throw new Interrupted();
    throw new ClusterError(
      `the container of Minos ended with code ${code}, and without a result`,
      "the engine may have run out of memory; minos clean removes what is left",
    );
  });
}

type PrintedError = Pick<Failure, "code" | "message" | "hint"> & { readonly log_tail?: readonly string[] };

/** Runs a command in the image, and returns its document of `--json`. Rejects with the error of that command. */
export async function documentFromImage<Document>(
  command: Omit<ImageCommand, "signal" | "onOutput">,
  terminal: Terminal,
): Promise<Document> {
  const output: string[] = [];
  await perform({ ...command, args: [...command.args, "--json"], onOutput: (text) => output.push(text) }, terminal);
  if (output.length === 0) throw new ClusterError(`minos ${command.args[0]} gave no result in its image`);

  const document = JSON.parse(output.join("")) as Document & { readonly error?: PrintedError };
  if (document.error === undefined) return document;

  const { code, message, hint, log_tail: logTail } = document.error;
  if (code === "usage") throw new UsageError(message, hint ?? undefined);
  if (code === "interrupted") throw new Interrupted();
  throw code === "system" ? new SystemFailed(message, hint, logTail) : new ClusterError(message, hint, logTail);
}
