// Builds the system and the backend of a test from manifests and a client.
//
// docker/compose/roles/system.ts does what is the same for a compose file. This file adds the times of Kubernetes, where a
// scheduler, probes, caches of DNS and perhaps an operator stand between a fault and the recovery from it.
import { describeClient, type DescribedClient } from "../../cluster/clients/command/index.js";
import { hideCommand, withholdProjectSecrets, type Backend, type System } from "../../cluster/index.js";
import {
  adaptToLayout,
  assertAdminActionsFit,
  clientCommandOf,
  defaultTimeLimitMs,
  systemWithClient,
  unwrittenClient,
  type ClientChoice,
  type RoleChoice,
} from "../../docker/compose/index.js";
import { either, UsageError } from "../../common/index.js";
import type { DescriptionWithFaults, SystemWithFaults } from "../../nemesis/index.js";
import { Api } from "./api.js";
import { abandonedRuns } from "./clean.js";
import { KubernetesCluster } from "./cluster.js";
import { describeObjects, readManifests, type Manifests } from "./manifests/read.js";
import { namedContext } from "./named-context.js";

export interface KubernetesOptions extends RoleChoice, ClientChoice<DescriptionWithFaults> {
  /** The paths of the manifests, or of folders that hold them. */
  readonly manifests: string | readonly string[];
  /** The context of the kubeconfig. Default: the variable `MINOS_CONTEXT`, and never the current context. */
  readonly context?: string | undefined;
}

/** The two parts of a test that come from manifests: the system, and the backend on which it runs. */
export interface KubernetesTest {
  readonly system: SystemWithFaults;
  readonly on: Backend;
}

/** A boot may have to pull images and to provision volumes. */
const minBootTimeoutMs = 300_000;
/** All requests pass through the API server, which should not get the load that a system on loopback can take. */
const maxDefaultRatePerS = 100;

/** The times that Minos assumes until `x-minos` or a run says better. An operator acts in rounds, and so is slower. */
const assumedTimes = {
  plain: { minElectionTimeoutMs: 0, recoveryBoundMs: 60_000, overheadMs: 30_000 },
  withOperator: { minElectionTimeoutMs: 10_000, recoveryBoundMs: 180_000, overheadMs: 110_000 },
};

const timesOf = ({ owners }: Manifests) =>
  owners.some(({ isCustom }) => isCustom) ? assumedTimes.withOperator : assumedTimes.plain;

/** Implements `kubernetes` of index.ts. `name` names the backend, and the system if the user describes none. */
export async function buildKubernetesTest(name: string, options: KubernetesOptions): Promise<KubernetesTest> {
  const { settings = {} } = options;
  const file = String(options.manifests);
  const command = clientCommandOf(options, "--kubernetes", file);
  const manifests = readManifests([options.manifests].flat(), options);
  // A dry run creates a cluster only to ask what it supports.
  const api = options.isDryRun === true ? null : await Api.connect(options.context ?? namedContext());
  const context = api?.context ?? "";

  const client = command === undefined ? null : await askClient(command, settings);
  const base = await systemWithClient(name, options, client, settingsOfSystem(options, client));
  const system = adaptToLayout(onKubernetes(base, manifests), { ...manifests, file }, settings);
  assertAdminActionsFit(client?.admin_actions, system, manifests);

  return {
    system,
    on: {
      name,
      notes: manifests.notes,
      otherServices: manifests.others,
      overheadMs: timesOf(manifests).overheadMs,
      nodeNames: () => manifests.nodes,
      describeObjects: () => describeObjects(manifests),
      create: async (cluster) => new KubernetesCluster({ ...cluster, installation: manifests, context }),
      abandonedRuns: async () => (api === null ? [] : abandonedRuns(api)),
    },
  };
}

async function askClient(command: string, environment: DescribedClient["environment"]): Promise<DescribedClient> {
  if (command === "") return unwrittenClient(environment);

  withholdProjectSecrets([command], []);
  hideCommand(command);
  return describeClient(command, { environment });
}

/** The names of the settings that the client does not declare. Throws UsageError if no system could take them. */
function settingsOfSystem(
  { settings = {}, system }: KubernetesOptions,
  client: DescribedClient | null,
): readonly string[] {
  const declared = client?.settings ?? [];
  const unclaimed = Object.keys(settings).filter((key) => !declared.includes(key));
  const [first] = unclaimed;
  if (first === undefined || typeof system === "function") return unclaimed;

  const clientSettings = declared.length === 0 ? "no settings" : `only ${either(declared)}`;
  throw new UsageError(
    `--set ${first}: manifests have no variables, and the client declares ${clientSettings}`,
    `change the manifests, or add "${first}" to the client's \`settings\` (docs/clients.md)`,
  );
}

/** Replaces the times and defaults that a system has for nodes on one machine. `x-minos` may then override them. */
function onKubernetes(system: System, manifests: Manifests): System {
  const times = timesOf(manifests);
  const electionTimeoutMs =
    manifests.promises.electionTimeoutMs ?? Math.max(system.timing.electionTimeoutMs, times.minElectionTimeoutMs);
  // The system's own bound leaves no time for Kubernetes, so a run that exceeds it has not shown a broken promise.
  const { recovery_bound_ms: ownBoundMs = 0, rate_per_s: ownRatePerS = "max", ...defaults } = system.defaults ?? {};

  return {
    ...system,
    ...(manifests.leader !== null && { electsLeaders: true }),
    // The control plane cannot follow a faster clock.
    maxSpeed: 1,
    timing: {
      ...system.timing,
      electionTimeoutMs,
      bootTimeoutMs: Math.max(system.timing.bootTimeoutMs, minBootTimeoutMs),
    },
    defaults: {
      ...defaults,
      time_limit_ms: Math.max(defaults.time_limit_ms ?? 0, defaultTimeLimitMs(electionTimeoutMs)),
      rate_per_s: ownRatePerS === "max" ? maxDefaultRatePerS : Math.min(ownRatePerS, maxDefaultRatePerS),
      assumed_recovery_bound_ms: Math.max(ownBoundMs, times.recoveryBoundMs),
    },
    upgradeTo: () =>
      Promise.reject(new UsageError("Minos cannot upgrade the nodes of manifests", "leave --upgrade-to out")),
  };
}
