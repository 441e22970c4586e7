// Reads what `minos jobs kubernetes` prints.
import { parseAllDocuments } from "yaml";

export interface Container {
  readonly image: string;
  readonly command: readonly string[];
  readonly args: readonly string[];
  readonly env: readonly { readonly name: string; readonly valueFrom: { fieldRef: { fieldPath: string } } }[];
  readonly resources: { readonly limits: { readonly cpu: string; readonly memory: string } };
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string; readonly readOnly?: true }[];
}

interface Pod {
  readonly securityContext: { readonly runAsUser: number; readonly runAsGroup: number };
  readonly containers: readonly [Container];
  readonly volumes: readonly { readonly name: string; readonly configMap?: object }[];
}

interface Resource {
  readonly kind: string;
  readonly data?: Readonly<Record<string, string>>;
  readonly spec: { readonly completions: number; readonly template: { readonly spec: Pod } };
}

export function manifestOf(text: string) {
  // Kubernetes reads YAML 1.1.
  const resources = parseAllDocuments(text, { version: "1.1" }).map((document) => document.toJS() as Resource);
  const job = resources.find(({ kind }) => kind === "Job")?.spec;
  if (job === undefined) throw new Error(`no Job in:\n${text}`);
  const pod = job.template.spec;
  return { job, pod, container: pod.containers[0], campaign: resources.find(({ kind }) => kind === "ConfigMap")?.data };
}

/** What Kubernetes makes of an argument of a command: `$(NAME)` becomes a known variable, `$$` one `$`. */
export const expandedByKubernetes = (arg: string, variables: Readonly<Record<string, string>>): string =>
  arg.replaceAll(/\$\$|\$\(([^)]*)\)/g, (all, name?: string) => (name === undefined ? "$" : (variables[name] ?? all)));
