// Runs the user's client command inside a container, if `x-minos.client` names a service for it. The client then has
// the libraries of that service's image, and reaches the servers over the networks of the compose project.
import { spawnSync } from "node:child_process";
import { PassThrough } from "node:stream";
import type Docker from "dockerode";
import { ClusterError, type ClientProcess, type StartClient } from "../../cluster/index.js";
import { connectEngine, leaseImages, leaseOf, newIdentity, readEngine, removeCluster, startInside } from "../index.js";
import { withFilledCopies } from "./copies.js";
import { deriveLoneClient, shortNameOf } from "./file/derive.js";
import type { Project } from "./file/project.js";

/** Matches words between spaces, without quotes, variables, redirections or a leading assignment. */
const plainCommand = /^[\w./:@+-][\w./:@+,-]*(?: +[\w./:@+,=-]+)*$/;

/** Splits a command into arguments. One without shell syntax runs directly, because many images have no shell. */
export const argsOf = (command: string): string[] =>
  plainCommand.test(command.trim()) ? command.trim().split(/ +/) : ["/bin/sh", "-c", command];

/**
 * Returns a function that starts client processes in a container. `running` gives that container, and resolves as soon
 * as it runs.
 */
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
    const closed = new Promise((resolve) => input.on("error", resolve).once("end", resolve).once("close", resolve));
    const ended = closed.then(async () => {
      for (const stream of [output, errors]) stream.end();
      if (isKilled) return "SIGKILL";
      return (await exitCode().catch(() => null)) ?? "code unknown";
    });

    // The engine cannot signal a process of `docker exec`, so a kill only closes its input. The client then ends by
    // itself, or at the latest when its container is removed.
    const kill = (): void => {
      isKilled = true;
      input.destroy();
    };
    return { input, output, errors, ended, kill };
  };

/**
 * Starts only the client's service, without a network, calls `use` with a function that starts client processes in it,
 * and removes the service again. Minos does this before any run, to ask the client which operations it supports.
 */
export async function withLoneClient<T>(
  project: Project,
  command: string,
  use: (start: StartClient) => Promise<T>,
): Promise<T> {
  const docker = connectEngine();
  await readEngine(docker);
  const identity = newIdentity("describe");
  const model = deriveLoneClient({ project, identity, clientCommand: argsOf(command) });
  const name = shortNameOf(identity, "client");

  // Before a run begins, Ctrl-C ends Minos at once, and the `finally` below would not run. So a handler of "exit"
  // removes the container. Such a handler cannot await the engine's API, so it runs the program `docker` synchronously.
  const volumes = Object.keys(model.volumes ?? {}).map((key) => shortNameOf(identity, `volume-${key}`));
  const removeNow = (): void => {
    spawnSync("docker", ["rm", "--force", "--volumes", name], { timeout: 10_000 });
    spawnSync("docker", ["volume", "rm", leaseOf(identity), ...volumes], { timeout: 10_000 });
  };
  process.once("exit", removeNow);

  try {
    await leaseImages(docker, identity);
    await project.build();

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
