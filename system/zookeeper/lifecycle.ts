// The workloads `lifecycle` and `queue` on ZooKeeper. A bucket or a queue is a znode, whose children are its entries or
// messages. An entry that expires is a TTL node, which the leader deletes once nobody has written it for that long.
import { randomInt, randomUUID } from "node:crypto";
import { NotSent, storedValue } from "../../cluster/index.js";
import { expiringEntryIn, handOver, type FunctionTable } from "../common/lifecycle.js";
import type { Session } from "./session.js";

interface Site {
  readonly session: Session;
  /** The path of the bucket or the queue. */
  readonly parent: string;
  /** Brings the server's copy up to date. */
  readonly catchUp: () => Promise<void>;
  readonly signal: AbortSignal;
}

const noData = Buffer.from("null");

async function childrenOf({ session, parent, catchUp }: Site): Promise<readonly string[] | null> {
  await catchUp();
  return session.getChildren(parent);
}

/** Deletes all children and then the `further` paths in one transaction, which is refused if the children have changed. */
async function deleteChildren(site: Site, further: readonly string[]): Promise<null> {
  for (;;) {
    site.signal.throwIfAborted();
    const children = await childrenOf(site).catch((error: unknown) => Promise.reject(new NotSent(error)));
    if (children === null) return null;

    const paths = [...children.map((child) => `${site.parent}/${child}`), ...further];
    if (paths.length === 0 || (await site.session.multi(paths.map((path) => ({ action: "delete", path })))))
      return null;
  }
}

const refusedPut = (): Error => new NotSent(new Error("the entry or its bucket has just been deleted"));

export const lifecycleFunctions: FunctionTable<Site> = {
  "bucket-create": ({ session, parent }) => session.create(parent, noData).then(() => null),
  "bucket-change": ({ session, parent }, serial) => session.setData(parent, Buffer.from(JSON.stringify(serial))),
  "bucket-clear": (site) => deleteChildren(site, []),
  "bucket-drop": (site) => deleteChildren(site, [site.parent]),
  async "bucket-put"({ session, parent }, entry) {
    const creation = { action: "create", path: `${parent}/${Number(entry)}` } as const;
    if (await session.multi([creation])) return null;

    // A znode cannot change its kind, so a permanent one replaces the TTL node.
    if (await session.multi([{ ...creation, action: "delete" }, creation])) return null;
    throw refusedPut();
  },
  async "bucket-put-expiring"({ session, parent }, input) {
    const { entry, ttlMs } = expiringEntryIn(input);
    const path = `${parent}/${entry}`;
    if ((await session.createExpiring(path, ttlMs)) || (await session.setData(path, noData))) return null;
    throw refusedPut();
  },
  "bucket-remove": ({ session, parent }, entry) =>
    session.multi([{ action: "delete", path: `${parent}/${Number(entry)}` }]).then(() => null),
  "bucket-list": async (site) => ((await childrenOf(site)) ?? []).map((child) => storedValue(child)),

  async enqueue({ session, parent }, message) {
    if ((await session.getData(parent)) === null) await session.create(parent, noData);
    await session.create(`${parent}/${randomUUID()}`, Buffer.from(JSON.stringify(message)));
    return null;
  },
  async dequeue({ session, parent, signal }) {
    // A stale copy does no harm here, because a message may arrive twice, and null proves nothing.
    const children = (await session.getChildren(parent)) ?? [];
    if (children.length === 0) return null;

    const path = `${parent}/${children[randomInt(children.length)]}`;
    const znode = await session.getData(path);
    if (znode === null) return null;
    return handOver(storedValue(znode.data.toString()), signal, () => session.multi([{ action: "delete", path }]));
  },
  "is-empty": async (site) => ((await childrenOf(site)) ?? []).length === 0,
};
