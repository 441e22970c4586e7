// Decides which addresses belong to the namespace of a run.
//
// A pod's address belongs to it only while the pod exists, because a pod of another namespace may get it next. A
// Service's address belongs to it only if the Service leads nowhere else, because anybody can give a Service endpoints.
import { BlockList } from "node:net";
import type { V1Endpoint, V1EndpointSlice, V1Pod, V1Service } from "@kubernetes/client-node";
import type { Destination, Reach, Refusal } from "../agent/program/protocol.js";
import { uidOf } from "../pods/pod-facts.js";

const maxSilentAddresses = 256;

export const atAllPorts = (address: string): Destination => ({ address, port: null });

export const addressesOfPod = (pod: V1Pod): readonly string[] => (pod.status?.podIPs ?? []).map(({ ip }) => ip);

export const addressesOfService = ({ spec }: V1Service): readonly string[] =>
  (spec?.clusterIPs ?? []).filter((address) => address !== "None");

/** The address and the port of each of these endpoints of a slice. */
export function destinationsOf(slice: V1EndpointSlice, endpoints = slice.endpoints): readonly Destination[] {
  // The API server writes null for an empty list here.
  const addresses = (endpoints ?? []).flatMap((endpoint) => endpoint.addresses);
  return addresses.flatMap((address) => (slice.ports ?? []).map(({ port = null }) => ({ address, port })));
}

function covers(allowed: Destination, { address, port }: Destination): boolean {
  const [first = "", length] = allowed.address.split("/");
  if (allowed.port !== null && allowed.port !== port) return false;
  if (length === undefined) return first === address;

  const familyOf = (text: string) => (text.includes(":") ? "ipv6" : "ipv4");
  const range = new BlockList();
  range.addSubnet(first, Number(length), familyOf(first));
  return range.check(address, familyOf(address));
}

export interface OwnAddressesOptions {
  readonly namespace: string;
  readonly services: () => readonly V1Service[];
  readonly slices: () => readonly V1EndpointSlice[];
  /** What the pods may reach outside their namespace. */
  readonly allowedOutside: () => readonly Destination[];
}

export class OwnAddresses {
  readonly #byPodUid = new Map<string, readonly string[]>();
  /** Every address that a pod of the run has had, oldest first. */
  readonly #ofAllPods = new Set<string>();

  constructor(private readonly options: OwnAddressesOptions) {}

  addPod(pod: V1Pod): void {
    const addresses = addressesOfPod(pod);
    if (addresses.length > 0) this.#byPodUid.set(uidOf(pod), addresses);
    for (const address of addresses) this.#ofAllPods.add(address);
  }

  removePod(uid: string): void {
    this.#byPodUid.delete(uid);
  }

  /** What each pod may reach now. */
  get reach(): Reach {
    const { services, allowedOutside } = this.options;
    const ofPods = [...this.#byPodUid.values()].flat();
    const ofServices = services()
      .filter((service) => this.#isOpen(service))
      .flatMap(addressesOfService);

    return {
      open: [...[...ofPods, ...ofServices].toSorted().map(atAllPorts), ...allowedOutside()],
      silent: [...this.#ofAllPods].filter((address) => !ofPods.includes(address)).slice(-maxSilentAddresses),
    };
  }

  /**
   * The places outside the run that a refused connection was meant for. There are none if the pod only called a new
   * pod or Service of the run a moment before its firewall knew of that, when nothing could have answered yet.
   */
  targetsOf({ address, port }: Refusal): readonly Destination[] {
    const service = this.options.services().find((candidate) => addressesOfService(candidate).includes(address));
    if (service !== undefined) return this.#forbiddenEndpointsOf(service);
    return this.#ofAllPods.has(address) ? [] : [{ address, port }];
  }

  /** Without a selector, a Service stays closed until its endpoints are known, because kube-proxy may learn them first. */
  #isOpen(service: V1Service): boolean {
    const hasSelector = Object.keys(service.spec?.selector ?? {}).length > 0;
    const hasEndpoints = this.#slicesOf(service).some((slice) => destinationsOf(slice).length > 0);
    return (hasSelector || hasEndpoints) && this.#forbiddenEndpointsOf(service).length === 0;
  }

  #slicesOf({ metadata }: V1Service): readonly V1EndpointSlice[] {
    return this.options
      .slices()
      .filter((slice) => slice.metadata?.labels?.["kubernetes.io/service-name"] === metadata?.name);
  }

  #forbiddenEndpointsOf(service: V1Service): readonly Destination[] {
    const { namespace, allowedOutside } = this.options;
    // The watch of the slices may be ahead of that of the pods, so the word of Kubernetes' own controller counts too.
    const isOwn = (slice: V1EndpointSlice, { addresses, targetRef }: V1Endpoint): boolean =>
      addresses.every((address) => this.#ofAllPods.has(address)) ||
      (isKeptByKubernetes(slice) && targetRef?.namespace === namespace);

    return this.#slicesOf(service)
      .flatMap((slice) =>
        destinationsOf(
          slice,
          (slice.endpoints ?? []).filter((endpoint) => !isOwn(slice, endpoint)),
        ),
      )
      .filter((destination) => !allowedOutside().some((allowed) => covers(allowed, destination)));
  }
}

const isKeptByKubernetes = ({ metadata }: V1EndpointSlice): boolean =>
  metadata?.labels?.["endpointslice.kubernetes.io/managed-by"] === "endpointslice-controller.k8s.io";
