// Changes of servers as https://zookeeper.apache.org/doc/current/zookeeperReconfig.html describes them.
// The client library has no `reconfig`, and throws at the error codes of that request. So this file encodes the
// requests itself. Their layout comes from ZooKeeper's file zookeeper.jute.
import { connect } from "node:net";
import { addAbortSignal } from "node:stream";
import { buffer } from "node:stream/consumers";
import { textOf, type Membership, type MemberSite, type NodeName } from "../../cluster/index.js";
import { namedAddressesOf } from "./named-peers.js";
import { int32, sessionTimeoutMs } from "./session.js";

const opCodes = { getData: 4, reconfig: 16, closeSession: -11 } as const;
/**
 * The offsets of an answer's fields. Before them come its length, the request's id (xid) and the transaction's id
 * (zxid).
 */
const answerAt = { error: 16, dataLength: 20, data: 24 } as const;

function withLength(...parts: readonly Buffer[]): Buffer {
  const body = Buffer.concat(parts);
  return Buffer.concat([int32(body.length), body]);
}
/** Encodes a string. The length -1 stands for null. */
const text = (value: string | null): Buffer => (value === null ? int32(-1) : withLength(Buffer.from(value)));
const int64 = (hex: string): Buffer => Buffer.from(hex.padStart(16, "0"), "hex");

/** Sends one request in a session of its own, and returns the data of its answer. A new session needs a majority. */
async function ask(
  { node, clientOf, signal }: MemberSite,
  opCode: number,
  ...body: readonly Buffer[]
): Promise<string> {
  const socket = addAbortSignal(signal, connect(clientOf(node)));
  // ConnectRequest: protocol version, last zxid seen, time-out, session id, password, and whether it is read-only.
  const connectRequest = withLength(
    int32(0),
    int64("0"),
    int32(sessionTimeoutMs),
    int64("0"),
    withLength(Buffer.alloc(16)),
    Buffer.of(0),
  );
  const request = withLength(int32(1), int32(opCode), ...body);
  const closeRequest = withLength(int32(2), int32(opCodes.closeSession));
  socket.write(connectRequest);
  socket.once("readable", () => socket.write(Buffer.concat([request, closeRequest])));

  // The server ends the connection after the last request, so this reads all three answers. The first, which belongs to
  // the ConnectRequest, is skipped by its length.
  const bytes = await buffer(socket);
  const answer = bytes.length < 4 ? bytes : bytes.subarray(4 + bytes.readInt32BE());
  if (answer.length < answerAt.dataLength) throw new Error(`${node} ended the connection without an answer`);
  const code = answer.readInt32BE(answerAt.error);
  if (code !== 0) throw new Error(`${node} answered with the error code ${code}`);
  return answer.toString("utf8", answerAt.data, answerAt.data + answer.readInt32BE(answerAt.dataLength));
}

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
