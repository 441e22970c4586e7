// The admin actions of NATS: what an operator may do to a running cluster, as requests to JetStream's API. JetStream
// has two kinds of leaders: each stream has one, and the meta leader decides which servers hold which streams.
// Source: https://docs.nats.io/reference/reference-protocols/nats_api_reference
import { createInbox, type NatsConnection } from "@nats-io/transport-node";
import { unlessAborted } from "../../common/index.js";
import { type NodeName, type AdminActionSite, type System } from "../../cluster/index.js";
import { retry } from "../common/retry.js";
import { dial, operator, user } from "./client.js";
import { streamNameOf } from "./groups.js";
import { jetStreamAt, nodeOfServer } from "./monitoring.js";
import { parsed, type StreamInfo } from "./objects/api.js";
import { hangUp } from "./spare-connections.js";

const answerWithinMs = 5_000;
/** The stream of the first group, at whose leader faults aim. */
const firstStream = streamNameOf(0);
/** The stream that the action `purge` empties. No workload uses it, and its only subject is its name. */
const purgedStream = "PURGED";

/** Connects to the node as this user, runs `work`, and closes the connection. */
export async function withConnection<T>(
  { client, signal }: Pick<AdminActionSite, "client" | "signal">,
  userName: string,
  work: (connection: NatsConnection) => Promise<T>,
): Promise<T> {
  const connection = await dial(client, userName);
  try {
    signal.throwIfAborted();
    return await unlessAborted(signal, work(connection));
  } finally {
    hangUp(connection);
  }
}

/** Sends a request to JetStream's API, and returns its answer. Rejects if that has an error. */
export async function request<Answer>(connection: NatsConnection, subject: string, body = ""): Promise<Answer> {
  const answer = await connection.request(`$JS.API.${subject}`, body, { timeout: answerWithinMs });
  return parsed(answer.string()) as Answer;
}

async function metaLeaderAt(node: NodeName, site: AdminActionSite): Promise<NodeName> {
  const { meta } = await jetStreamAt(site.adminOf(node), site.signal);
  const leader = nodeOfServer(meta?.leader, [site.node, ...site.others]);
  if (leader === null) throw new Error(`${node} knows no meta leader`);
  return leader;
}

/**
 * Waits for a meta leader other than `oldLeader`, and returns it. A server may still name a leader that has since
 * restarted, so the named server is asked too, and must name itself.
 */
const untilMetaLeader = (site: AdminActionSite, oldLeader: NodeName | null): Promise<NodeName> =>
  retry(`no ${oldLeader === null ? "" : "other "}server became the meta leader`, site.signal, async () => {
    const leader = await metaLeaderAt(site.node, site);
    if (leader === oldLeader || (await metaLeaderAt(leader, site)) !== leader)
      throw new Error(`the servers do not agree on a new meta leader yet; ${site.node} names ${leader}`);
    return leader;
  });

export const adminActions = {
  "step-down": {
    on: "leader",
    needsPeers: true,
    async perform(site) {
      const { streams } = await jetStreamAt(site.admin, site.signal);
      const ledStreams = streams.filter(({ cluster }) => nodeOfServer(cluster?.leader, [site.node]) !== null);
      const otherStreams = ledStreams.map(({ name }) => name).filter((name) => name !== firstStream);

      // The server gives up all streams that it leads, as before its maintenance. The first one confirms the action.
      await withConnection(site, user, async (connection) => {
        const stepDown = (stream: string) => request(connection, `STREAM.LEADER.STEPDOWN.${stream}`);
        for (const stream of otherStreams) stepDown(stream).catch(() => undefined);
        await stepDown(firstStream);
      });
      return site.untilLeads(site.others);
    },
  },
  "meta-step-down": {
    on: "any",
    needsPeers: true,
    async perform(site) {
      const oldLeader = await untilMetaLeader(site, null);
      await withConnection(site, operator, (connection) => request(connection, "META.LEADER.STEPDOWN"));
      return { meta_leader: await untilMetaLeader(site, oldLeader) };
    },
  },
  purge: {
    on: "any",
    perform: (site) =>
      withConnection(site, user, async (connection) => {
        // Creating a stream that exists with the same options changes nothing.
        const options = { name: purgedStream, num_replicas: 1 + site.others.length };
        await request(connection, `STREAM.CREATE.${purgedStream}`, JSON.stringify(options));
        const stored = await connection.request(purgedStream, "", { timeout: answerWithinMs });
        const { seq } = parsed(stored.string()) as { readonly seq: number };
        await request(connection, `STREAM.PURGE.${purgedStream}`);

        // A replica may lag behind the purge, but not one that has a later message.
        const later = await connection.request(purgedStream, "", { timeout: answerWithinMs });
        const { seq: laterSeq } = parsed(later.string()) as { readonly seq: number };
        const { state } = await request<StreamInfo>(connection, `STREAM.INFO.${purgedStream}`);
        if (laterSeq <= seq || state.last_seq < laterSeq) throw new Error("a replica that lags has answered");

        return state.first_seq > seq ? { purged: purgedStream } : { missing_effect: `message ${seq} is still stored` };
      }),
  },
  snapshot: {
    on: "leader",
    perform: (site) =>
      withConnection(site, user, async (connection) => {
        const inbox = createInbox();
        const pieces = connection.subscribe(inbox);
        // The backup leaves out the stream's consumers. Each watcher of the workload is a short-lived consumer, and a
        // backup would fail if one of them did not answer. With `jsck`, the server first checks all messages.
        const body = JSON.stringify({ deliver_subject: inbox, no_consumers: true, jsck: true });
        await request(connection, `STREAM.SNAPSHOT.${firstStream}`, body);

        let bytes = 0;
        for await (const piece of pieces) {
          // An empty piece ends the backup. Newer servers give it a status, like that of HTTP.
          if (piece.data.length === 0) {
            const hasSucceeded = bytes > 0 && (piece.headers?.code ?? 0) < 300;
            if (hasSucceeded) return { received_bytes: bytes };
            break;
          }
          bytes += piece.data.length;
          // The server waits for this acknowledgement before it sends more pieces.
          piece.respond();
        }
        throw new Error(`the backup was aborted after ${bytes} bytes`);
      }),
  },
} satisfies System["adminActions"];
