// The manifests of a small and correct system, whose pods tell a test what a fault does to them (scripts/web-server.mjs).
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { agentImage } from "./with-kubernetes.js";

const scriptPath = (name: string): string => join(import.meta.dirname, "scripts", name);

export const webClient = `node ${scriptPath("web-client.mjs")}`;
export const password = "plum-7Kq2-harbour";
export const clientSecrets = { WEB_LOGIN: "login/word" };

export const objectOf = (apiVersion: string, kind: string, name: string, fields: object = {}) => ({
  apiVersion,
  kind,
  metadata: { name },
  ...fields,
});

/** A Deployment, a StatefulSet or a DaemonSet whose pods have the label `app=NAME`. */
export function controllerOf(kind: string, name: string, pod: object, fields: object = {}) {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: pod };
  return objectOf("apps/v1", kind, name, { spec: { selector: { matchLabels: labels }, template, ...fields } });
}

/** The `spec` of a pod with one container, which by default only sleeps. The agent's image has Node.js and iptables. */
export const podWith = (container: object, fields: object = {}) => ({
  terminationGracePeriodSeconds: 2,
  containers: [{ name: "main", image: agentImage, command: ["sleep", "1000d"], ...container }],
  ...fields,
});

const scripts = ["web-server.mjs", "web-operator.mjs"].map((name) => [name, readFileSync(scriptPath(name), "utf8")]);
const programs = objectOf("v1", "ConfigMap", "programs", { data: Object.fromEntries(scripts) });
const programsVolume = { name: "programs", configMap: { name: "programs" } };
const programsMount = { name: "programs", mountPath: "/app" };
const secret = objectOf("v1", "Secret", "login", { stringData: { word: password } });
const claim = objectOf("v1", "PersistentVolumeClaim", "data", {
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
});
const service = { selector: { app: "web" }, ports: [{ port: 8080 }] };

const serverWith = (peers: readonly string[]) => ({
  command: ["node", "/app/web-server.mjs", ...peers],
  env: [{ name: "PASSWORD", valueFrom: { secretKeyRef: { name: "login", key: "word" } } }],
  ports: [{ containerPort: 8080 }],
  readinessProbe: { httpGet: { path: "/ready", port: 8080 }, periodSeconds: 1, timeoutSeconds: 5 },
  volumeMounts: [programsMount, { name: "data", mountPath: "/data" }],
});

const sharedVolumes = [programsVolume, { name: "data", persistentVolumeClaim: { claimName: "data" } }];
const podOnSharedVolume = podWith(serverWith([]), { volumes: sharedVolumes });

/** Three pods on three machines, which call each other. Each has its own registers, so only one may get clients. */
export function webAsStatefulSet(): readonly object[] {
  const apart = { topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: service.selector } };
  const pod = podWith(serverWith(["web-0.web", "web-1.web", "web-2.web"]), {
    affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [apart] } },
    volumes: [programsVolume],
  });
  const fields = { replicas: 3, serviceName: "web", podManagementPolicy: "Parallel", volumeClaimTemplates: [claim] };

  return [
    programs,
    secret,
    objectOf("v1", "Service", "web", { spec: { ...service, clusterIP: "None", publishNotReadyAddresses: true } }),
    controllerOf("StatefulSet", "web", pod, fields),
  ];
}

/** Two pods with the same registers, behind the Service `front`. */
export const webAsDeployment = (): readonly object[] => [
  programs,
  secret,
  claim,
  objectOf("v1", "Service", "front", { spec: service }),
  controllerOf("Deployment", "web", podOnSharedVolume, { replicas: 2 }),
];

export function definitionOfWeb(group: string) {
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const versions = [{ name: "v1", served: true, storage: true, schema }];
  const spec = { group, scope: "Namespaced", names: { kind: "Web", plural: "webs" }, versions };
  return objectOf("apiextensions.k8s.io/v1", "CustomResourceDefinition", `webs.${group}`, { spec });
}

/**
 * One pod that the Deployment `manager` makes for a custom resource of this API group (scripts/web-operator.mjs).
 * `more` is added to the `spec` of that pod.
 */
export function webWithOperator(
  group: string,
  more: { readonly initContainers?: readonly object[]; readonly volumes?: readonly object[] } = {},
): readonly object[] {
  const pod = { ...podOnSharedVolume, ...more, volumes: [...sharedVolumes, ...(more.volumes ?? [])] };
  const rbac = "rbac.authorization.k8s.io";
  const rules = [{ apiGroups: ["", group], resources: ["pods", "secrets", "webs"], verbs: ["*"] }];
  const operator = podWith(
    { command: ["node", "/app/web-operator.mjs", group], volumeMounts: [programsMount] },
    { serviceAccountName: "manager", volumes: [programsVolume] },
  );

  return [
    programs,
    claim,
    definitionOfWeb(group),
    objectOf("v1", "ServiceAccount", "manager"),
    objectOf(`${rbac}/v1`, "ClusterRole", "manager", { rules }),
    objectOf(`${rbac}/v1`, "ClusterRoleBinding", "manager", {
      roleRef: { apiGroup: rbac, kind: "ClusterRole", name: "manager" },
      subjects: [{ kind: "ServiceAccount", name: "manager", namespace: "default" }],
    }),
    controllerOf("Deployment", "manager", operator),
    objectOf(`${group}/v1`, "Web", "web", { spec: { replicas: 1, pod } }),
  ];
}
