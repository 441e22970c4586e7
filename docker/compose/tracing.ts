// Decides whether a service may be traced for the sake of held threads, and whether its tracer may borrow SYS_PTRACE.
//
// A hunt holds threads without being asked to, so that must not break a container. But behind the interceptor, the
// command is not process 1, gets its signals from a parent, and may gain no rights from a set-user-ID program. A service
// that could mind is therefore left alone, and the verdict says why. The evidence is the compose file, and a container
// of the service's image in which only the interceptor runs for a moment.
import { release } from "node:os";
import type Docker from "dockerode";
import { interceptorFailureCode, interceptorInside, type NodeInterceptor } from "../../cluster/index.js";
import { callEngine, labelsOf, startTimeout, type RunIdentity } from "../index.js";
import type { Service } from "./file/model.js";

/** Minos says this after a failed boot, because it cannot see all that a service relies on. */
export const tracingHint =
  "this run traces its nodes to hold their threads; if a service fails only in such runs, give it `cap_drop: [SYS_PTRACE]`";

export interface ImageFacts {
  /** The user that the image names, or an empty text. */
  readonly user: string;
  /** Whether the interceptor starts in a container of the image, on the same kernel as Minos. */
  readonly runsInterceptor: boolean;
  readonly hasS6Overlay: boolean;
  readonly hasSudo: boolean;
}

/** Tries an image that is on this machine. The teardown removes the container, as it does all of the run. */
export async function probeImage(
  { docker, identity }: { readonly docker: Docker; readonly identity: RunIdentity },
  image: string,
  interceptor: NodeInterceptor,
): Promise<ImageFacts> {
  const options: Docker.ContainerCreateOptions = {
    Image: image,
    // Without a command, the interceptor ends at once with its own exit code.
    Entrypoint: [...interceptor.args("/", interceptorInside)],
    Healthcheck: { Test: ["NONE"] },
    Labels: labelsOf(identity, "probe"),
    NetworkDisabled: true,
    HostConfig: {
      CapAdd: ["SYS_PTRACE"],
      Mounts: [{ Type: "bind", Source: interceptor.folder, Target: interceptorInside, ReadOnly: true }],
    },
  };

  async function probe(): Promise<ImageFacts> {
    const container = await docker.createContainer(options);
    await container.start();
    const { StatusCode } = (await container.wait()) as { readonly StatusCode: number };
    const { KernelVersion } = await docker.version();

    return {
      user: (await container.inspect()).Config.User,
      runsInterceptor: StatusCode === interceptorFailureCode && KernelVersion === release(),
      hasS6Overlay: await hasAnyOf(container, ["/etc/s6-overlay", "/etc/s6/init"]),
      hasSudo: await hasAnyOf(container, ["/usr/bin/sudo", "/usr/bin/doas", "/usr/local/bin/fixuid"]),
    };
  }

  const failed = { user: "", runsInterceptor: false, hasS6Overlay: false, hasSudo: false };
  return callEngine(`try the image ${image}`, probe, startTimeout).catch(() => failed);
}

async function hasAnyOf(container: Docker.Container, paths: readonly string[]): Promise<boolean> {
  const lookUp = async (path: string) => ((await container.infoArchive({ path })) as NodeJS.ReadableStream).resume();
  const results = await Promise.allSettled(paths.map(lookUp));
  return results.some(({ status }) => status === "fulfilled");
}

/** Whether `cap_add` or `cap_drop` has one of these names. */
const lists = (field: unknown, ...names: readonly string[]): boolean =>
  Array.isArray(field) && field.some((entry) => names.includes(String(entry).toUpperCase().replace(/^CAP_/, "")));

const adds = (service: Service, capability: string): boolean =>
  service.privileged === true || lists(service.cap_add, capability, "ALL");

/** Whether the service has a capability that the engine gives by default. */
const keeps = (service: Service, capability: string): boolean =>
  lists(service.cap_add, capability) || !lists(service["cap_drop"], capability, "ALL");

const startsAsRoot = ({ user }: Service, image: ImageFacts): boolean =>
  /^(?:root|0|)(?::|$)/.test(typeof user === "string" ? user : image.user);

/** A service that shares the processes of another container or of this machine must not be enabled to trace them. */
export const mayBorrowPtrace = (service: Service): boolean =>
  !adds(service, "SYS_PTRACE") && service["pid"] === undefined;

/** Without the seccomp filter of a clock, the interceptor needs SETPCAP to take the loan from the node for good. */
export const mayBorrowPtraceForHolds = (service: Service, image: ImageFacts): boolean =>
  mayBorrowPtrace(service) && startsAsRoot(service, image) && keeps(service, "SETPCAP");

/**
 * Says why a tracer could disturb the service, as the rest of a sentence that begins with its name, or returns null.
 * `command` includes the entry point.
 */
export function whyNotTraced(service: Service, command: readonly string[], image: ImageFacts): string | null {
  const securityOptions = service.security_opt ?? [];
  if (lists(service["cap_drop"], "SYS_PTRACE")) return "lists SYS_PTRACE in its cap_drop";
  if (!image.runsInterceptor) return "runs on an engine that cannot start Minos' tracer in its container";

  const hasProfile = securityOptions.some((option) => /^(?:seccomp|apparmor)[=:](?!unconfined$)/.test(option));
  if (hasProfile || service["runtime"] !== undefined)
    return "has a runtime or a security profile of its own, which may forbid a tracer";

  const startsInit = /(?:^|\bexec )(?:\S*\/)?(?:init|systemd|runit(?:-init)?|openrc-init)(?:\s|$)/.test(
    command.join(" "),
  );
  const inspectsProcess1 = /\/proc\/1\/(?!fd\/)/.test(JSON.stringify([command, service.healthcheck]));
  if (image.hasS6Overlay || startsInit || inspectsProcess1) return "needs its command to be process 1";

  const isRoot = startsAsRoot(service, image);
  if (isRoot && keeps(service, "SETUID") && !keeps(service, "KILL"))
    return "lacks the capability KILL, so a stop signal could not be passed on to another user";

  // A user other than root can use an added capability only through a program that carries it.
  const mayGainRights = image.hasSudo || (!isRoot && (service.privileged === true || service.cap_add !== undefined));
  const forbidsGain = securityOptions.some((option) => /^no-new-privileges(?:[=:]true)?$/.test(option));
  const tracerAllowsGain = mayBorrowPtraceForHolds(service, image) || (isRoot && adds(service, "SYS_PTRACE"));
  if (mayGainRights && !forbidsGain && !tracerAllowsGain)
    return "may gain rights through a program such as sudo, which a tracer would prevent";
  return null;
}
