// Removes what killed runs have left in a cluster, for `minos clean`.
//
// Many machines may share a cluster, so a run goes only if there is evidence of its end. For a run of this machine, that
// is the death of its process. For any other, it is that all its agents have exited, which they do once Minos is silent.
import type { KubernetesObject, V1Pod } from "@kubernetes/client-node";
import { currentOwner, fateOf, mayLive, parseOwner, type CleanReport } from "../../cluster/index.js";
import { messageOf, UsageError } from "../../common/index.js";
import { Api, MissingClientError } from "./api.js";
import { agentLabel, annotation, removeRun, runLabel } from "./namespace.js";
import { forgetOpenRun, openRuns } from "./open-runs.js";

type Lister = Pick<Api, "list" | "context">;

interface FoundRun {
  readonly run: string;
  readonly namespace: string;
  /** Why the run must stay, or null if it has ended. */
  readonly whyKept: string | null;
}

export interface CleanOptions {
  /** Default: the contexts of this machine's runs that have died before their teardown. */
  readonly context?: string | undefined;
  /** The ids of runs of other machines that the user declares to be over. */
  readonly ended?: readonly string[] | undefined;
}

const nothing: CleanReport = { removed: [], kept: [], failed: [] };

const deadRuns = () => openRuns().filter(({ owner }) => !mayLive(owner));

/** Removes the runs that have ended, and waits until they are gone. Rejects with UsageError for an unknown `context`. */
export async function clean({ context: named, ended = [] }: CleanOptions): Promise<readonly CleanReport[]> {
  const contexts = named === undefined ? new Set(deadRuns().map(({ context }) => context)) : [named];

  const reports: CleanReport[] = [];
  for (const context of contexts) {
    try {
      reports.push(...(await cleanContext(await Api.connect(context), ended)));
    } catch (error) {
      if (error instanceof MissingClientError) return [{ ...nothing, failed: [`${error.message}; ${error.hint}`] }];
      if (!(error instanceof UsageError)) reports.push({ ...nothing, failed: [messageOf(error)] });
      else if (named === undefined) reports.push(giveUpContext(context));
      else throw error;
    }
  }
  return reports;
}

/** A context usually leaves the kubeconfig when its cluster is deleted, so Minos mentions its runs only once. */
function giveUpContext(context: string): CleanReport {
  forgetDeadRuns(context, []);
  const advice = `if its cluster still exists, set KUBECONFIG and run: minos clean --context ${context}`;
  return { ...nothing, kept: [`the runs in the context ${context}, which the kubeconfig lacks; ${advice}`] };
}

function forgetDeadRuns(context: string, existing: readonly FoundRun[]): void {
  for (const dead of deadRuns())
    if (dead.context === context && !existing.some(({ namespace }) => namespace === dead.namespace))
      forgetOpenRun(dead.namespace);
}

async function cleanContext(api: Api, ended: readonly string[]): Promise<readonly CleanReport[]> {
  const found = await findRuns(api, ended);
  forgetDeadRuns(api.context, found);

  const cleanRun = async ({ run, namespace, whyKept }: FoundRun): Promise<CleanReport> => {
    if (whyKept !== null) return { ...nothing, kept: [`run ${run}: ${whyKept}`] };

    const left = await removeRun(api, namespace).catch((error: unknown) => [messageOf(error)]);
    if (left.length > 0) return { ...nothing, failed: left.map((object) => `run ${run}: ${object}`) };
    return { ...nothing, removed: [`run ${run}: the namespace ${namespace} in the context ${api.context}`] };
  };
  return Promise.all(found.map(cleanRun));
}

/** The ids of the runs that `minos clean` would remove in this context. */
export async function abandonedRuns(api: Lister): Promise<readonly string[]> {
  const found = await findRuns(api);
  return found.filter(({ whyKept }) => whyKept === null).map(({ run }) => run);
}

/** Lists the namespaces that Minos has made, and judges whether their runs have ended. */
export async function findRuns(api: Lister, ended: readonly string[] = []): Promise<readonly FoundRun[]> {
  const labelled = await api.list<KubernetesObject>(`/api/v1/namespaces?labelSelector=${runLabel}`);

  const found: FoundRun[] = [];
  for (const { metadata = {} } of labelled) {
    const { name: namespace = "", labels = {}, annotations = {} } = metadata;
    const run = annotations[annotation.runId];
    const owner = parseOwner(annotations[annotation.owner] ?? "");
    // A copy that somebody has made of a run's namespace has the label too, but another name.
    if (labels[runLabel] !== namespace || run === undefined || owner === null) continue;

    // `fateOf` would take another machine with the same host name for an earlier boot of this one.
    const isOfThisMachine =
      owner.bootId === currentOwner().bootId || openRuns().some((open) => open.namespace === namespace);
    const fate = isOfThisMachine ? fateOf(owner) : ({ is: "hidden", why: "another machine has started it" } as const);

    let whyKept = fate.is === "alive" ? fate.why : null;
    if (fate.is === "hidden" && !ended.includes(run) && !(await haveAgentsExited(api, namespace)))
      whyKept = `${fate.why}; if it has ended: minos clean --context ${api.context} --ended ${run}`;
    found.push({ run, namespace, whyKept });
  }
  return found;
}

/** A run without any agent may still be booting. */
async function haveAgentsExited(api: Lister, namespace: string): Promise<boolean> {
  const agents = await api.list<V1Pod>(`/api/v1/namespaces/${namespace}/pods?labelSelector=${agentLabel}`);
  return agents.length > 0 && agents.every(({ status }) => status?.phase === "Succeeded");
}
