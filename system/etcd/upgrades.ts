// What a rolling upgrade needs of etcd. The page /version gives the version of a member, and that of the cluster, which
// is the version of the protocol that all members speak.
import { getJson, type Address, type Upgradable } from "../../cluster/index.js";
import { lineOf } from "../common/upgrade-path.js";
import { removeAbandonedLearners } from "./abandoned-learner.js";
import { ask } from "./admin-actions.js";

interface VersionPage {
  readonly etcdserver: string;
  readonly etcdcluster: string;
  /** The version of the member's files. Reported since 3.6. */
  readonly storage?: string;
}

const pageOf = async (admin: Address, signal: AbortSignal) => (await getJson(admin, "/version", signal)) as VersionPage;

export const upgrades: Upgradable = {
  runningVersion: async (admin, signal) => (await pageOf(admin, signal)).etcdserver,
  // Some seconds after the last member runs the new version, the leader raises the cluster's version, and then each
  // member converts its files. The upgrade is complete when both have reached the member's own release line.
  async completeUpgrade(admin, signal) {
    const { etcdserver, etcdcluster, storage = etcdcluster } = await pageOf(admin, signal);
    const isComplete = [etcdcluster, storage].every((version) => lineOf(version) === lineOf(etcdserver));

    // The leader waits for the version of each member, and so would wait for ever for a learner that never starts. An
    // error does no harm here, because Minos asks again.
    if (!isComplete) await ask(admin, removeAbandonedLearners, signal).catch(() => null);
    return isComplete;
  },
};
