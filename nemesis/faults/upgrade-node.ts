// Replaces nodes with another version. The running node confirms its version.
import { allOrFirstError, messageOf } from "../../common/index.js";
import { partOf, type NodeName, type Versions } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import { planOnNodes } from "./planning.js";
import { notYet, confirmGathered, type Observation, type Confirmation } from "./confirmation.js";
import { defineKind } from "./definition.js";
import { name } from "./fields.js";
import { confirmRecovered, confirmStopped } from "./processes.js";

export const upgradeNode = defineKind("upgrade-node", {
  fields: { to: name },
  description:
    "Stops the target with the system's own stop signal. Afterwards it starts on the same disk in the version `to`, a step of [`--upgrade-to`](upgrades.md).",
  confirmedOn: "the old process has exited",
  confirmedOff: "a new process is ready and names that version; after the last node, the system has completed the step",
  title: ({ to }) => `upgrade to ${to}`,
  begins: ({ to }, targets) => `Stopped for the upgrade to ${to}: ${targets.join(", ")}`,
  ends: ({ to }, targets) => `Started in ${to}: ${targets.join(", ")}`,
  countsAs: () => ["upgrade-node", "terminate"],
  needs: ["upgrade"],
  needsOfSystem: "`upgradeTo` and `runningVersion`",
  problems: ({ to }, { upgradeTo = [] }) =>
    upgradeTo.includes(to) ? [] : [`${to} is not among the steps of --upgrade-to (${upgradeTo.join(", ") || "none"})`],
  plan: planOnNodes((nodes, { to }) => replace(nodes, to)),
});

export const hasUpgrade = (faults: readonly { readonly kind: string }[]): boolean =>
  faults.some(({ kind }) => kind === upgradeNode.kind);

const neverSeen = confirmGathered(() => ({ ...notYet(), isFinal: true }));

function replace(nodes: readonly NodeName[], to: string): Action {
  /** Null unless the nodes were told to stop. */
  let versions: Versions | null = null;
  return {
    async begin(cluster, control) {
      const part = partOf(cluster, "versions");
      // No system has to survive a mix of versions that skips a step.
      const [why] = nodes.flatMap((node) => part.whyNotNext(node, to) ?? []);
      if (why !== undefined) throw new Error(why);
      versions = part;
      await allOrFirstError(nodes.map((node) => control.stop(node, "terminate")));
    },
    end: () => allOrFirstError(nodes.map(async (node) => versions?.replace(node, to))),
    beginsSlowly: true,
    hasSteps: true,
    startsNodes: true,
    confirmOn: ({ last }) => (versions === null ? neverSeen : confirmStopped(nodes, last)),
    confirmOff({ last }) {
      const part = versions;
      return part === null ? neverSeen : after(confirmRecovered(nodes, last), () => seeVersions(part, nodes, to));
    },
  };
}

/** Runs a further probe while `first` confirms. */
function after(first: Confirmation, probe: () => Promise<Observation>): Confirmation {
  let observation = notYet();
  return {
    probes: () => ({ ...first.probes(), ...(observation.confirmed ? { own: probe } : {}) }),
    evaluate(sample) {
      observation = first.evaluate(sample);
      return observation.confirmed ? (sample.own ?? notYet(observation.evidence)) : observation;
    },
  };
}

async function seeVersions(versions: Versions, nodes: readonly NodeName[], to: string): Promise<Observation> {
  try {
    const seen = await allOrFirstError(nodes.map(async (node) => [node, await versions.observe(node)] as const));
    const extra = { versions: Object.fromEntries(seen) };
    const evidence = { extra };
    if (seen.some(([, version]) => version !== to)) return { confirmed: false, evidence, isFinal: true };
    return (await versions.complete())
      ? { confirmed: true, evidence }
      : notYet({ extra: { ...extra, step: "not complete" } });
  } catch (error) {
    return notYet({ missing: messageOf(error) });
  }
}
