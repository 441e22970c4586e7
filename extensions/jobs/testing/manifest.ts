// Reads what `minos jobs kubernetes` prints.
import { parseAllDocuments } from "yaml";

interface Pod {
  readonly containers: readonly [{ readonly args: readonly string[]; readonly imagePullPolicy?: string }];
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
  const [container] = job.template.spec.containers;
  return { job, container, campaign: resources.find(({ kind }) => kind === "ConfigMap")?.data };
}

/** What Kubernetes makes of an argument of a command: `$(NAME)` becomes a known variable, `$$` one `$`. */
export const expandedByKubernetes = (arg: string, variables: Readonly<Record<string, string>>): string =>
  arg.replaceAll(/\$\$|\$\(([^)]*)\)/g, (all, name?: string) => (name === undefined ? "$" : (variables[name] ?? all)));
