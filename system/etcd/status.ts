// Reads a member's status. No request here needs a majority.
import { createHash } from "node:crypto";
import { keepingAsker, type NodeName, type System } from "../../cluster/index.js";
import { range } from "./client.js";
import { Channel } from "./grpc/channel.js";
import type { Fields } from "./grpc/protobuf.js";
import type { EtcdSettings } from "./index.js";

/**
 * The member's own copy of the first keys, with their versions and revisions. A skipped write moves
 * all later revisions, so a few keys show it. etcd's `HashKV` would read all revisions each time.
 */
const firstKeys: Fields = [
  [range.key, "\0"],
  [range.end, "\0"],
  [range.limit, 16],
  [range.serializable, 1],
];

/** Every answer has a header. Only that of `Status` has a leader. */
const field = { header: 1, memberId: 2, revision: 3, leader: 4 } as const;

const ask = keepingAsker(async (address, signal) => {
  const channel = await Channel.open(address, signal);
  const maintenance = (method: string) => channel.call(`/etcdserverpb.Maintenance/${method}`, []);
  return {
    socket: channel.socket,
    async query({ commits }: EtcdSettings) {
      // Corked, both requests leave in one write.
      channel.socket.cork();
      const asked = Promise.all([channel.call("/etcdserverpb.KV/Range", firstKeys), maintenance("Status")]);
      channel.socket.uncork();
      const answers = await asked;
      // Each `Hash` commits the database. A write that waits for one commit may fall behind the next.
      if (commits === "forced") await Promise.all([maintenance("Hash"), maintenance("Hash")]);
      return answers;
    },
  };
});

/** It reports no ballot, because etcd does not read its term and its leader together. */
export function statusReader(settings: EtcdSettings): System["status"] {
  // etcd names its leader by id, and each member tells its own id.
  const names = new Map<string, NodeName>();
  return async (admin, signal, { node, nodes }) => {
    const [keys, status] = await ask(admin, settings, signal);
    const header = keys.message(field.header);
    if (header === null) throw new Error("etcd's answer has no header");
    names.set(header.id(field.memberId), node);
    const group = {
      group: 0,
      members: nodes,
      leader: names.get(status.id(field.leader)) ?? null,
      decidedIndex: header.integer(field.revision),
      logHash: createHash("sha256")
        .update(Buffer.concat(keys.all(range.pairs)))
        .digest("hex")
        .slice(0, 16),
    };
    return { node, ready: true, groups: [group] };
  };
}
