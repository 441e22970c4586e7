// Changes of servers as https://zookeeper.apache.org/doc/current/zookeeperReconfig.html describes them.
import { textOf, type Membership, type MemberSite, type NodeName } from "../../cluster/index.js";
import { namedAddressesOf } from "./named-peers.js";
import { inOwnSession, int64, opCodes, text } from "./raw-session.js";

const ask = ({ node, clientOf, signal }: MemberSite, opCode: number, ...body: readonly Buffer[]): Promise<string> =>
  inOwnSession(clientOf(node), signal, [opCode, ...body]);

const idOf = (node: NodeName, { nodes }: MemberSite): number => nodes.indexOf(node) + 1;

/** Reads the members, and the version of their list, from the znode in which ZooKeeper publishes its configuration. */
async function configurationAt(site: MemberSite) {
  // The last byte says that no watch is set.
  const lines = await ask(site, opCodes.getData, text("/zookeeper/config"), Buffer.of(0));
  const version = /^version=([0-9a-f]+)$/m.exec(lines)?.[1];
  if (version === undefined) throw new Error(`${site.node} reported no list of members`);
  return { version, members: site.nodes.filter((node) => lines.includes(`server.${idOf(node, site)}=`)) };
}

export const membership: Membership = {
  removedNode: "stops",
  list: async (site) => (await configurationAt(site)).members,
  async change({ how, node }, site) {
    if (how === "add") await site.start();
    // For an addition, the new server itself is asked. It answers only once it follows the leader, so the change is not
    // made before it has caught up.
    const { version, members } = await configurationAt(how === "add" ? { ...site, node } : site);
    const isAlreadyMade = members.includes(node) === (how === "add");
    if (isAlreadyMade) return;

    const id = idOf(node, site);
    const server = `server.${id}=${namedAddressesOf(node)};${textOf(site.contextOf(node).listen.client)}`;
    const joining = how === "add" ? server : null;
    const leaving = how === "add" ? null : String(id);
    // The request names the version of the configuration that it changes, so it has no effect if it arrives late.
    await ask(site, opCodes.reconfig, text(joining), text(leaving), text(null), int64(version));
  },
};
