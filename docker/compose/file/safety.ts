// Refuses a compose file that could harm this machine. isolate.ts gives a run its own files, volumes and networks, but
// nothing can stand in for the Docker socket, a device or the host's network. The user must allow each such use.
import { UsageError } from "../../../common/index.js";
import { hostPathOf, isSocketOrDevice } from "./host-paths.js";
import type { Model, Resource, Service } from "./model.js";

/** The values of `--allow` and of `x-minos.allow`. */
export const allowances = [
  "external-volumes",
  "sockets-and-devices",
  "external-networks",
  "host-network",
  "published-ports",
] as const;
export type Allowance = (typeof allowances)[number];

/** A service's use of something on this machine that a run could damage. */
interface Risk {
  /** The allowance with which the user accepts the risk. */
  readonly needs: Allowance;
  readonly description: string;
  /** Advice on how to avoid the risk. */
  readonly instead: string;
}

/** Throws UsageError that lists each resource of this machine that the services use without permission. */
export function assertSafe(model: Model, file: string, allowed: readonly Allowance[]): void {
  // With `provider`, Compose lets a plugin create the service, for example in a cloud.
  const provided = Object.keys(model.services).find((name) => model.services[name]?.["provider"] !== undefined);
  if (provided !== undefined)
    throw new UsageError(
      `${file}: a provider creates the service ${provided} outside of Docker, where Minos could not remove it after the run`,
      "give the service an image instead, or a profile so that it does not start",
    );

  const risks = Object.entries(model.services)
    .flatMap(([name, service]) => [...mountRisksOf(name, service, model), ...networkRisksOf(name, service, model)])
    .filter(({ needs }) => !allowed.includes(needs));
  if (risks.length === 0) return;

  const distinct = (field: keyof Risk): readonly string[] => [...new Set(risks.map((risk) => risk[field]))];
  throw new UsageError(
    `${file} uses resources of this machine that a run could damage: ${distinct("description").join("; ")}`,
    `${distinct("instead").join("; ")}; or accept the risk with --allow ${distinct("needs").join(",")}`,
  );
}

/** Whether two copies of a project stay apart. They would share all that the user has allowed, and a fixed subnet. */
export function sharesNothing({ networks = {} }: Model, allowed: readonly Allowance[]): boolean {
  const fixedRanges = Object.values(networks).flatMap((network) => network?.ipam?.config ?? []);
  return allowed.length === 0 && fixedRanges.length === 0;
}

/** Whether a volume has its data outside the project: it is external, has another driver, or mounts a device. */
export function isExternalVolume({ external, driver = "local", driver_opts: options = {} }: Resource): boolean {
  const mountsDevice = Object.keys(options).length > 0 && options["type"] !== "tmpfs";
  return external === true || driver !== "local" || mountsDevice;
}

function mountRisksOf(name: string, service: Service, model: Model): readonly Risk[] {
  const specialPaths: string[] = [];
  for (const mount of service.volumes ?? []) {
    const path = hostPathOf(mount, model);
    if (path !== null && isSocketOrDevice(path, mount)) specialPaths.push(path);
  }
  // Older versions of Compose print a device as `SOURCE:TARGET`.
  for (const device of service.devices ?? []) specialPaths.push(typeof device === "string" ? device : device.source);
  // This text completes the description below: "mounts the socket or device of the engine".
  if (service["use_api_socket"] === true) specialPaths.push("of the engine");
  const deviceRisks = specialPaths.map((path): Risk => ({
    needs: "sockets-and-devices",
    description: `${name} mounts the socket or device ${path}`,
    instead:
      "take this mount away in compose.minos.yml (:ro does not protect it), or give the service a profile so that it does not start",
  }));

  // With `volumes_from` or `ipc`, a service can use the volumes or the /dev/shm of a container outside the project.
  const lenders = [...(service.volumes_from ?? []), service.ipc ?? ""].filter((from) => from.startsWith("container:"));
  const volumeRisks = lenders.map((lender): Risk => ({
    needs: "external-volumes",
    description: `${name} uses the volumes of ${lender}`,
    instead: "use a plain named volume",
  }));
  return [...deviceRisks, ...volumeRisks];
}

function networkRisksOf(name: string, service: Service, { networks = {} }: Model): readonly Risk[] {
  const { network_mode: mode = "", external_links: links = [] } = service;
  const instead = "use a network of the file";
  if (mode === "host") return [{ needs: "host-network", description: `${name} uses the host's network`, instead }];

  const isHarmlessMode = ["", "none", "bridge", "default"].includes(mode) || mode.startsWith("service:");
  const isShared = ({ external, driver = "bridge" }: Resource): boolean => external === true || driver !== "bridge";
  const outside = [
    ...Object.keys(service.networks ?? {}).filter((key) => isShared(networks[key] ?? {})),
    // Any other mode names a container or a network that exists already.
    ...(isHarmlessMode ? [] : [mode]),
    ...links,
  ];
  return outside.map((network) => ({
    needs: "external-networks",
    description: `${name} joins ${network}, which is external`,
    instead,
  }));
}
