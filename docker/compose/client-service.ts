// Runs a client command in the image of a service, as `x-minos.client` asks.
import { spawnSync } from "node:child_process";
import { PassThrough } from "node:stream";
import type Docker from "dockerode";
import { ClusterError, type ClientProcess, type StartClient } from "../../cluster/index.js";
import { connectEngine, newIdentity, removeCluster, startInside } from "../index.js";
import { withFilledCopies } from "./copies.js";
import { deriveLoneClient, shortNameOf } from "./file/derive.js";
import type { Project } from "./file/project.js";

/** A command without shell syntax runs directly, because many images have no shell. */
export const argsOf = (command: string): string[] =>
  /^[\w./:@+-][\w./:@+,-]*(?: +[\w./:@+,=-]+)*$/.test(command.trim())
    ? command.trim().split(/ +/)
    : ["/bin/sh", "-c", command];

/** Starts clients in a container, as soon as that runs. */
export const startIn =
  (running: () => Promise<{ readonly docker: Docker; readonly container: Docker.Container }>): StartClient =>
  async (command, environment): Promise<ClientProcess> => {
    const { docker, container } = await running();
    const variables = Object.entries(environment).map((pair) => pair.join("="));
    const options = { Cmd: argsOf(command), Env: variables, AttachStdin: true };
    const { stream: input, exitCode } = await startInside(container, options, "start a client in its container");
    const output = new PassThrough();
    const errors = new PassThrough();
    docker.modem.demuxStream(input, output, errors);
    let isKilled = false;
    const ended = new Promise((resolve) => input.on("error", resolve).once("end", resolve).once("close", resolve)).then(
      async () => {
        for (const stream of [output, errors]) stream.end();
        return isKilled ? "SIGKILL" : ((await exitCode().catch(() => null)) ?? "code unknown");
      },
    );
    // The engine cannot signal such a process. It ends with its input, and at last with its container.
    const kill = (): void => {
      isKilled = true;
      input.destroy();
    };
    return { input, output, errors, ended, kill };
  };

/** Lends the client's service for one question before any run: alone, and without a network. */
export async function withLoneClient<T>(
  project: Project,
  command: string,
  use: (start: StartClient) => Promise<T>,
): Promise<T> {
  await project.build();
  const docker = connectEngine();
  const identity = newIdentity("describe");
  const model = deriveLoneClient({ project, identity, clientCommand: argsOf(command) });
  const name = shortNameOf(identity, "client");
  // Before a run begins, Ctrl-C ends the process at once.
  const volumes = Object.keys(model.volumes ?? {}).map((key) => shortNameOf(identity, `volume-${key}`));
  const remove = (...args: string[]) => spawnSync("docker", args, { timeout: 10_000 });
  const removeNow = (): void => void [remove("rm", "--force", "--volumes", name), remove("volume", "rm", ...volumes)];
  process.once("exit", removeNow);
  try {
    const args = ["up", "--detach", "--no-build"];
    const { isOk, errors } = await project.call(args, await withFilledCopies(model, project, { docker, identity }));
    if (!isOk)
      throw new ClusterError(
        `the client \`${command}\` did not start in the service ${project.roles.client}: ${errors.at(-1)}`,
        "the command must exist in that service's image",
      );
    const container = docker.getContainer(name);
    return await use(startIn(() => Promise.resolve({ docker, container })));
  } finally {
    await removeCluster(docker, identity.cluster);
    process.off("exit", removeNow);
  }
}
