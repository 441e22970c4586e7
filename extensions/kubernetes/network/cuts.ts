// Cuts a pod off from the API server or from DNS, and a machine off from everything. The agents drop the packets with
// rules of iptables, whose counters confirm the cut.
import { randomBytes } from "node:crypto";
import type { V1Node, V1Pod } from "@kubernetes/client-node";
import { ClusterError, type NodeName } from "../../../cluster/index.js";
import type { PlatformService, Reachability } from "../pods/part.js";
import type { Agent, Agents } from "../agent/agents.js";
import type { DropRules, MachineFacts, Network, Undo } from "../agent/program/protocol.js";
import { isTerminating, machineOf, uidOf } from "../pods/pod-facts.js";

const dnsPort = 53;
const defaultKubeletPort = 10_250;

const controlPlaneRoles = ["control-plane", "master", "etcd"];

type Rules = Omit<DropRules, "chain">;

interface Cut {
  readonly chain: string;
  readonly undo: Undo;
}

/** DNS loses only its answers, because a datagram that is dropped on its way out makes the sender's call fail. */
function rulesAgainst(service: PlatformService, { apiServer }: MachineFacts): Rules {
  const matches = {
    "api-server": [`INPUT -s ${apiServer.host}`, `OUTPUT -d ${apiServer.host}`],
    dns: [`INPUT ! -i lo -p udp --sport ${dnsPort}`, `INPUT ! -i lo -p tcp --sport ${dnsPort}`],
  }[service];
  return { matches: matches.map((match) => match.split(" ")), exceptions: [] };
}

/**
 * Only the connections that the API server has already opened to the kubelet pass. They carry the logs, and Minos' own
 * connection to the agent. The kubelet's reports go the other way, so Kubernetes finds the machine dead.
 */
function rulesOfMachine(uplink: string, kubeletPort: number): Rules {
  const matches = [`PREROUTING -i ${uplink}`, `POSTROUTING -o ${uplink}`];
  const exceptions = [`-p tcp --dport ${kubeletPort} ! --syn`, `-p tcp --sport ${kubeletPort}`];
  return { matches: matches.map((match) => match.split(" ")), exceptions: exceptions.map((match) => match.split(" ")) };
}

function kubeletPortOf({ status }: V1Node): number {
  // The API server writes this one field with a capital letter, which the client's type does not show.
  const { Port = defaultKubeletPort } = (status?.daemonEndpoints?.kubeletEndpoint ?? {}) as { Port?: number };
  return Port;
}

/** Why this machine must not be cut off, or null if it may. `facts` are those of its agent. */
export function whySpared(description: V1Node, facts: Pick<MachineFacts, "locallyDialledPorts">): string | null {
  const { name, labels = {} } = description.metadata ?? {};
  if (controlPlaneRoles.some((role) => `node-role.kubernetes.io/${role}` in labels))
    return `${name} runs the control plane`;
  if (facts.locallyDialledPorts.includes(kubeletPortOf(description)))
    return `the API server reaches ${name} through a tunnel, so Minos would cut itself off (docs/kubernetes.md#limits)`;
  return null;
}

async function beginCut(agent: Agent, network: Network, rules: Rules): Promise<Cut> {
  const chain = `MINOS-${randomBytes(6).toString("hex")}`;
  return { chain, undo: await agent.begin("drop", network, { chain, ...rules }) };
}

async function probe(agent: Agent, network: Network, service: PlatformService, cut?: Cut): Promise<Reachability> {
  const { apiServer, nameServers } = agent.facts;
  const { host, port } = service === "dns" ? { host: nameServers[0] ?? "", port: dnsPort } : apiServer;
  const isReached = await agent.ask("reaches", network, host, port);
  return { isReached, droppedPackets: cut === undefined ? 0 : await agent.ask("droppedPackets", network, cut.chain) };
}

interface PodCut {
  readonly node: NodeName;
  readonly service: PlatformService;
  /** The cut in the node's latest pod. */
  inForce?: { readonly podUid: string; readonly cut: Promise<Cut> };
}

export class Cuts {
  readonly #ofPods = new Map<string, PodCut>();
  readonly #ofMachines = new Map<string, Promise<Cut>>();

