// Lists the faults that cannot be injected into the services of a compose file, each with the reason that the user
// sees.
import {
  capabilitiesOfPart,
  ClusterError,
  unsupportedBySystem,
  unsupportedByInterceptors,
  whyNoDiskHolder,
  type CapabilityName,
} from "../../cluster/index.js";
import type { UnsupportedReasons, System } from "../../cluster/index.js";
import { dataMountsOf } from "./file/data.js";
import { hasOwnNetwork, namespaceOwnerOf } from "./file/model.js";
import type { Project } from "./file/project.js";
import { callingLinksOf, notesOnLinks } from "./links/calling-links.js";
import { mayConfigureNetwork } from "./network-reset.js";

const noFiles = "Minos cannot do this to the volumes of a compose file";

/** Stands in for each method of a cluster that would have to know the files of a service. */
export const rejectFileAccess = (): Promise<never> => Promise.reject(new ClusterError(noFiles));

const sameReasonFor = (names: readonly CapabilityName[], reason: string | null) =>
  Object.fromEntries(names.map((name) => [name, reason]));

/**
 * Maps each capability, such as a kind of fault, to the reason why this compose project lacks it. Null means that the
 * capability is supported.
 */
export function unsupportedReasonsOf(
  { model, roles }: Pick<Project, "model" | "roles">,
  system: System,
): UnsupportedReasons {
  const { services, networks = {} } = model;
  /** The reason of the first node that has one, or null if none has. */
  const firstReason = (reasonFor: (node: string) => string | null): string | null =>
    roles.nodes.map(reasonFor).find((reason) => reason !== null) ?? null;

  const whyNoLinkFaults = firstReason((node) => {
    const { network_mode: mode, networks: joined = {} } = services[node] ?? {};
    if (!hasOwnNetwork(services[node]))
      return `${node} has no network of its own (network_mode: ${mode}); list it in x-minos.exclude`;
    const ipv6Network = Object.keys(joined).find((key) => networks[key]?.["enable_ipv6"] === true);
    return ipv6Network === undefined
      ? null
      : `the network ${ipv6Network} has IPv6, and the packet filters see only IPv4`;
  });
  const whyNoData = (node: string): string | null => {
    const mounts = dataMountsOf({ model, roles }, node);
    return typeof mounts === "string" ? mounts : null;
  };
  const whyNoLateMessages = (node: string): string | null => {
    const inNamespace = Object.entries(services).filter(
      ([name, service]) => (namespaceOwnerOf(service) ?? name) === node,
    );
    return inNamespace.some(([, service]) => mayConfigureNetwork(service))
      ? `${node} may have packet rules of its own (NET_ADMIN), which the rule that holds messages would disturb`
      : null;
  };

  // A power cut only kills a node that has no data volume. So one node with such a volume is enough.
  const hasAnyData = roles.nodes.some((node) => whyNoData(node) === null);

  // A node that is removed from the membership can be added again only if its process keeps serving.
  const whyNoRejoin =
    system.membership?.removedNode === "serves"
      ? null
      : "a removed node needs another command to join again, and the compose file decides its command";

  return {
    ...sameReasonFor([...capabilitiesOfPart("links"), ...capabilitiesOfPart("packets")], whyNoLinkFaults),
    ...sameReasonFor(
      ["shape-bandwidth", "shape-slicing", "shape-limit-data", "shape-reset", "shape-slow-close"],
      "it needs a proxy, and the services of a compose file talk directly",
    ),
    ...sameReasonFor(
      ["wipe-disk", "replace-member", "latent-error", "disk-full", "disk-slow", "simulated-disk"],
      noFiles,
    ),
    "service-connections":
      whyNoLinkFaults ??
      (callingLinksOf({ model, roles }).length > 0
        ? null
        : (notesOnLinks({ model, roles })[0] ?? "no node uses a database or a service of another image")),
    "late-messages": whyNoLinkFaults ?? firstReason(whyNoLateMessages),
    "pause-clients": roles.client === null ? null : "the engine cannot signal a client that runs in a container",
    "damage-file": firstReason(whyNoData),
    "change-members": unsupportedBySystem(system)["change-members"] ?? whyNoRejoin,
    "cpu-quota": firstReason((node) =>
      services[node]?.["cpu_quota"] === undefined ? null : `${node} has its own cpu_quota`,
    ),
    ...unsupportedByInterceptors(),
    // A system that cannot run behind the interceptor for crash points cannot do so for held threads either.
    "hold-threads": system.unsupportedFaults?.["crash-points"] ?? unsupportedByInterceptors()["hold-threads"],
    "power-cut": whyNoDiskHolder() ?? (hasAnyData ? null : firstReason(whyNoData)),
    ...system.unsupportedFaults,
  };
}
