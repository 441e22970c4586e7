// The admin actions of a PostgreSQL server, alone or under Patroni: what an operator may do to it while it runs. This
// file also has its "thresholds": the settings that a run makes small, so that checkpoints happen often.
import type { NodeContext, System, AdminAction } from "../../cluster/index.js";
import type { Ask } from "../common/sql.js";

/**
 * The actions `checkpoint` and `vacuum`. `on` says which nodes get them. Under Patroni that must be the leader, because
 * a standby refuses to vacuum, and may skip a checkpoint.
 */
export function maintenance(ask: Ask, on: AdminAction["on"]): NonNullable<System["adminActions"]> {
  /** An action that runs `statement`. It counts as done only if `query` gives another answer afterwards than before. */
  const confirmedBy = (statement: string, query: string): AdminAction => ({
    on,
    async perform({ admin, signal }) {
      const read = async () => String((await ask(admin, query, signal))[0]?.[0]);
      const before = await read();
      await ask(admin, statement, signal);
      const after = await read();
      if (after === before) throw new Error(`after ${statement}, ${query} still gives ${before}`);
      return { before, after };
    },
  });
  return {
    checkpoint: confirmedBy("CHECKPOINT", "SELECT checkpoint_lsn FROM pg_control_checkpoint()"),
    vacuum: confirmedBy("VACUUM FULL items", "SELECT pg_relation_filenode('items')"),
  };
}

/**
 * `max_wal_size` is in MB, and `wal_buffers` in pages of 8 kB. A small log forces checkpoints, and small buffers force
 * early writes.
 */
export const thresholds = { max_wal_size: [2, 4], wal_buffers: [4, 16] } as const;

/** The drawn thresholds as parameters of the server. A small `max_wal_size` needs a small `min_wal_size` too. */
export const thresholdParameters = ({ thresholds: drawn }: NodeContext): object =>
  "max_wal_size" in drawn ? { ...drawn, min_wal_size: 2 } : drawn;

/** The log line of a checkpoint, which counts as PostgreSQL's snapshot because recovery begins there. */
export const checkpointLine = /(?:checkpoint|restartpoint) complete: /;
