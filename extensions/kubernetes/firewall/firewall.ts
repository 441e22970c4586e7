// Keeps the pods of a run from reaching anything but their namespace, DNS, the API server, their operator and the hosts
// that the user has allowed.
//
// Many clusters ignore NetworkPolicies, so each pod gets rules of iptables in its own network. That network exists only
// once the kubelet starts the pod, and the rules must be there before the first of the user's containers. So an admission
// webhook gives each pod a *firewall gate*: a first init container that does nothing but wait for the agent.
//
//   API server    asks the webhook, and stores the pod with its gate
//   kubelet       makes the pod's network, and starts the gate
//   agent         writes the rules, and sees them refuse a connection
//   all agents    let the other pods reach the new address
//   agent         opens the gate, and the kubelet goes on with the user's containers
//
// Each step fails closed. Without the webhook no pod is made, without its agent no pod gets past its gate, and the rules
// stay when Minos dies. An operator sees only what it would see of any injected init container: its templates are unchanged.
import { setTimeout as elapse } from "node:timers/promises";
import type { V1EndpointSlice, V1Pod, V1Service } from "@kubernetes/client-node";
import { ClusterError } from "../../../cluster/index.js";
import { allOrFirstError, messageOf, unlessAborted, UsageError } from "../../../common/index.js";
import type { RefusedConnection } from "../../../docker/compose/index.js";
import type { Agent, Agents } from "../agent/agents.js";
import { gateName, type FirewallState } from "../agent/program/protocol.js";
import { ApiError } from "../api.js";
import type { Installation } from "../manifests/types.js";
import type { RunNamespace } from "../namespace.js";
import { hasEnded, isTerminating, machineOf, nameOf, runningIdOf, statusesOf, uidOf } from "../pods/pod-facts.js";
import { waitFor } from "../wait-for.js";
import { AllowedOutside } from "./allowed-outside.js";
import { addressesOfPod, OwnAddresses } from "./own-addresses.js";
import { Refusals } from "./refusals.js";
import { hasGate, Webhook } from "./webhook.js";

const collectEveryMs = 1_000;
const lookUpEveryMs = 5_000;
/** If a gate cannot be opened, its pod may have been deleted meanwhile. Kubernetes says so within this time. */
const deletionShowsWithinMs = 10_000;

const consentHint = "if the pods may reach all that the cluster reaches, add --allow open-network";
const cannotEnsure = (reason: string): string => `Minos cannot keep the pods inside their namespace: ${reason}`;

const runningGateOf = (pod: V1Pod): string | undefined =>
  runningIdOf(statusesOf(pod).find(({ name }) => name === gateName));

function whyUnconfinable(pod: V1Pod): string | null {
  if (pod.spec?.hostNetwork === true) return "has the network of its machine";
  // An agent knows the processes of pods by their own PID namespaces, so it would not find this gate.
  if (pod.spec?.hostPID === true) return "shares the processes of its machine";
  return hasGate(pod) ? null : `does not begin with ${gateName}`;
}

export interface FirewallOptions {
  readonly namespace: RunNamespace;
  readonly installation: Installation;
  readonly agents: Agents;
  readonly services: () => readonly V1Service[];
  readonly slices: () => readonly V1EndpointSlice[];
  /** The name of the pod's node, if it is one. */
  readonly memberOf: (pod: V1Pod) => string | undefined;
  readonly onRefusal: (refused: RefusedConnection) => void;
  readonly onFailure: (error: Error) => void;
}

interface KnownPod {
  pod: V1Pod;
  /** Kubernetes has no running pod of this uid any more. After a deletion by force, its containers may still run. */
  isOver: boolean;
  /** The container of its gate that Minos has last seen running. */
  gateId?: string;
}

export class Firewall {
  readonly #webhook: Webhook;
  readonly #outside: AllowedOutside;
  readonly #own: OwnAddresses;
  readonly #refusals: Refusals;
  readonly #pods = new Map<string, KnownPod>();
  /** What each agent was last told that its pods may reach, as JSON. */
  readonly #sentReach = new Map<Agent, string>();
  readonly #agentsCutOff = new Set<Agent>();
  readonly #closing = new AbortController();
  #changes = Promise.resolve();
  #collection = Promise.resolve();

  constructor(private readonly options: FirewallOptions) {
    const { namespace, installation, services, slices, onRefusal } = options;
    this.#webhook = new Webhook(namespace, installation.agentImage);
    this.#outside = new AllowedOutside(namespace.api, installation);
    this.#own = new OwnAddresses({ namespace: namespace.name, services, slices, allowedOutside: this.#outside.list });
    this.#refusals = new Refusals(installation.outsideHosts, onRefusal);
  }

  get refusals(): readonly RefusedConnection[] {
    return this.#refusals.all;
  }

