import { randomUUID } from "node:crypto";
import { expect } from "vitest";
import { partOf } from "../../cluster/index.js";
import { describeErrors, type ErrorScene, type Provocation } from "../testing/errors.js";
import { entry } from "./index.js";
import { syncLimitMs } from "./launch.js";
import { openSession, type Session } from "./session.js";

/** Writes through a follower that still reaches its leader, but never learns the outcome. */
async function writeAtDeafFollower({ cluster, leader, followers: [deaf], write }: ErrorScene, timeoutMs?: number) {
  await partOf(cluster, "links").cut([{ from: leader, to: deaf }], "stall");
  await write(deaf, timeoutMs);
}

const old = Buffer.from("old");
const refused = Buffer.from("refused");

/** The server refuses the request, the node at `path` keeps its value, and "/absent" stays absent. */
const changesNothing = (request: (session: Session, path: string) => Promise<boolean>): Provocation => ({
  keepsCluster: true,
  async provoke({ cluster, followers: [node] }) {
    const path = `/${randomUUID()}`;
    const session = await openSession(cluster.clientAddress(node), AbortSignal.timeout(15_000));
    expect(await session.create(path, old)).toBe(true);
    expect(await session.setData(path, old, 0)).toBe(true);
    expect(await request(session, path)).toBe(false);
    await session.sync();
    expect(await session.getData(path)).toMatchObject({ data: old, version: 1 });
    expect(await session.getData("/absent")).toBeNull();
    session.close();
  },
});

await describeErrors(
  entry,
  {
    "bad version": changesNothing((session, path) => session.setData(path, refused, 0)),
    "no node": changesNothing((session) => session.setData("/absent", refused)),
    "node exists": changesNothing((session, path) => session.create(path, refused)),
    "connection loss": { takesEffect: true, provoke: (scene) => writeAtDeafFollower(scene) },
    timeout: { takesEffect: true, provoke: (scene) => writeAtDeafFollower(scene, syncLimitMs / 5) },
  },
  {
    // The first put of a key takes two requests, and a deaf follower never gets to the second. The
    // scene begins with a write at each of three nodes, so three keys exist.
    request: (id) => ({ function: "put", key: id % 3, input: id }),
    async find(bench, leader, ids) {
      const replies = await Promise.all(ids.map((id) => bench.operateUntilOk(leader, "get", id % 3, null)));
      return ids.filter((id, index) => replies[index]?.output === id);
    },
  },
);
