// Runs a container's own health check on demand. The engine would run it only at the file's interval,
// which may be longer than a whole fault.
import { PassThrough } from "node:stream";
import type Docker from "dockerode";
import { unlessAborted } from "../../common/index.js";
import { startInside } from "../index.js";

const maxQuotedCharacters = 200;
/** The pause between a failed health check and the next. Checks must not run back to back: one may start a JVM. */
export const healthEveryMs = 200;

/** Returns the command of the health check that the file or the image defines, or null if there is none. */
export function healthCommandOf({ Config }: Docker.ContainerInspectInfo): string[] | null {
  return commandOfTest(Config.Healthcheck?.Test ?? []);
}

/** Returns the command for the field `test` of a health check, or null if that names none. */
export function commandOfTest([kind, ...args]: readonly string[]): string[] | null {
  if (kind === "CMD-SHELL") return ["/bin/sh", "-c", ...args];
  return kind === "CMD" ? args : null;
}

/** Returns why the check fails, or null if it passes. Rejects if the container does not run. */
export async function whyUnhealthy(
  docker: Docker,
  container: Docker.Container,
  command: string[],
  signal: AbortSignal,
): Promise<string | null> {
  const { stream, exitCode } = await startInside(container, { Cmd: command }, "run a health check", { signal });
  const output = new PassThrough();
  let printed = "";
  output.on("data", (chunk: Buffer) => {
    printed = (printed + chunk.toString()).slice(-maxQuotedCharacters);
  });
  docker.modem.demuxStream(stream, output, output);

  const ended = new Promise((resolve) => stream.on("error", resolve).once("end", resolve).once("close", resolve));
  await unlessAborted(signal, ended).finally(() => stream.destroy());
  const code = await exitCode();
  if (code === 0) return null;

  const failure = `its health check ended with code ${code}`;
  const quote = printed.replaceAll(/\s+/g, " ").trim();
  return quote === "" ? failure : `${failure}: ${quote}`;
}