  /** Call this before the first object of the manifests is made. Resolves when no pod can start without a firewall. */
  async start(signal: AbortSignal): Promise<void> {
    const explain = (error: unknown): never => {
      signal.throwIfAborted();
      const message = cannotEnsure(messageOf(error));
      if (!(error instanceof ApiError) || error.status !== 403) throw new ClusterError(message, consentHint);
      throw new UsageError(message, `${error.hint}; or, ${consentHint}`);
    };

    await this.#webhook.register().catch(explain);
    const agent = await unlessAborted(signal, this.options.agents.startFirst());
    await this.#webhook.addServer(agent).catch(explain);
    await Promise.all([this.#webhook.assertWorks(signal).catch(explain), this.#outside.refresh(agent)]);

    void this.#repeat(collectEveryMs, () => this.collectRefusals());
    void this.#repeat(lookUpEveryMs, () => this.#lookUpOutside());
  }

  /** Call this at each change of a pod. Throws UsageError for a pod that no firewall can confine. */
  seePod(pod: V1Pod, isGone: boolean): void {
    const flaw = whyUnconfinable(pod);
    if (flaw !== null) throw new UsageError(cannotEnsure(`the pod ${nameOf(pod)} ${flaw}`), consentHint);

    const isOver = isGone || hasEnded(pod);
    const known = this.#pods.get(uidOf(pod)) ?? { pod, isOver };
    this.#pods.set(uidOf(pod), Object.assign(known, { pod, isOver }));
    if (isOver) return;

    this.#own.addPod(pod);
    this.update();
    // An agent takes a while to start, so it does that while the kubelet prepares the pod.
    if (machineOf(pod) !== "") void this.options.agents.on(machineOf(pod));

    const gateId = runningGateOf(pod);
    if (gateId === undefined || gateId === known.gateId || addressesOfPod(pod).length === 0) return;
    known.gateId = gateId;
    this.#openGate(known, gateId).catch(this.#fail);
  }

  /** Call this at each change of a Service or its endpoints. */
  update(): void {
    this.#inTurn(() => this.#sendReach()).catch(this.#fail);
  }

  /** Call this before a machine is cut off, and after it is back. */
  async setCutOff(agent: Agent, isCut: boolean): Promise<void> {
    if (isCut) this.#agentsCutOff.add(agent);
    else this.#agentsCutOff.delete(agent);
    await this.#webhook.setReachable(agent, !isCut);
  }

  /** Reports all that has been refused until now. The kernel keeps its records, so the next call makes up for a failed one. */
  collectRefusals(): Promise<void> {
    this.#collection = this.#collection.then(() => this.#collect()).catch(() => undefined);
    return this.#collection;
  }

  close(): void {
    this.#closing.abort();
  }

  readonly #fail = (error: unknown): void => {
    if (this.#closing.signal.aborted) return;
    this.options.onFailure(new ClusterError(cannotEnsure(messageOf(error)), consentHint));
  };

  async #repeat(everyMs: number, work: () => Promise<void>): Promise<void> {
    const { signal } = this.#closing;
    while (await elapse(everyMs, true, { signal, ref: false }).catch(() => false)) await work();
  }

  /** Changes of the firewalls must not overlap, or an older list of addresses could replace a newer one. */
  #inTurn(change: () => Promise<void>): Promise<void> {
    const done = this.#changes.then(change);
    this.#changes = done.catch(() => undefined);
    return done;
  }

  /** An agent that can reach DNS, if there is one. */
  get #resolver(): Agent | undefined {
    const { connected } = this.options.agents;
    return connected.find((agent) => !this.#agentsCutOff.has(agent));
  }

  async #lookUpOutside(): Promise<void> {
    if (this.#resolver !== undefined) await this.#outside.refresh(this.#resolver);
    this.update();
  }

  async #sendReach(): Promise<void> {
    const { reach } = this.#own;
    const text = JSON.stringify(reach);
    const outdated = this.options.agents.connected.filter((agent) => this.#sentReach.get(agent) !== text);

    await allOrFirstError(outdated.map((agent) => agent.ask("setReach", reach)));
    for (const agent of outdated) this.#sentReach.set(agent, text);
  }

  async #openGate(known: KnownPod, gateId: string): Promise<void> {
    const agent = await this.options.agents.on(machineOf(known.pod));
    await this.#webhook.addServer(agent);

    try {
      await agent.ask("addFirewall", uidOf(known.pod), gateId);
      await this.#inTurn(() => {
        this.#sentReach.delete(agent);
        return this.#sendReach();
      });
      await agent.ask("openGate", gateId);
    } catch (error) {
      const hasGateEnded = () => known.isOver || isTerminating(known.pod) || runningGateOf(known.pod) !== gateId;
      if ((await waitFor(hasGateEnded, deletionShowsWithinMs)) === null)
        throw new ClusterError(`${nameOf(known.pod)} gets no firewall: ${messageOf(error)}`);
    }
  }

  async #collect(): Promise<void> {
    // These pods are found first, so that their last refusals are read before their records go.
    const finished = await this.#findFinishedPods();

    for (const agent of this.options.agents.connected)
      for (const state of await agent.ask("readFirewalls")) await this.#report(state, this.#resolver ?? agent);

    for (const { uid, agent } of finished) {
      this.#own.removePod(uid);
      await this.#inTurn(async () => agent?.ask("forgetFirewall", uid));
      this.#pods.delete(uid);
    }
    if (finished.length > 0) this.update();
  }

  async #report({ podUid, isInPlace, refusals }: FirewallState, resolver: Agent): Promise<void> {
    const { pod = {} } = this.#pods.get(podUid) ?? {};
    if (!isInPlace) this.#fail(`the pod ${nameOf(pod)} has removed its firewall`);

    const from = this.options.memberOf(pod) ?? nameOf(pod);
    for (const refusal of refusals)
      for (const target of this.#own.targetsOf(refusal))
        await this.#refusals.add(from, target, refusal.protocol, resolver);
  }

  async #findFinishedPods(): Promise<readonly { readonly uid: string; readonly agent: Agent | undefined }[]> {
    const finished = [];
    for (const [uid, { pod, isOver }] of this.#pods) {
      const agent = this.options.agents.connected.find(({ machine }) => machine === machineOf(pod));
      if (isOver && (await agent?.ask("hasProcesses", uid)) !== true) finished.push({ uid, agent });
    }
    return finished;
  }
}
