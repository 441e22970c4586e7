// Prepares the nodes of a compose file to see a new boot after a power cut (cluster/real/boot/machine.ts).
//
// Each node starts through `minos-boot`, with borrowed rights (../boot-rights.ts). The engine starts health checks and
// hooks with the same rights, and outside the node's time namespace, so these commands pass that program too.
import type Docker from "dockerode";
import { isWithin } from "../../common/index.js";
import type { NodeName, OldMemory } from "../../cluster/index.js";
import { bootVolumes, callEngine, enterBoot, joinBoot, lendBootRights, volumeOf, type RunIdentity } from "../index.js";
import { escapeDollars, jobsOf, type Model, type Service } from "./file/model.js";
import type { Project } from "./file/project.js";
import { commandOfTest } from "./health.js";
import { commandOfService } from "./interceptors.js";
import type { StartOptions } from "./start.js";

type BootOptions = Pick<StartOptions, "docker" | "identity" | "project" | "signal" | "onProgress">;

/** Returns the project with `minos-boot` in front of each node. Rejects with ClusterError if a pull fails. */
export async function behindBoots(derived: Model, options: BootOptions): Promise<Model> {
  const services = { ...derived.services };
  for (const node of options.project.roles.nodes) {
    const service = services[node];
    if (service === undefined) continue;

    const command = await commandOfService(derived, node, options);
    const healthCommand = await healthCommandOfService(options.docker, service);
    services[node] = withBoot(options.project.model, node, { ...service, command }, healthCommand);
  }
  return { ...derived, services, volumes: { ...derived.volumes, ...externalBootVolumes(options.identity) } };
}

/** Minos creates the volumes before Compose runs, so they are declared as external. */
function externalBootVolumes(identity: RunIdentity) {
  return Object.fromEntries(bootVolumes.map(({ key }) => [key, { name: volumeOf(identity, key), external: true }]));
}

/** Returns the command of the health check that the file or the image defines, or null if there is none. */
async function healthCommandOfService(docker: Docker, { image = "", healthcheck = {} }: Service) {
  if (healthcheck["disable"] === true) return null;
  const test = listIn(healthcheck["test"]);
  if (test.length > 0) return commandOfTest(test);

  const { Config } = await callEngine(`inspect the image ${image}`, () => docker.getImage(image).inspect());
  const { Healthcheck } = Config as { readonly Healthcheck?: Docker.HealthConfig };
  return commandOfTest((Healthcheck?.Test ?? []).map(escapeDollars));
}

const listIn = (field: unknown): readonly string[] => (Array.isArray(field) ? field.map(String) : []);

/**
 * Returns a node's service with `minos-boot` in front of its commands. `service.command` must be the whole command,
 * with the entry point. `original` is the user's project, which says what rights the node itself has.
 */
export function withBoot(
  original: Model,
  node: NodeName,
  service: Service,
  healthCommand: readonly string[] | null,
): Service {
  const ownCapabilities = listIn(original.services[node]?.["cap_add"]);
  const isPidShared = Object.values(original.services).some(({ pid }) => pid === `service:${node}`);
  const loan = lendBootRights({
    CapAdd: ownCapabilities,
    CapDrop: listIn(service["cap_drop"]),
    SecurityOpt: listIn(service["security_opt"]),
    Privileged: service["privileged"] === true,
    sharesProcesses: service["pid"] !== undefined || isPidShared,
  });

  // An interceptor may have borrowed CAP_SYS_PTRACE (interceptors.ts). It takes that from the node itself, but not from
  // the commands that the engine starts beside the node.
  const ofInterceptor = listIn(service["cap_add"]).filter((capability) => !ownCapabilities.includes(capability));
  const join = joinBoot(node, ofInterceptor.length > 0 ? `${loan.undo},ptrace` : loan.undo);

  const mounts = bootVolumes.map(({ key, target, isReadOnly }) => ({
    type: "volume",
    source: key,
    target,
    read_only: isReadOnly,
  }));
  const hooks = service.post_start?.map((hook) => ({ ...hook, command: [...join, ...listIn(hook["command"])] }));
  const healthTest = healthCommand && ["CMD", ...join, ...healthCommand];

  return {
    ...service,
    entrypoint: enterBoot(node, loan.undo),
    cap_add: [...loan.CapAdd, ...ofInterceptor],
    cap_drop: loan.CapDrop,
    security_opt: loan.SecurityOpt,
    volumes: [...(service.volumes ?? []), ...mounts],
    ...(hooks === undefined ? {} : { post_start: hooks }),
    ...(healthTest === null ? {} : { healthcheck: { ...service.healthcheck, test: healthTest } }),
  };
}

/**
 * Returns the shared memory of a node that the engine does not renew at a start, because it is not the container's
 * own. Minos cannot see whether the node reads it.
 */
export function oldMemoryOf(model: Project["model"], node: NodeName): readonly OldMemory[] {
  const { services, volumes = {} } = model;
  const { ipc = "", volumes: mounts = [] } = services[node] ?? {};
  const common = { cut: 1, access: "unobservable" } as const;

  // A job, such as one that prepares a volume, has ended before the first fault, and so keeps nothing mounted.
  const jobs = jobsOf(model);
  const others = Object.entries(services).filter(([name]) => name !== node && !jobs.includes(name));
  const isMountedByOthers = (key: string): boolean =>
    others.some(
      ([, { volumes: theirMounts = [], volumes_from: lenders = [] }]) =>
        theirMounts.some(({ source }) => source === key) || lenders.some((lender) => lender.split(":")[0] === node),
    );

  const oldMemory: OldMemory[] = [];
  if (/^(?:host$|service:|container:)/.test(ipc)) oldMemory.push({ ...common, why: `the service has \`ipc: ${ipc}\`` });

  for (const { type, source = "", target, read_only: isReadOnly } of mounts) {
    if (type === "tmpfs" || isReadOnly === true) continue;

    // The engine unmounts a tmpfs volume, and so empties it, only when its last container has ended.
    const isTmpfsVolume = volumes[source]?.driver_opts?.["type"] === "tmpfs";
    if (isTmpfsVolume && isMountedByOthers(source))
      oldMemory.push({ ...common, path: target, why: "another service keeps that tmpfs mounted" });
    if (!isTmpfsVolume && isWithin(target, "/dev/shm"))
      oldMemory.push({ ...common, path: target, why: "the service mounts a volume or a folder there" });
  }
  return oldMemory;
}
