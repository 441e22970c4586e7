// The fault `upgrade-node` replaces a node with another version, as one step of a rolling upgrade does.
//
//   stop the target with its own stop signal -> the fault lasts -> start the new version on the same disk
//
// The fault finds versions that misread the files of an older one, or that misunderstand each other while both run. The
// start is confirmed when the old process has exited. The end is confirmed when the new one is ready and names its
// version.
import { allOrFirstError, messageOf } from "../../common/index.js";
import { partOf, type NodeName, type Versions } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import { planOnNodes } from "./planning.js";
import { notYet, confirmGathered, type Observation, type Confirmation } from "./confirmation.js";
import { defineKind, subjects } from "./definition.js";
import { name } from "./fields.js";
import { confirmRecovered, confirmStopped } from "./processes.js";

export const upgradeNode = defineKind("upgrade-node", {
  fields: { to: name },
  description:
    "Stops the target in an orderly way, and starts another version of the system on the same disk. The field `to` names one of the versions in `--upgrade-to`. See [rolling upgrades](systems.md#test-a-rolling-upgrade).",
  confirmedOn: "the old process has exited",
  confirmedOff:
    "a new process is ready and reports that version. After the last node, the system must also have completed the upgrade",
  title: ({ to }) => `upgrade to ${to}`,
  begins: ({ to }, targets) => `Stopped for the upgrade to ${to}: ${targets.join(", ")}`,
  ends: ({ to }, targets) => `Started in ${to}: ${targets.join(", ")}`,
  countsAs: () => ["upgrade-node", "terminate"],
  needs: ["upgrade"],
  needsOfSystem: "`upgradeTo` and `runningVersion`",
  problems: ({ to }, { upgradeTo = [] }) =>
    upgradeTo.includes(to) ? [] : [`${to} is not among the steps of --upgrade-to (${upgradeTo.join(", ") || "none"})`],
  subject: subjects.maintenance,
  plan: planOnNodes((nodes, { to }) => replaceVersion(nodes, to)),
});

export const hasUpgrade = (faults: readonly { readonly kind: string }[]): boolean =>
  faults.some(({ kind }) => kind === upgradeNode.kind);

/** The confirmation of an upgrade that was refused. It fails at once. */
const neverConfirmed = confirmGathered(() => ({ ...notYet(), isFinal: true }));

function replaceVersion(nodes: readonly NodeName[], to: string): Action {
  /** The cluster's control of versions. It stays null if the upgrade was refused, so that `end` replaces nothing. */
  let versions: Versions | null = null;

  return {
    async begin(cluster, control) {
      const clusterVersions = partOf(cluster, "versions");
      // An upgrade may pass through several versions. No system has to survive a node that gets one of them too early,
      // so such a fault is refused.
      for (const node of nodes) {
        const obstacle = clusterVersions.whyNotNext(node, to) ?? null;
        if (obstacle !== null) throw new Error(obstacle);
      }

      versions = clusterVersions;
      await allOrFirstError(nodes.map((node) => control.stop(node, "terminate")));
    },
    end: () => allOrFirstError(nodes.map(async (node) => versions?.replace(node, to))),
    beginsSlowly: true,
    hasSteps: true,
    startsNodes: true,
    confirmOn: ({ last }) => (versions === null ? neverConfirmed : confirmStopped(nodes, last)),
    confirmOff({ last }) {
      const clusterVersions = versions;
      if (clusterVersions === null) return neverConfirmed;
      return confirmThenProbe(confirmRecovered(nodes, last), () => observeVersions(clusterVersions, nodes, to));
    },
  };
}

/** Confirms when `first` does, and then `probe` too. The probe runs only after a sample that has confirmed `first`. */
function confirmThenProbe(first: Confirmation, probe: () => Promise<Observation>): Confirmation {
  let observation = notYet();
  return {
    probes: () => (observation.confirmed ? { ...first.probes(), custom: probe } : first.probes()),
    evaluate(sample) {
      observation = first.evaluate(sample);
      if (!observation.confirmed) return observation;
      return sample.custom ?? notYet(observation.evidence);
    },
  };
}

/**
 * Confirms that the nodes run the version `to`. If they were the last nodes to get it, the system must also have
 * completed its upgrade to that version.
 */
async function observeVersions(versions: Versions, nodes: readonly NodeName[], to: string): Promise<Observation> {
  try {
    const running = await allOrFirstError(nodes.map(async (node) => [node, await versions.observe(node)] as const));
    const extra = { versions: Object.fromEntries(running) };
    const evidence = { extra };
    if (running.some(([, version]) => version !== to)) return { confirmed: false, evidence, isFinal: true };
    return (await versions.complete())
      ? { confirmed: true, evidence }
      : notYet({ extra: { ...extra, step: "not complete" } });
  } catch (error) {
    return notYet({ missing: messageOf(error) });
  }
}
