// What the clients of ZooKeeper do beside the workload, in a run with thresholds (../common/housekeeping.ts). They use
// the znodes below `/scratch`. No client reads those, but the servers' own digests cover them.
import { Housekeeping, type Task } from "../common/housekeeping.js";
import type { Session } from "./session.js";

const root = "/scratch";

/** An ephemeral znode, as a lock or a registered service has. The leader deletes it when its session has expired. */
const register: Task<Session> = async (session, serial) => {
  await session.create(root, Buffer.from("null"));
  await session.multi([{ action: "create-ephemeral", path: `${root}/ephemeral-${serial}` }]);
};

/**
 * Deletes a small tree and creates it again, in one transaction. ZooKeeper writes its snapshots while it serves, so a
 * snapshot may hold a part of such a transaction, and a restart must then replay it correctly.
 */
const replaceTree: Task<Session> = async (session) => {
  const paths = [`${root}/tree`, `${root}/tree/a`, `${root}/tree/b`];
  const deletions = paths.toReversed().map((path) => ({ action: "delete", path }) as const);
  const creations = paths.map((path) => ({ action: "create", path }) as const);
  if (!(await session.multi([...deletions, ...creations]))) await session.multi(creations);
};

export const createHousekeeping = (): Housekeeping<Session> => new Housekeeping([register, replaceTree]);
