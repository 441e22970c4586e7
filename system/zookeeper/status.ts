// A server's status, from the command `srvr` on its client port.
import { connect } from "node:net";
import { addAbortSignal } from "node:stream";
import { text } from "node:stream/consumers";
import type { Address, NodeContext, NodeName, NodeStatus } from "../../cluster/index.js";

type Asked = Pick<NodeContext, "node" | "nodes">;

export async function status(admin: Address, signal: AbortSignal, asked: Asked): Promise<NodeStatus> {
  const socket = addAbortSignal(signal, connect(admin));
  socket.write("srvr");
  const answer = await text(socket);
  // A proxy accepts the connection even if the server is down, and then closes it. That is reported as a network error.
  if (answer === "") throw Object.assign(new Error("the connection ended without an answer"), { code: "ECONNRESET" });
  return statusOf(answer, asked);
}

interface KnownLeader {
  /** Null if no server is known to lead in this epoch. */
  readonly node: NodeName | null;
  readonly epoch: number;
}

/**
 * A follower does not say whom it follows, so Minos remembers for each cluster which server last said that it leads.
 * The key is the array of nodes, which is the same object in all calls for one cluster.
 */
const leaders = new WeakMap<Asked["nodes"], KnownLeader>();

/** Reads an answer to `srvr`. */
export function statusOf(answer: string, { node, nodes }: Asked): NodeStatus {
  const [, zxid = null, mode = null] = /^Zxid: (0x[0-9a-f]+)\nMode: (\w+)\n/m.exec(answer) ?? [];
  // A zxid is the id of the server's last transaction. Its upper 32 bits are the epoch, which grows with each new
  // leader.
  const epoch = Number(BigInt(zxid ?? 0) >> 32n);

  // The known leader is forgotten when any server reports a newer epoch, or when that leader no longer says it leads.
  let latest = leaders.get(nodes) ?? { node: null, epoch };
  if (mode === "leader" && epoch >= latest.epoch) latest = { node, epoch };
  else if (epoch > latest.epoch || node === latest.node) latest = { node: null, epoch: Math.max(epoch, latest.epoch) };
  leaders.set(nodes, latest);

  let leader: NodeName | null = null;
  if (mode === "leader") leader = node;
  else if (mode === "follower") leader = latest.node;

  return {
    node,
    // A server without a majority does not serve, but it is up, and would serve if its peers were.
    ready: mode !== null || answer.includes("not currently serving requests"),
    groups: [{ group: 0, members: nodes, leader, phase: mode ?? "not serving" }],
    extra: { zxid },
  };
}
