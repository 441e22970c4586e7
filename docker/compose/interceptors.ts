// Puts the interceptor in front of the command of each node's service. The interceptor (cluster/real/interceptor/) is
// a small program that starts the real command and intercepts its system calls, to shift its clocks or to kill it at a
// crash point, such as just before a write. Its folder is mounted into the container, so the image stays unchanged.
import { ClusterError, interceptorInside, type NodeInterceptor, type NodeName } from "../../cluster/index.js";
import { callEngine, effectiveCommand } from "../index.js";
import { dataDirectoryOf, dataMountsOf } from "./file/data.js";
import { escapeDollars, type Model } from "./file/model.js";
import { maxQuotedLines } from "./file/project.js";
import type { StartOptions } from "./start.js";

type PullOptions = Pick<StartOptions, "docker" | "project" | "signal" | "onProgress">;

/** Returns the entry point and the command of a service as one list. Rejects with ClusterError if a pull fails. */
export async function commandOfService(derived: Model, name: string, options: PullOptions): Promise<readonly string[]> {
  const { docker, project, signal, onProgress } = options;
  const { image, entrypoint, command } = derived.services[name] ?? {};
  const readCommand = async () => {
    await callEngine(`inspect the image ${image}`, () => docker.getImage(image ?? "").inspect());
    return effectiveCommand(docker, { Image: image, Entrypoint: entrypoint, Cmd: command }, escapeDollars);
  };

  // The command is read from the image. Compose would pull a missing image only at the start, so it is pulled now.
  return readCommand().catch(async () => {
    const { isOk, errors } = await project.call(["pull", name], derived, { signal, onProgress });
    if (!isOk) throw new ClusterError(`Docker Compose could not pull ${image}`, null, errors.slice(-maxQuotedLines));
    return readCommand();
  });
}

/**
 * Returns the project with the interceptors of those nodes that have one. Rejects with ClusterError if a pull fails.
 */
export async function behindInterceptors(
  derived: Model,
  interceptorOf: (node: NodeName) => NodeInterceptor | undefined,
  options: PullOptions,
): Promise<Model> {
  const { project } = options;
  const services = { ...derived.services };
  for (const node of project.roles.nodes) {
    const interceptor = interceptorOf(node);
    const service = services[node];
    if (interceptor === undefined || service === undefined) continue;

    // To shift a node's clocks, the interceptor reads the time-outs of system calls from the node's memory. Many
    // servers switch to another user, and reading their memory then takes the capability SYS_PTRACE. So Minos adds
    // ("lends") that capability, with two exceptions. The service may have it already. Or the service may share the
    // processes of another container or of this machine (`pid`), which it must not be enabled to trace.
    const addedCapabilities = [service["cap_add"] ?? []].flat();
    const addsPtrace = /"(?:(?:CAP_)?SYS_PTRACE|ALL)"/i.test(JSON.stringify(addedCapabilities));
    const hasPtrace = service["privileged"] === true || addsPtrace;
    interceptor.isPtraceLent = interceptor.clock !== undefined && !hasPtrace && service["pid"] === undefined;

    services[node] = {
      ...service,
      ...(interceptor.isPtraceLent ? { cap_add: [...addedCapabilities, "SYS_PTRACE"] } : {}),
      entrypoint: interceptor.args(dataDirectoryOf(dataMountsOf(project, node)), interceptorInside),
      command: await commandOfService(derived, node, options),
      volumes: [
        ...(service.volumes ?? []),
        { type: "bind", source: escapeDollars(interceptor.folder), target: interceptorInside, read_only: true },
      ],
    };
  }
  return { ...derived, services };
}
