// Puts the interceptor in front of the command of each node's service. The interceptor (cluster/real/interceptor/) is
// a small program that starts the real command and intercepts its system calls, to shift its clocks or to kill it at a
// crash point, such as just before a write. Its folder is mounted into the container, so the image stays unchanged.
import { ClusterError, interceptorInside, type NodeInterceptor, type NodeName } from "../../cluster/index.js";
import { callEngine, effectiveCommand } from "../index.js";
import { dataDirectoryOf, dataMountsOf } from "./file/data.js";
import { escapeDollars, type Model } from "./file/model.js";
import { maxQuotedLines } from "./file/project.js";
import type { StartOptions } from "./start.js";
import { mayBorrowPtrace, mayBorrowPtraceForHolds, probeImage, whyNotTraced, type ImageFacts } from "./tracing.js";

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
  options: PullOptions & Pick<StartOptions, "identity">,
): Promise<Model> {
  const { project } = options;
  const services = { ...derived.services };
  const probedImages = new Map<string, ImageFacts>();
  for (const node of project.roles.nodes) {
    const interceptor = interceptorOf(node);
    const service = services[node];
    if (interceptor === undefined || service === undefined) continue;

    // A tracer reads the node's memory. Many servers switch to another user, and that then takes the capability
    // SYS_PTRACE. So Minos adds ("lends") it to the container, and the interceptor takes it from the node's command.
    const command = await commandOfService(derived, node, options);
    let borrowsPtrace = interceptor.clock !== undefined && mayBorrowPtrace(service);

    if (interceptor.threads !== undefined && interceptor.clock === undefined) {
      const { image = "" } = service;
      const facts = probedImages.get(image) ?? (await probeImage(options, image, interceptor));
      probedImages.set(image, facts);

      const whyNot = whyNotTraced(service, command, facts);
      if (whyNot !== null) interceptor.threads.whyNotTraced = `${node} ${whyNot}`;
      if (whyNot !== null && !interceptor.watchesFiles) continue;
      borrowsPtrace = whyNot === null && mayBorrowPtraceForHolds(service, facts);
    }

    // The images of an upgrade share one interceptor.
    interceptor.isPtraceLent ||= borrowsPtrace;
    services[node] = {
      ...service,
      ...(borrowsPtrace ? { cap_add: [...(service.cap_add ?? []), "SYS_PTRACE"] } : {}),
      entrypoint: interceptor.args(dataDirectoryOf(dataMountsOf(project, node)), interceptorInside),
      command,
      volumes: [
        ...(service.volumes ?? []),
        { type: "bind", source: escapeDollars(interceptor.folder), target: interceptorInside, read_only: true },
      ],
    };
  }
  return { ...derived, services };
}