  constructor(
    private readonly agents: Agents,
    private readonly podOf: (node: NodeName) => V1Pod | null,
    /** Called before the machine of this agent is cut off, and after it is back. */
    private readonly onMachineCut: (agent: Agent, isCut: boolean) => Promise<void>,
  ) {}

  get hasCutMachine(): boolean {
    return this.#ofMachines.size > 0;
  }

  async setCutOff(node: NodeName, service: PlatformService, isCut: boolean): Promise<void> {
    const key = `${node} ${service}`;
    const known = this.#ofPods.get(key);
    if (isCut) {
      this.#ofPods.set(key, known ?? { node, service });
      return this.update();
    }

    this.#ofPods.delete(key);
    await undo(known?.inForce?.cut);
  }

  /** Applies the cuts of nodes to their new pods. */
  async update(): Promise<void> {
    for (const podCut of this.#ofPods.values()) {
      const { node, service, inForce } = podCut;
      const pod = this.podOf(node);
      if (pod?.status?.podIP === undefined || isTerminating(pod) || inForce?.podUid === uidOf(pod)) continue;

      const podUid = uidOf(pod);
      const cut = this.agents
        .on(machineOf(pod))
        .then((agent) => beginCut(agent, { podUid }, rulesAgainst(service, agent.facts)));
      podCut.inForce = { podUid, cut };
      await Promise.all([cut, undo(inForce?.cut)]);
    }
  }

  async probePod(node: NodeName, service: PlatformService): Promise<Reachability> {
    const pod = this.podOf(node);
    if (pod?.status?.podIP === undefined) throw new ClusterError(`${node} has no pod with an address`);

    const cut = await this.#ofPods.get(`${node} ${service}`)?.inForce?.cut;
    return probe(await this.agents.on(machineOf(pod)), { podUid: uidOf(pod) }, service, cut);
  }

  whyMachineIsSpared(machine: string, description: V1Node | undefined): string | null {
    const agent = this.agents.connected.find((connected) => connected.machine === machine);
    if (agent === undefined || description === undefined) return `Minos does not know the machine ${machine} yet`;
    return whySpared(description, agent.facts);
  }

  async cutMachine(machine: string, description: V1Node): Promise<void> {
    const cut = this.#ofMachines.get(machine) ?? this.#beginCutOf(machine, description);
    this.#ofMachines.set(machine, cut);
    await cut;
  }

  async #beginCutOf(machine: string, description: V1Node): Promise<Cut> {
    const agent = await this.agents.on(machine);
    const address = description.status?.addresses?.find(({ type }) => type === "InternalIP")?.address ?? "";
    const uplink = await agent.ask("interfaceWith", address);
    if (uplink === null) throw new ClusterError(`no network interface of ${machine} has its address ${address}`);

    await this.onMachineCut(agent, true);
    return beginCut(agent, "machine", rulesOfMachine(uplink, kubeletPortOf(description)));
  }

  async healMachine(machine: string): Promise<void> {
    const cut = this.#ofMachines.get(machine);
    this.#ofMachines.delete(machine);
    await undo(cut);
    if (cut !== undefined) await this.onMachineCut(await this.agents.on(machine), false);
  }

  async probeMachine(machine: string): Promise<Reachability> {
    const agent = await this.agents.on(machine);
    const cut = await this.#ofMachines.get(machine);
    // Some network plugins lead the packets of pods around the machine's rules, so the agent's own pod tries too.
    const [ofMachine, ofPod] = await Promise.all([
      probe(agent, "machine", "api-server", cut),
      probe(agent, "agent", "api-server"),
    ]);
    return { ...ofMachine, isReached: ofMachine.isReached || ofPod.isReached };
  }

  async healEverything(): Promise<void> {
    for (const machine of this.#ofMachines.keys()) await this.healMachine(machine);
    for (const { node, service } of this.#ofPods.values()) await this.setCutOff(node, service, false);
  }
}

/** A cut that has failed to begin was undone by its agent. */
async function undo(cut: Promise<Cut> | undefined): Promise<void> {
  const begun = await cut?.catch(() => undefined);
  await begun?.undo();
}
