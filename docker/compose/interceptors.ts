// Puts the interceptor before the command of each node's service.
import { ClusterError, interceptorInside, type NodeInterceptor, type NodeName } from "../../cluster/index.js";
import { wholeCommand } from "../index.js";
import { dataDirectoryOf, dataMountsOf } from "./file/data.js";
import { literal, type Model } from "./file/model.js";
import { printedLines } from "./file/project.js";
import type { Start } from "./start.js";

/** Changes only nodes that have an interceptor. Rejects with ClusterError if an image cannot be had. */
export async function behindInterceptors(
  derived: Model,
  interceptorOf: (node: NodeName) => NodeInterceptor | undefined,
  { docker, project, signal, tell }: Pick<Start, "docker" | "project" | "signal" | "tell">,
): Promise<Model> {
  const services = { ...derived.services };
  for (const node of project.roles.nodes) {
    const interceptor = interceptorOf(node);
    const service = services[node];
    if (interceptor === undefined || service === undefined) continue;
    const { image, entrypoint, command, volumes = [] } = service;
    const read = () => wholeCommand(docker, { Image: image, Entrypoint: entrypoint, Cmd: command }, literal);
    // Compose would pull a missing image only at the start.
    const pullAndRead = async () => {
      const { isOk, errors } = await project.call(["pull", node], derived, { signal, tell });
      if (!isOk) throw new ClusterError(`Docker Compose could not pull ${image}`, null, errors.slice(-printedLines));
      return read();
    };
    // Many servers change their user by themselves. The tracer of the clock then needs this to read their time-outs.
    const added = [service["cap_add"] ?? []].flat();
    const hasIt = service["privileged"] === true || /"(?:(?:CAP_)?SYS_PTRACE|ALL)"/i.test(JSON.stringify(added));
    interceptor.isPtraceLent = interceptor.clock !== undefined && !hasIt && service["pid"] === undefined;
    services[node] = {
      ...service,
      ...(interceptor.isPtraceLent ? { cap_add: [...added, "SYS_PTRACE"] } : {}),
      entrypoint: interceptor.args(dataDirectoryOf(dataMountsOf(project, node)), interceptorInside),
      command: await read().catch(pullAndRead),
      volumes: [
        ...volumes,
        { type: "bind", source: literal(interceptor.folder), target: interceptorInside, read_only: true },
      ],
    };
  }
  return { ...derived, services };
}
