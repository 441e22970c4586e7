// Requests of JetStream's API. Source: https://docs.nats.io/reference/reference-protocols/nats_api_reference
import { createInbox, type NatsConnection } from "@nats-io/transport-node";
import { unlessAborted } from "../../common/index.js";
import { type NodeName, type AdminActionSite, type System } from "../../cluster/index.js";
import { retry } from "../common/retry.js";
import { dial, hangUp, operator, streamName, user } from "./client.js";
import { jetStreamAt, nodeOfServer } from "./monitoring.js";

const answerWithinMs = 5_000;

export async function connected<T>(
  { client, signal }: Pick<AdminActionSite, "client" | "signal">,
  as: string,
  work: (connection: NatsConnection) => Promise<T>,
): Promise<T> {
  const connection = await dial(client, as);
  try {
    signal.throwIfAborted();
    return await unlessAborted(signal, work(connection));
  } finally {
    hangUp(connection);
  }
}

export async function request(connection: NatsConnection, subject: string, body = ""): Promise<void> {
  const answer = await connection.request(`$JS.API.${subject}`, body, { timeout: answerWithinMs });
  const { error } = answer.json<{ readonly error?: { readonly description: string } }>();
  if (error !== undefined) throw new Error(error.description);
}

async function metaLeaderAt(node: NodeName, site: AdminActionSite): Promise<NodeName> {
  const { meta } = await jetStreamAt(site.adminOf(node), site.signal);
  const leader = nodeOfServer(meta?.leader, [site.node, ...site.others]);
  if (leader === null) throw new Error(`${node} knows no meta leader`);
  return leader;
}

/** Waits for a meta leader other than `old` that names itself. A server may still name one that has restarted. */
const untilMetaLeader = (site: AdminActionSite, old: NodeName | null): Promise<NodeName> =>
  retry(`no ${old === null ? "" : "other "}server became the meta leader`, site.signal, async () => {
    const leader = await metaLeaderAt(site.node, site);
    if (leader === old || (await metaLeaderAt(leader, site)) !== leader)
      throw new Error(`${site.node} names ${leader}`);
    return leader;
  });

export const adminActions = {
  "step-down": {
    on: "leader",
    needsPeers: true,
    async perform(site) {
      await connected(site, user, (connection) => request(connection, `STREAM.LEADER.STEPDOWN.${streamName}`));
      return site.untilLeads(site.others);
    },
  },
  "meta-step-down": {
    on: "any",
    needsPeers: true,
    async perform(site) {
      const old = await untilMetaLeader(site, null);
      await connected(site, operator, (connection) => request(connection, "META.LEADER.STEPDOWN"));
      return { meta_leader: await untilMetaLeader(site, old) };
    },
  },
  snapshot: {
    on: "leader",
    perform: (site) =>
      connected(site, user, async (connection) => {
        const inbox = createInbox();
        const pieces = connection.subscribe(inbox);
        // Watchers come and go, and a backup fails if one of its consumers does not answer.
        const body = JSON.stringify({ deliver_subject: inbox, no_consumers: true });
        await request(connection, `STREAM.SNAPSHOT.${streamName}`, body);
        let bytes = 0;
        for await (const piece of pieces) {
          // An empty piece ends the backup. Newer servers give it a status.
          if (piece.data.length === 0 && bytes > 0 && (piece.headers?.code ?? 0) < 300)
            return { received_bytes: bytes };
          if (piece.data.length === 0) break;
          bytes += piece.data.length;
          piece.respond();
        }
        throw new Error(`the backup was aborted after ${bytes} bytes`);
      }),
  },
} satisfies System["adminActions"];
