// Registers the admission webhook that gives each pod of a run its gate, and keeps that webhook within reach of the API
// server. The agents serve it (../agent/program/admission.ts). While none of them answers, no pod can be made.
import type { KubernetesObject, V1Pod } from "@kubernetes/client-node";
import { ClusterError } from "../../../cluster/index.js";
import type { Agent } from "../agent/agents.js";
import { admissionPort, gateName, type AdmissionSettings } from "../agent/program/protocol.js";
import { ApiError } from "../api.js";
import { agentLabel, runLabel, webhooksPath, type RunNamespace } from "../namespace.js";
import { admitCallsOfAgents } from "../network/policies.js";
import { waitFor } from "../wait-for.js";
import { selfSignedCertificate } from "./certificate.js";

/** Each pod gets variables that begin with this name. A program may read all that begin with `MINOS_` as its settings. */
const serviceName = "admission-by-minos";
/** The label of the agents that the Service leads to. */
const servingLabel = "minos/serves-admission";

const worksWithinMs = 60_000;
const retryMs = 200;

export const hasGate = (pod: V1Pod): boolean => pod.spec?.initContainers?.[0]?.name === gateName;

export class Webhook {
  readonly #settings: AdmissionSettings;
  readonly #servers = new Map<Agent, Promise<void>>();

  constructor(
    private readonly namespace: RunNamespace,
    image: string,
  ) {
    this.#settings = { ...selfSignedCertificate(`${serviceName}.${namespace.name}.svc`), image };
  }

  /** Rejects with ApiError if the cluster refuses one of the objects. */
  async register(): Promise<void> {
    const { api, name, path } = this.namespace;
    const labels = { [runLabel]: name };

    // Kubernetes removes the configuration with its owner, even if somebody deletes the namespace by hand.
    const { metadata } = await api.call<KubernetesObject>("GET", path);
    const ownerReferences = [{ apiVersion: "v1", kind: "Namespace", name, uid: metadata?.uid }];
    await api.call("POST", webhooksPath, { metadata: { name, labels, ownerReferences }, webhooks: [this.#describe()] });

    // After the cut of its machine, an agent serves again long before Kubernetes calls it ready.
    const spec = {
      selector: { [servingLabel]: "true" },
      ports: [{ port: admissionPort }],
      publishNotReadyAddresses: true,
    };
    await api.call("POST", `${path}/services`, { metadata: { name: serviceName, labels }, spec });
    await admitCallsOfAgents(this.namespace);
  }

  #describe(): object {
    const { name } = this.namespace;
    return {
      name: "firewall.minos.local",
      clientConfig: {
        service: { namespace: name, name: serviceName, port: admissionPort },
        caBundle: btoa(this.#settings.certificate),
      },
      rules: [{ operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["pods"] }],
      namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": name } },
      objectSelector: { matchExpressions: [{ key: agentLabel, operator: "DoesNotExist" }] },
      failurePolicy: "Fail",
      reinvocationPolicy: "IfNeeded",
      sideEffects: "None",
      admissionReviewVersions: ["v1"],
    };
  }

  /** Lets this agent serve the webhook too, unless it does already. */
  addServer(agent: Agent): Promise<void> {
    const added = this.#servers.get(agent) ?? this.#startServer(agent);
    this.#servers.set(agent, added);
    return added;
  }

  async #startServer(agent: Agent): Promise<void> {
    await agent.ask("serveAdmission", this.#settings);
    await this.setReachable(agent, true);
  }

  /** An agent leaves the Service while its machine is cut off, or else the cut would also hold up pods elsewhere. */
  async setReachable(agent: Agent, isReachable: boolean): Promise<void> {
    if (!this.#servers.has(agent)) return;

    const { api, path } = this.namespace;
    await api.call("PATCH", `${path}/pods/${agent.pod}`, {
      metadata: { labels: { [servingLabel]: `${isReachable}` } },
    });
  }

  /** Resolves when the API server has put the gate into a pod that it was only asked to consider. */
  async assertWorks(signal: AbortSignal): Promise<void> {
    const { api, path } = this.namespace;
    const pod = {
      metadata: { name: "minos-trial" },
      spec: { containers: [{ name: "main", image: this.#settings.image }] },
    };
    let reason = "the API server does not call the webhook of Minos";

    const works = async (): Promise<boolean> => {
      signal.throwIfAborted();
      try {
        return hasGate(await api.call<V1Pod>("POST", `${path}/pods?dryRun=All`, pod));
      } catch (error) {
        if (!(error instanceof ApiError) || (error.status ?? 0) < 500) throw error;
        reason = error.message;
        return false;
      }
    };
    if ((await waitFor(works, worksWithinMs, retryMs)) === null) throw new ClusterError(reason);
  }
}
