// Runs Docker Compose. It only reads the user's file, builds its images and starts its services.
import { spawn } from "node:child_process";
import { ClusterError, findProgram, sendSignal } from "../../../cluster/index.js";
import type { Model } from "./model.js";

export interface ComposeCall {
  readonly args: readonly string[];
  /** A project that Compose reads from its input, so that its secrets are in no file. */
  readonly model?: Model;
  readonly environment?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal | undefined;
  /** Gets a line about its progress now and then. */
  readonly tell?: ((line: string) => void) | undefined;
  /** Default: 30,000. */
  readonly timeoutMs?: number;
}

export interface Printed {
  readonly isOk: boolean;
  readonly output: string;
  /** The lines of standard error. */
  readonly errors: readonly string[];
}

export interface ComposeProgram {
  readonly version: string;
  /** Rejects only if the program cannot start. */
  call(call: ComposeCall): Promise<Printed>;
}

export const installCompose =
  "install Docker Compose 2 or later: Docker's package docker-compose-plugin, or `bash docker/prepare.sh`";
const tellEveryMs = 15_000;
const maxPrintedCharacters = 8 << 20;

let found: Promise<ComposeProgram> | null = null;

/** Finds the plugin of `docker`, or the program `docker-compose`. Rejects with ClusterError. */
export function findCompose(): Promise<ComposeProgram> {
  found ??= search();
  found.catch(() => (found = null));
  return found;
}

async function search(): Promise<ComposeProgram> {
  let old: string | null = null;
  for (const command of [["docker", "compose"], ["docker-compose"]] as const) {
    if (findProgram(command[0]) === null) continue;
    const { isOk, output } = await perform(command, { args: ["version", "--short"] });
    const version = output.trim();
    if (isOk && !/^v?1\./.test(version)) return { version, call: (call) => perform(command, call) };
    if (isOk) old = version;
  }
  throw new ClusterError(
    old === null ? "this machine has no Docker Compose" : `Docker Compose ${old} is too old`,
    installCompose,
  );
}

function perform([program, ...first]: readonly [string, ...string[]], call: ComposeCall): Promise<Printed> {
  const { args, model, environment, signal, tell, timeoutMs = 30_000 } = call;
  const project = model === undefined ? [] : ["--file", "-", "--project-name", model.name];
  // dockerode knows no contexts, and both must talk to the same engine.
  const engine = process.env["DOCKER_HOST"] === undefined ? { DOCKER_CONTEXT: "default" } : {};
  const env = { ...process.env, ...environment, ...engine, COMPOSE_ANSI: "never" };
  // In a group of its own, Ctrl-C does not reach it, and we can end the plugin together with `docker`.
  const child = spawn(program, [...first, ...project, ...args], { env, detached: true });
  child.stdin.on("error", () => undefined).end(model === undefined ? "" : JSON.stringify(model));
  const printed = { stdout: "", stderr: "" };
  let latest = "";
  const progress = setInterval(
    () => tell?.(`waiting for Docker Compose: ${linesOf(latest).at(-1)?.trim().slice(0, 200) ?? ""}`),
    tellEveryMs,
  );
  for (const name of ["stdout", "stderr"] as const)
    child[name].setEncoding("utf8").on("data", (text: string) => {
      latest = text;
      printed[name] = (printed[name] + text).slice(-maxPrintedCharacters);
    });
  const stop = (): void => {
    if (child.pid !== undefined) sendSignal({ pid: -child.pid }, "SIGKILL");
  };
  const timer = setTimeout(() => {
    printed.stderr += `\nDocker Compose did not end within ${timeoutMs / 1000} s`;
    stop();
  }, timeoutMs);
  signal?.addEventListener("abort", stop, { once: true });
  process.once("exit", stop);
  if (signal?.aborted === true) stop();
  return new Promise<Printed>((resolve, reject) => {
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
