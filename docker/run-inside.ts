// Runs programs inside a running container, as `docker exec` does. In each function, `action` completes the error
// message "could not …".
import { PassThrough } from "node:stream";
import type Docker from "dockerode";
import { ClusterError } from "../cluster/index.js";
import { callEngine } from "./engine.js";

const callTimeoutMs = 8_000;
const maxOutputBytes = 1 << 20;
const maxQuotedCharacters = 400;

/**
 * Starts a command. `stream` takes its input, and carries stdout and stderr together, for `demuxStream` to separate.
 * `exitCode` asks for the command's exit code. `limit` has the time limit and the signal for each call of the engine.
 */
export async function startInside(
  container: Docker.Container,
  options: Pick<Docker.ExecCreateOptions, "Cmd" | "Env" | "AttachStdin" | "AttachStderr">,
  action: string,
  limit: Parameters<typeof callEngine>[2] = {},
) {
  const attached = { AttachStdout: true, AttachStderr: true, ...options };
  const exec = await callEngine(action, (abortSignal) => container.exec({ ...attached, abortSignal }), limit);
  const stream = await callEngine(
    action,
    () => exec.start({ hijack: true, stdin: options.AttachStdin === true }),
    limit,
  );
  const exitCode = async () =>
    (await callEngine(action, (abortSignal) => exec.inspect({ abortSignal }), limit)).ExitCode;
  return { stream, exitCode };
}

/**
 * Starts a command that keeps running and answers requests. The returned `requests` is its stdin. `answers` carries
 * its stdout, and also its stderr if `withErrors` is set.
 */
export async function startInteractive(
  docker: Docker,
  container: Docker.Container,
  {
    command,
    action,
    withErrors,
  }: { readonly command: string[]; readonly action: string; readonly withErrors: boolean },
) {
  const options = { Cmd: command, AttachStdin: true, AttachStderr: withErrors };
  const { stream: requests } = await startInside(container, options, action);
  const answers = new PassThrough();
  docker.modem.demuxStream(requests, answers, answers);
  for (const event of ["end", "close"]) requests.once(event, () => answers.end());
  return { requests, answers };
}

/** Runs JavaScript with its arguments, as `runCommandInside` runs a command. */
export function runInside(
  docker: Docker,
  container: Docker.Container,
  script: readonly [program: string, ...args: string[]],
  action: string,
): Promise<string> {
  return runCommandInside(docker, container, ["node", "-e", ...script], action);
}

/** Runs a command, and returns its output. Rejects if it cannot start, fails, or takes over eight seconds. */
export async function runCommandInside(
  docker: Docker,
  container: Docker.Container,
  command: string[],
  action: string,
): Promise<string> {
  const { stream, exitCode } = await startInside(container, { Cmd: command }, action);

  const output = new PassThrough();
  const errors = new PassThrough();
  docker.modem.demuxStream(stream, output, errors);
  const printed = { output: "", errors: "" };
  const appendTo = (name: "output" | "errors") => (chunk: Buffer) => {
    printed[name] = (printed[name] + chunk.toString()).slice(0, maxOutputBytes);
  };
  output.on("data", appendTo("output"));
  errors.on("data", appendTo("errors"));

  const timer = setTimeout(
    () =>
      stream.destroy(
        new ClusterError(`could not ${action}: the command in the container did not end within ${callTimeoutMs} ms`),
      ),
    callTimeoutMs,
  );
  await new Promise<void>((resolve, reject) => {
    stream.once("end", resolve);
    stream.once("error", reject);
  }).finally(() => clearTimeout(timer));

  if ((await exitCode()) === 0) return printed.output;
  const quote = (printed.errors || printed.output).trim().slice(0, maxQuotedCharacters);
  throw new ClusterError(`could not ${action}: ${quote}`);
}
