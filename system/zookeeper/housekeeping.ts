// What the clients of ZooKeeper do beside the workload, in a run with thresholds (../common/housekeeping.ts). They use
// the znodes below `/scratch`. No client reads those, but the servers' own digests cover them.
import type { Address } from "../../cluster/index.js";
import type { Task } from "../common/housekeeping.js";
import { inOwnSession, opCodes, text } from "./raw-session.js";
import { int32, type Session } from "./session.js";

/** A client's session, and the address of its server. */
interface Connection {
  readonly session: Session;
  readonly address: Address;
}

const root = "/scratch";

/** An ephemeral znode, as a lock or a registered service has. The leader deletes it when its session has expired. */
const register: Task<Connection> = async ({ session }, serial) => {
  await session.create(root, Buffer.from("null"));
  await session.multi([{ action: "create-ephemeral", path: `${root}/ephemeral-${serial}` }]);
};

/**
 * Deletes a small tree and creates it again, in one transaction. ZooKeeper writes its snapshots while it serves, so a
 * snapshot may hold a part of such a transaction, and a restart must then replay it correctly.
 */
const replaceTree: Task<Connection> = async ({ session }) => {
  const paths = [`${root}/tree`, `${root}/tree/a`, `${root}/tree/b`];
  const deletions = paths.toReversed().map((path) => ({ action: "delete", path }) as const);
  const creations = paths.map((path) => ({ action: "create", path }) as const);
  if (!(await session.multi([...deletions, ...creations]))) await session.multi(creations);
};

const createModes = { ephemeralSequential: 3, container: 4 } as const;
const allPermissions = 31;
const anyVersion = -1;
const visitLimitMs = 5_000;

/** An access list that lets everybody do everything. Each serial number gives another, for the servers' table of lists. */
function accessList(serial: number): Buffer {
  const entry = (scheme: string, id: string) => [int32(allPermissions), text(scheme), text(id)];
  return Buffer.concat([int32(2), ...entry("world", "anyone"), ...entry("digest", `user-${serial}:none`)]);
}

/**
 * A short session queues for a lock, as Curator's recipes do, and changes who may use it. The end of the session then
 * deletes its znode and its watch, and leaves an empty container, which the leader removes.
 */
const visitLock: Task<Connection> = ({ address }, serial) => {
  const lock = `${root}/lock-${serial}`;
  const content = [text("null"), accessList(serial)];
  const withWatch = Buffer.of(1);

  return inOwnSession(
    address,
    AbortSignal.timeout(visitLimitMs),
    [opCodes.createContainer, text(lock), ...content, int32(createModes.container)],
    [opCodes.create, text(`${lock}/waiter-`), ...content, int32(createModes.ephemeralSequential)],
    [opCodes.getChildren, text(lock), withWatch],
    [opCodes.setAcl, text(lock), accessList(serial + 1), int32(anyVersion)],
  );
};

export const tasks: readonly Task<Connection>[] = [register, replaceTree, visitLock];
