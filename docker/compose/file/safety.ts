// Refuses a file that reaches a part of this machine for which a run cannot get a private one, unless told so.
import { UsageError } from "../../../common/index.js";
import { hostPathOf, isSocketOrDevice } from "./host-paths.js";
import type { Model, Resource, Service } from "./model.js";

export const allowances = [
  "external-volumes",
  "sockets-and-devices",
  "external-networks",
  "host-network",
  "published-ports",
] as const;
export type Allowance = (typeof allowances)[number];

interface Reach {
  readonly needs: Allowance;
  readonly what: string;
  /** How to do without it. */
  readonly instead: string;
}

/** Throws UsageError that lists each resource of this machine that the services use without permission. */
export function assertSafe(model: Model, file: string, allowed: readonly Allowance[]): void {
  const provided = Object.keys(model.services).find((name) => model.services[name]?.["provider"] !== undefined);
  if (provided !== undefined)
    throw new UsageError(
      `${file}: a provider makes ${provided} outside of the engine, and Minos could not remove it`,
      "give the service an image, or a profile that keeps it out",
    );
  const found = Object.entries(model.services)
    .flatMap(([name, service]) => [...dataReached(name, service, model), ...networksReached(name, service, model)])
    .filter(({ needs }) => !allowed.includes(needs));
  if (found.length === 0) return;
  const distinct = (of: (reach: Reach) => string): readonly string[] => [...new Set(found.map(of))];
  throw new UsageError(
    `${file} uses resources of this machine that a run could damage: ${distinct(({ what }) => what).join("; ")}`,
    `${distinct(({ instead }) => instead).join("; ")}; or accept the risk with --allow ${distinct(({ needs }) => needs).join(",")}`,
  );
}

/** A volume of another driver, or with a device, has its data outside of the engine. */
export const isOutside = ({ external, driver = "local", driver_opts: options = {} }: Resource): boolean =>
  external === true || driver !== "local" || (Object.keys(options).length > 0 && options["type"] !== "tmpfs");

function dataReached(name: string, service: Service, model: Model): readonly Reach[] {
  const ownVolume = { needs: "external-volumes", instead: "use a plain named volume" } as const;
  const instead = ":ro does not protect it, so in compose.minos.yml take it away, or give that service a profile";
  const mounted = (service.volumes ?? []).flatMap((mount) => {
    const path = hostPathOf(mount, model);
    return path !== null && isSocketOrDevice(path, mount) ? path : [];
  });
  // Older versions of Compose print a device as `SOURCE:TARGET`.
  const devices = (service.devices ?? []).map((one) => (typeof one === "string" ? one : one.source));
  const mounts = [...mounted, ...devices, ...(service["use_api_socket"] === true ? ["of the engine"] : [])].map(
    (path): Reach => ({ needs: "sockets-and-devices", what: `${name} mounts the socket or device ${path}`, instead }),
  );
  // With `ipc` comes the other container's /dev/shm.
  const lenders = [...(service.volumes_from ?? []), service.ipc ?? ""].filter((from) => from.startsWith("container:"));
  return [...mounts, ...lenders.map((from) => ({ ...ownVolume, what: `${name} uses the volumes of ${from}` }))];
}

function networksReached(name: string, service: Service, { networks = {} }: Model): readonly Reach[] {
  const { network_mode: mode = "", external_links: links = [] } = service;
  const instead = "use a network of the file";
  if (mode === "host") return [{ needs: "host-network", what: `${name} uses the host's network`, instead }];
  const isShared = ({ external, driver = "bridge" }: Resource): boolean => external === true || driver !== "bridge";
  const outside = [
    ...Object.keys(service.networks ?? {}).filter((key) => isShared(networks[key] ?? {})),
    // Any other mode names a container or a network that exists already.
    ...(/^(?:|none|bridge|default|service:.*)$/.test(mode) ? [] : [mode]),
    ...links,
  ];
  return outside.map((one) => ({
    needs: "external-networks",
    what: `${name} joins ${one}, which is external`,
    instead,
  }));
}
