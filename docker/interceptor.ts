// Puts the interceptor in front of the command of a container. The interceptor (cluster/real/interceptor/) is a small
// program that starts the real command and intercepts its system calls, to shift its clocks or to kill it at a crash
// point, such as just before a write. Its folder is mounted into the container, so the image stays unchanged.
import type Docker from "dockerode";
import { interceptorInside, type NodeInterceptor } from "../cluster/index.js";
import { callEngine } from "./engine.js";
import { dataDirectory } from "./host-files.js";

/** An entry point or a command, in any of the forms that the engine and Compose use. */
type Args = string | readonly string[] | null | undefined;

const listOf = (args: Args): readonly string[] => [args ?? []].flat();

/**
 * Returns the entry point and the command that the engine would run for these options, as one list.
 * `quote` is applied to the arguments that come from the image.
 */
export async function effectiveCommand(
  docker: Docker,
  { Image = "", Entrypoint = null, Cmd }: { Image?: string | undefined; Entrypoint?: Args; Cmd?: Args },
  quote = (arg: string) => arg,
): Promise<readonly string[]> {
  const command = listOf(Cmd);
  const entrypoint = listOf(Entrypoint);
  // An explicit entry point makes the engine ignore the image's command too. [] and [""] both mean no entry point, but
  // with [] and without a command, the engine does run the image's command.
  const usesImage = Entrypoint === null || entrypoint.length + command.length === 0;
  if (!usesImage) return entrypoint.join("") === "" ? command : [...entrypoint, ...command];

  const { Config } = await callEngine(`inspect the image ${Image}`, () => docker.getImage(Image).inspect());
  const args = command.length > 0 ? command : listOf(Config.Cmd).map(quote);
  return Entrypoint === null ? [...listOf(Config.Entrypoint).map(quote), ...args] : args;
}

/** Returns the options of a container in which the interceptor starts the original command. */
export async function behindInterceptor(
  docker: Docker,
  options: Docker.ContainerCreateOptions,
  interceptor: NodeInterceptor,
): Promise<Docker.ContainerCreateOptions> {
  const { HostConfig = {} } = options;
  return {
    ...options,
    Entrypoint: [...interceptor.args(dataDirectory, interceptorInside)],
    Cmd: [...(await effectiveCommand(docker, options))],
    HostConfig: {
      ...HostConfig,
      Binds: [...(HostConfig.Binds ?? []), `${interceptor.folder}:${interceptorInside}:ro`],
    },
  };
}
