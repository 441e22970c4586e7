// Runs a program inside a container and collects its output.
import { PassThrough } from "node:stream";
import type Docker from "dockerode";
import { ClusterError } from "../cluster/index.js";
import { ask } from "./engine.js";

const callTimeoutMs = 8_000;
const maxOutputBytes = 1 << 20;

export interface ExecResult {
  readonly output: string;
  readonly errors: string;
  readonly exitCode: number | null;
}

/** Returns any exit code. Rejects if the program cannot start or takes over eight seconds. */
export async function runInside(
  docker: Docker,
  container: Docker.Container,
  command: readonly string[],
  what: string,
): Promise<ExecResult> {
  const exec = await ask(what, (abortSignal) =>
    container.exec({ Cmd: [...command], AttachStdout: true, AttachStderr: true, abortSignal }),
  );
  const stream = await ask(what, () => exec.start({ hijack: true, stdin: false }));
  const [output, errors] = [new PassThrough(), new PassThrough()];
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
  const { ExitCode } = await ask(what, (abortSignal) => exec.inspect({ abortSignal }));
  return { ...printed, exitCode: ExitCode };
}
