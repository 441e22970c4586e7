// Runs a program inside a container.
import { PassThrough } from "node:stream";
import type Docker from "dockerode";
import { ClusterError } from "../cluster/index.js";
import { ask } from "./engine.js";

const callTimeoutMs = 8_000;
const maxOutputBytes = 1 << 20;
const maxQuotedCharacters = 400;

/** Starts a command in a running container. `stream` takes its input, and carries both outputs in the engine's frames. */
export async function startInside(
  container: Docker.Container,
  options: Pick<Docker.ExecCreateOptions, "Cmd" | "Env" | "AttachStdin" | "AttachStderr">,
  what: string,
  limit: Parameters<typeof ask>[2] = {},
) {
  const attached = { AttachStdout: true, AttachStderr: true, ...options };
  const exec = await ask(what, (abortSignal) => container.exec({ ...attached, abortSignal }), limit);
  const stream = await ask(what, () => exec.start({ hijack: true, stdin: options.AttachStdin === true }), limit);
  const exitCode = async () => (await ask(what, (abortSignal) => exec.inspect({ abortSignal }), limit)).ExitCode;
  return { stream, exitCode };
}

/** Starts a command that reads requests. `answers` has its output, with its errors if `withErrors`. */
export async function converse(
  docker: Docker,
  container: Docker.Container,
  { command, what, withErrors }: { readonly command: string[]; readonly what: string; readonly withErrors: boolean },
) {
  const options = { Cmd: command, AttachStdin: true, AttachStderr: withErrors };
  const { stream: requests } = await startInside(container, options, what);
  const answers = new PassThrough();
  docker.modem.demuxStream(requests, answers, answers);
  for (const event of ["end", "close"]) requests.once(event, () => answers.end());
  return { requests, answers };
}

/**
 * Runs JavaScript with its arguments, and returns its output. Rejects if it cannot start, fails, or
 * takes over eight seconds.
 */
export async function runInside(
  docker: Docker,
  container: Docker.Container,
  script: readonly [program: string, ...args: string[]],
  what: string,
): Promise<string> {
  const { stream, exitCode } = await startInside(container, { Cmd: ["node", "-e", ...script] }, what);
  const output = new PassThrough();
  const errors = new PassThrough();
  docker.modem.demuxStream(stream, output, errors);
  const printed = { output: "", errors: "" };
  const take = (name: "output" | "errors") => (chunk: Buffer) => {
    printed[name] = (printed[name] + chunk.toString()).slice(0, maxOutputBytes);
  };
  output.on("data", take("output"));
  errors.on("data", take("errors"));
  const late = setTimeout(
    () => stream.destroy(new ClusterError(`${what}: no end within ${callTimeoutMs} ms`)),
    callTimeoutMs,
  );
  await new Promise<void>((resolve, reject) => {
    stream.once("end", resolve);
    stream.once("error", reject);
  }).finally(() => clearTimeout(late));
  if ((await exitCode()) === 0) return printed.output;
  throw new ClusterError(
    `could not ${what}: ${(printed.errors || printed.output).trim().slice(0, maxQuotedCharacters)}`,
  );
}
