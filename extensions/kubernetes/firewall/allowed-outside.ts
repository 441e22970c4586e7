// Finds the addresses outside their namespace that the pods of a run may reach: those of DNS, of the API server, of the
// operator, and of the hosts that the user has allowed. Whatever cannot be found stays closed, and its refusals are listed.
import type { V1EndpointSlice, V1Pod, V1Service } from "@kubernetes/client-node";
import type { Agent } from "../agent/agents.js";
import type { Destination } from "../agent/program/protocol.js";
import type { Api } from "../api.js";
import { ipVersionOf } from "../../../docker/compose/index.js";
import type { AllowedHost, Installation } from "../manifests/types.js";
import { isPodOfOperator, selectorOfOperator } from "../pods/operator.js";
import { hasLabels } from "../pods/pod-facts.js";
import { addressesOfPod, addressesOfService, atAllPorts, destinationsOf } from "./own-addresses.js";

const dnsPort = 53;
const httpsPort = 443;
const maxAddressesOfHosts = 1_024;

export const slicesPath = (namespace: string): string =>
  `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices`;

/** Some network plugins replace the address of a Service by that of an endpoint before any firewall sees the packet. */
const platformServices = [
  { namespace: "default", name: "kubernetes" },
  { namespace: "kube-system", name: "kube-dns" },
];

export class AllowedOutside {
  /** A name may have other addresses at each lookup, and a pod may remember an old one. So these accumulate. */
  readonly #ofHosts = new Map<string, Destination>();
  /** The addresses of pods and Services, which may pass to others. So each lookup replaces the earlier one. */
  readonly #ofObjects = new Map<string, readonly Destination[]>();

  constructor(
    private readonly api: Api,
    private readonly installation: Pick<Installation, "allowedHosts" | "operator">,
  ) {}

  readonly list = (): readonly Destination[] => [...this.#ofHosts.values(), ...[...this.#ofObjects.values()].flat()];

  /** Looks everything up again. A lookup that fails leaves its earlier result in place. */
  async refresh(agent: Agent): Promise<void> {
    const { apiServer, nameServers } = agent.facts;
    const hosts = [
      apiServer,
      { host: "kubernetes.default", port: httpsPort },
      ...nameServers.map((host) => ({ host, port: dnsPort })),
      ...this.installation.allowedHosts,
    ];

    await Promise.allSettled([
      ...hosts.map((host) => this.#lookUpHost(agent, host)),
      ...platformServices.map(({ namespace, name }) => this.#lookUpEndpoints(namespace, name)),
      this.#lookUpOperator(),
    ]);
  }

  async #lookUpHost(agent: Agent, { host, port }: AllowedHost): Promise<void> {
    const addresses = ipVersionOf(host) === 0 ? await agent.ask("addressesOf", host) : [host];
    for (const address of addresses)
      if (this.#ofHosts.size < maxAddressesOfHosts) this.#ofHosts.set(`${address} ${port}`, { address, port });
  }

  async #lookUpEndpoints(namespace: string, name: string): Promise<void> {
    const path = `${slicesPath(namespace)}?labelSelector=kubernetes.io/service-name=${name}`;
    const slices = await this.api.list<V1EndpointSlice>(path);
    this.#ofObjects.set(
      path,
      slices.flatMap((slice) => destinationsOf(slice)),
    );
  }

  async #lookUpOperator(): Promise<void> {
    const { namespace = null, name = "" } = this.installation.operator ?? {};
    if (namespace === null) return;

    const path = `/api/v1/namespaces/${namespace}`;
    const labels = await selectorOfOperator(this.api, namespace, name);
    const pods = (await this.api.list<V1Pod>(`${path}/pods`)).filter((pod) => isPodOfOperator(pod, name, labels));
    const services = (await this.api.list<V1Service>(`${path}/services`)).filter(({ spec }) =>
      pods.some((pod) => spec?.selector !== undefined && hasLabels(pod, spec.selector)),
    );

    // The address of a pod in its machine's network would open all that listens on that machine.
    const ofPods = pods.filter(({ spec }) => spec?.hostNetwork !== true).flatMap(addressesOfPod);
    this.#ofObjects.set(path, [...ofPods, ...services.flatMap(addressesOfService)].map(atAllPorts));
  }
}
