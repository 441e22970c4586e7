// Galera reports a conflict between transactions as a deadlock at COMMIT, which means that the transaction has failed.
// But it gives the same error if the node has lost its peers during the COMMIT, and then the transaction may have
// committed on those peers (README.md has the source). To record that as `fail` would accuse a correct system.
//
// So the error is believed only if the node's view, its set of members, has not changed since the session began.
// Otherwise it becomes a "doubted conflict", whose outcome is `info`.
import type { Query } from "../common/sql.js";
import { deadlock, doubtedConflict } from "./errors.js";

const showView = "SHOW STATUS WHERE Variable_name IN ('wsrep_cluster_conf_id', 'wsrep_cluster_status')";

/**
 * The number of the node's view, which grows when members change. Null if the view is not "primary", which is Galera's
 * word for a view that has a majority.
 */
async function primaryView(query: Query): Promise<unknown> {
  const status = new Map((await query(showView)).map(([name, value]) => [name, value]));
  return status.get("wsrep_cluster_status") === "Primary" ? (status.get("wsrep_cluster_conf_id") ?? null) : null;
}

/**
 * Wraps a session's `query`, so that a deadlock at COMMIT becomes a doubted conflict if the view has changed.
 * The caller must roll back after an error.
 */
export async function doubtingConflicts(query: Query): Promise<Query> {
  const viewAtLogin = await primaryView(query);
  const isInSameView = async (): Promise<boolean> => {
    // The status may still show the old view. A BEGIN waits until the node has applied all earlier events of the
    // cluster, and fails if the node has lost its peers, so after it the status is current.
    await query("BEGIN");
    return viewAtLogin !== null && (await primaryView(query)) === viewAtLogin;
  };

  return async (statement, values) => {
    try {
      return await query(statement, values);
    } catch (error) {
      if (statement !== "COMMIT" || !deadlock.test(String(error))) throw error;
      const isRealConflict = await isInSameView().catch(() => false);
      throw isRealConflict ? error : new Error(doubtedConflict, { cause: error });
    }
  };
}
