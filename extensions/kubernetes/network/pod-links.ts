// Cuts and delays the links between pods, with the packet filters that compose files have too (docker/compose/packet-filter/).
//
// A filter lives in the network of one pod, and knows its peers by their addresses. Both change when a pod is replaced. So
// each node has a lasting stand-in for its filter, which starts a real one in each new pod, and repeats the settings to it.
import { isDeepStrictEqual } from "node:util";
import type { V1Pod, V1Service } from "@kubernetes/client-node";
import { filterCommand, FilteredLinks, filterOver, type Filter } from "../../../docker/compose/index.js";
import type { NodeName } from "../../../cluster/index.js";
import { allOrFirstError, UsageError } from "../../../common/index.js";
import type { Agents } from "../agent/agents.js";
import { hasLabels, isTerminating, machineOf, nameOf, uidOf } from "../pods/pod-facts.js";

type Fields = readonly (string | number)[];

/** What a filter's answer to `count` becomes when its pod is gone: the bytes that it held are lost, and nothing is open. */
function closed([offered = 0, delivered = 0, _lost, _open, ...others]: readonly number[]): readonly number[] {
  return [offered, delivered, offered - delivered, 0, ...others];
}

/** The filter of one node, through all its pods. */
export class LastingFilter implements Filter {
  #filter: Filter | null = null;
  /** The last request `peers`, and the last `set` for each peer. */
  readonly #settings = new Map<string, Fields>();
  /** For each peer, what the filters of earlier pods have counted, and the last counts including those. */
  #earlierCounts: readonly (readonly number[])[] = [];
  #counts: readonly (readonly number[])[] = [];

  /** Goes on with the filter of a new pod, or without one. */
  async replace(filter: Filter | null): Promise<void> {
    this.#filter?.close();
    this.#filter = filter;
    this.#counts = this.#counts.map(closed);
    this.#earlierCounts = this.#counts;
    await allOrFirstError([...this.#settings.values()].map((fields) => this.#send(fields)));
  }

  async request(...fields: Fields): Promise<readonly string[]> {
    const [name, peer] = fields;
    if (name === "peers") this.#settings.set(name, fields);
    if (name === "set") this.#settings.set(`${name} ${peer}`, fields);

    const answer = await this.#send(fields);
    if (name !== "count") return answer ?? [];

    const addEarlier = (text: string, sender: number) =>
      text.split(",").map((count, index) => Number(count) + (this.#earlierCounts[sender]?.[index] ?? 0));
    this.#counts = answer?.map(addEarlier) ?? this.#counts;
    return this.#counts.map((counts) => counts.join(","));
  }

  /** Resolves with null if there is no filter, or if it is replaced before it answers. */
  async #send(fields: Fields): Promise<readonly string[] | null> {
    const filter = this.#filter;
    if (filter === null) return null;

    const [result] = await Promise.allSettled([filter.request(...fields)]);
    if (filter !== this.#filter) return null;
    if (result.status === "rejected") throw result.reason;
    return result.value;
  }

  close(): void {
    this.#filter?.close();
    this.#filter = null;
  }
}

/**
 * The addresses from which a pod's packets seem to come. If a peer has dialled a Service, the answers carry the Service's
 * address. So that counts too, if the Service leads to no other pod, as one that selects the primary does.
 */
export function addressesOf(
  pod: V1Pod | null,
  pods: readonly V1Pod[],
  services: readonly V1Service[],
): Map<string, string> {
  if (pod?.status?.podIP === undefined) return new Map();

  const addresses = new Map([["pods", pod.status.podIP]]);
  for (const { metadata, spec: { selector, clusterIP = "None" } = {} } of services) {
    const selected = pods.filter((other) => selector !== undefined && hasLabels(other, selector)).map(uidOf);
    if (clusterIP !== "None" && isDeepStrictEqual(selected, [uidOf(pod)]))
      addresses.set(`service/${metadata?.name}`, clusterIP);
  }
  return addresses;
}

/** Throws UsageError if a fault of this pod would hit its whole machine, or would miss some of its packets. */
export function assertFilterable(pod: V1Pod): void {
  if (pod.spec?.hostNetwork === true || pod.spec?.hostPID === true)
    throw new UsageError(
      `the pod ${nameOf(pod)} shares the network or the processes of its machine, so its faults would hit others too`,
      "turn hostNetwork and hostPID off, or leave the pod alone with --exclude",
    );
  if (pod.status?.podIPs?.some(({ ip }) => ip.includes(":")))
    throw new UsageError(
      `the pod ${nameOf(pod)} has an IPv6 address, but Minos can inject network faults only into IPv4`,
      "use a cluster that has only IPv4",
    );
}

export interface PodLinksOptions {
  readonly nodes: readonly NodeName[];
  readonly agents: Agents;
  readonly probes: boolean;
  readonly podOf: (node: NodeName) => V1Pod | null;
  readonly pods: () => readonly V1Pod[];
  readonly services: () => readonly V1Service[];
}

interface End {
  readonly name: NodeName;
  readonly filter: LastingFilter;
  addresses: Map<string, string>;
  /** The pod in which the filter runs, with its address, which changes if the pod gets a new sandbox. */
  place: string | null;
}

export class PodLinks {
  readonly links: Promise<FilteredLinks>;
  readonly #ends: readonly End[];

  constructor(private readonly options: PodLinksOptions) {
    const { nodes, probes } = options;
    this.#ends = nodes.map((name) => ({ name, filter: new LastingFilter(), addresses: new Map(), place: null }));
    this.links = FilteredLinks.connect({ ends: this.#ends, nodes, probes });
  }

  /** Brings the filters in line with the pods and the Services. Calls must not overlap. */
  async update(): Promise<void> {
    const { podOf, pods, services } = this.options;
    const links = await this.links;

    for (const { name } of this.#ends) assertFilterable(podOf(name) ?? {});

    const before = this.#ends.map(({ addresses }) => addresses);
    for (const end of this.#ends) end.addresses = addressesOf(podOf(end.name), pods(), services());
    const hasChanged = this.#ends.some(({ addresses }, index) => !isDeepStrictEqual(addresses, before[index]));

    await allOrFirstError([
      hasChanged ? links.announceAddresses() : Promise.resolve(),
      ...this.#ends.map((end) => this.#moveFilter(end)),
    ]);
  }

  async #moveFilter(end: End): Promise<void> {
    const { podOf, agents } = this.options;
    const pod = podOf(end.name);
    const place = pod?.status?.podIP === undefined ? null : `${uidOf(pod)} ${pod.status.podIP}`;
    if (place === end.place) return;

    end.place = place;
    await end.filter.replace(null);
    if (pod === null || place === null) return;

    const agent = await agents.on(machineOf(pod));
    const command = filterCommand(agent.facts.processor);
    const stream = agent.multiplexer.open({ type: "run", network: { podUid: uidOf(pod) }, command });
    await end.filter.replace(filterOver(stream, stream, end.name)).catch(async (error: unknown) => {
      // A pod that is being removed may have lost its network already.
      const current = podOf(end.name);
      if (current !== null && uidOf(current) === uidOf(pod) && !isTerminating(current)) throw error;
      await end.filter.replace(null);
    });
  }
}
