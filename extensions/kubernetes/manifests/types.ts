// What Minos knows of a user's manifests before it has spoken to a cluster.
import type { NodeName } from "../../../cluster/index.js";
import type { AllowedHost } from "../../../docker/compose/index.js";
import type { OperatorCall } from "../operator-calls.js";

export type Labels = Readonly<Record<string, string>>;

/** One object of a manifest. */
export interface ManifestObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Labels;
    readonly annotations?: Labels;
  };
  readonly [field: string]: unknown;
}

/** An object of the manifests for which lasting pods are made: a StatefulSet, a Deployment, a Pod or a custom resource. */
export interface PodOwner {
  readonly kind: string;
  /** The name of the object, after which its pods are named. Owners of different kinds may share it. */
  readonly name: string;
  /** Whether an operator makes the pods, as opposed to a controller of Kubernetes itself. */
  readonly isCustom: boolean;
  /** One name for each of its pods, such as `etcd-0`. A pod of the same name gets it, and any other gets a free one. */
  readonly members: readonly NodeName[];
  /** The labels of its pods. If they are unknown (null), its pods are those whose names contain its own. */
  readonly selector: Labels | null;
  /** Why its pods must not be deleted, such as that nothing would replace them. Null if they may. */
  readonly whyIrreplaceable: string | null;
}

/** What a run may do outside its namespace, if the user says so. */
export const consents = ["cluster-objects", "host-access", "operator", "machines", "open-network"] as const;
/** The two further forms let a run have a kind or an annotation whose effects Minos does not know. */
export type Consent = (typeof consents)[number] | `kind:${string}` | `annotation:${string}`;

export type { AllowedHost };

/** The Deployment or StatefulSet of an operator. */
export interface OperatorName {
  /** Null if the operator is among the manifests, and so runs in the namespace of the run. */
  readonly namespace: string | null;
  readonly name: string;
}

/** All that a cluster needs in order to run the manifests. */
export interface Installation {
  /** Returns the objects to create, in order. They and their references are moved into this namespace. */
  objectsIn(namespace: string): readonly ManifestObject[];
  readonly owners: readonly PodOwner[];
  /** The members of `owners` that get faults. */
  readonly nodes: readonly NodeName[];
  /** What gets the requests of clients. A name that is no member of an owner is that of a Service. */
  readonly servers: readonly NodeName[];
  /** The nodes that end by design when something fails. */
  readonly mayExit: readonly NodeName[];
  /** The labels of the leader's pod, or null if no label says who leads. */
  readonly leader: Labels | null;
  readonly operator: OperatorName | null;
  readonly allowed: readonly Consent[];
  readonly allowedHosts: readonly AllowedHost[];
  /** The names and addresses outside the run that the manifests mention. */
  readonly outsideHosts: readonly string[];
  /** What the resources name to an operator outside the run. */
  readonly operatorCalls: readonly OperatorCall[];
  /** The image of the agents (extensions/kubernetes/agent/). */
  readonly agentImage: string;
  /** The variables of a client command whose values are in Secrets of the run, which an operator may have made. */
  readonly clientSecrets: Readonly<Record<string, { readonly secret: string; readonly key: string }>>;
}
