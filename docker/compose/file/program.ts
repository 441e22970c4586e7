// Finds and runs the program Docker Compose. Minos uses it to read the user's files, to build images, and to create and
// start containers. For everything else, Minos talks to the Docker engine itself.
import { spawn } from "node:child_process";
import { ClusterError, findProgram, sendSignal } from "../../../cluster/index.js";
import { engineVariables } from "../../index.js";
import type { Model } from "./model.js";

export interface ComposeCall {
  readonly args: readonly string[];
  /** A project that Compose reads from its input, so that its secrets are in no file. */
  readonly model?: Model;
  readonly environment?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal | undefined;
  /** Gets a line about the progress of a long call every 15 seconds. */
  readonly onProgress?: ((line: string) => void) | undefined;
  /** Compose is killed after this time. The default is 30 seconds. */
  readonly timeoutMs?: number;
}

/** The result of one call of Compose. */
export interface ComposeResult {
  /** Whether Compose exited with code 0. */
  readonly isOk: boolean;
  /** The text of standard output. */
  readonly output: string;
  /** The lines of standard error. */
  readonly errors: readonly string[];
}

export interface ComposeProgram {
  readonly version: string;
  /** Rejects only if the program cannot start. */
  call(call: ComposeCall): Promise<ComposeResult>;
}

/** The hint of the error that this machine has no usable Compose. */
export const installCompose =
  "install Docker Compose 2 or later: Docker's package docker-compose-plugin, or `bash docker/prepare.sh`";
const progressEveryMs = 15_000;
/** Only this many of the last characters of stdout, and of stderr, are kept. */
const maxPrintedCharacters = 8 << 20;

/** The result of the search for Compose. A failed search is forgotten, so that the next call searches again. */
let cachedSearch: Promise<ComposeProgram> | null = null;

/** Finds the plugin of `docker`, or the program `docker-compose`. Rejects with ClusterError. */
export function findCompose(): Promise<ComposeProgram> {
  cachedSearch ??= search();
  cachedSearch.catch(() => {
    cachedSearch = null;
  });
  return cachedSearch;
}

async function search(): Promise<ComposeProgram> {
  let outdatedVersion: string | null = null;
  for (const command of [["docker", "compose"], ["docker-compose"]] as const) {
    if (findProgram(command[0]) === null) continue;
    const { isOk, output } = await runCompose(command, { args: ["version", "--short"] });
    const version = output.trim();
    const isVersion1 = /^v?1\./.test(version);
    if (isOk && !isVersion1) return { version, call: (call) => runCompose(command, call) };
    if (isOk) outdatedVersion = version;
  }

  throw new ClusterError(
    outdatedVersion === null ? "this machine has no Docker Compose" : `Docker Compose ${outdatedVersion} is too old`,
    installCompose,
  );
}

function runCompose(
  [program, ...leadingArgs]: readonly [string, ...string[]],
  call: ComposeCall,
): Promise<ComposeResult> {
  const { args, model, environment, signal, onProgress, timeoutMs = 30_000 } = call;
  const projectArgs = model === undefined ? [] : ["--file", "-", "--project-name", model.name];
  const env = { ...process.env, ...environment, ...engineVariables(), COMPOSE_ANSI: "never" };

  // Compose gets its own process group, so Ctrl-C does not reach it, and one signal ends both `docker` and its plugin.
  const child = spawn(program, [...leadingArgs, ...projectArgs, ...args], { env, detached: true });
  child.stdin.on("error", () => undefined).end(model === undefined ? "" : JSON.stringify(model));

  const printed = { stdout: "", stderr: "" };
  // The latest chunk of stdout or stderr. Its last line is shown as the progress.
  let latestOutput = "";
  const progress = setInterval(() => {
    const lastLine = linesOf(latestOutput).at(-1)?.trim().slice(0, 200) ?? "";
    onProgress?.(`waiting for Docker Compose: ${lastLine}`);
  }, progressEveryMs);
  for (const name of ["stdout", "stderr"] as const)
    child[name].setEncoding("utf8").on("data", (text: string) => {
      latestOutput = text;
      printed[name] = (printed[name] + text).slice(-maxPrintedCharacters);
    });

  const stop = (): void => {
    // A negative pid stands for the whole process group.
    if (child.pid !== undefined) sendSignal({ pid: -child.pid }, "SIGKILL");
  };
  const timer = setTimeout(() => {
    printed.stderr += `\nDocker Compose did not end within ${timeoutMs / 1000} s`;
    stop();
  }, timeoutMs);
  signal?.addEventListener("abort", stop, { once: true });
  process.once("exit", stop);
  if (signal?.aborted === true) stop();

  return new Promise<ComposeResult>((resolve, reject) => {
    child.once("error", (error) => reject(new ClusterError(`${program} did not start: ${error.message}`)));
    child.once("close", (code) =>
      resolve({ isOk: code === 0, output: printed.stdout, errors: linesOf(printed.stderr) }),
    );
  }).finally(() => {
    clearTimeout(timer);
    clearInterval(progress);
    process.off("exit", stop);
    signal?.removeEventListener("abort", stop);
  });
}

export const linesOf = (text: string): readonly string[] =>
  text
    .split("\n")
    .map((line) => line.trimEnd())
    .filter((line) => line !== "");
