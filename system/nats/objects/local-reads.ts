// Reads the replica of a stream that the connected server holds itself. ../digest.ts explains how a direct get can do that.
import { setTimeout as elapse } from "node:timers/promises";
import { createInbox, type Msg } from "@nats-io/transport-node";
import { unlessAborted } from "../../../common/index.js";
import { objectsAccount } from "../client.js";
import { localPrefix } from "../digest.js";
import { ask, fromLeader, messageIn, parsed, type ConsumerInfo, type StreamInfo, type StreamSite } from "./api.js";
import type { Message } from "./state.js";

type LocalStream = StreamInfo & { readonly name: string; readonly consumer_detail?: readonly ConsumerInfo[] };

interface ServerReport {
  readonly data: { readonly account_details?: readonly { readonly stream_detail?: readonly LocalStream[] }[] };
}

/** A report has all streams, and all are audited at once. So the reads within this time share one report. */
const reportLastsMs = 15;
const reports = new WeakMap<object, Promise<ServerReport>>();

function reportOf({ asOperator, timeoutMs }: StreamSite): Promise<ServerReport> {
  const recent = reports.get(asOperator);
  if (recent !== undefined) return recent;

  const subject = `$SYS.REQ.SERVER.${asOperator.info?.server_id}.JSZ`;
  const body = JSON.stringify({ account: objectsAccount, streams: true, consumer: true, config: true });
  const report = asOperator
    .request(subject, body, { timeout: timeoutMs })
    .then((answer) => parsed(answer.string()) as ServerReport)
    .finally(() => setTimeout(() => reports.delete(asOperator), reportLastsMs));
  reports.set(asOperator, report);
  return report;
}

/** What the server says of its own replica. Undefined if it has none, and rejects if its leader says that it should. */
export async function localStream(site: StreamSite): Promise<LocalStream | undefined> {
  const { account_details: accounts = [] } = (await reportOf(site)).data;
  const replica = accounts.flatMap((account) => account.stream_detail ?? []).find(({ name }) => name === site.stream);
  if (replica !== undefined) return replica;

  const { cluster } = fromLeader(await ask<StreamInfo>(site, "STREAM.INFO"), site);
  const holders = [cluster?.leader, ...(cluster?.replicas ?? []).map(({ name }) => name)];
  if (holders.includes(site.connection.info?.server_name)) throw new Error("this server lacks its replica");
  return undefined;
}

/** One of three replicas gets none of this many requests in under 1 % of the cases, and an audit then asks again. */
const maxRequests = 12;
const resendMs = 3;
const statuses = { endOfBatch: 204, notFound: 404 } as const;

/** The messages that a direct get of many finds in the server's own replica. */
export async function localMessages({ stream, connection, signal }: StreamSite, query: object): Promise<Message[]> {
  const inbox = createInbox(localPrefix);
  const subscription = connection.subscribe(`${inbox}.*`);

  try {
    for (let count = 0; subscription.getReceived() === 0; count += 1) {
      if (count === maxRequests) throw new Error("this server's replica does not answer direct gets");

      connection.publish(`$JS.API.DIRECT.GET.${stream}`, JSON.stringify(query), { reply: `${inbox}.${count}` });
      await unlessAborted(signal, connection.flush());
      if (subscription.getReceived() === 0) await elapse(resendMs, undefined, { signal });
    }
    return await unlessAborted(signal, firstBatchIn(subscription));
  } finally {
    subscription.unsubscribe();
  }
}

/** The replica may answer several of the requests, whose answers differ in their subjects. */
async function firstBatchIn(answers: AsyncIterable<Msg>): Promise<Message[]> {
  const messages: Message[] = [];
  let firstSubject: string | undefined;

  for await (const answer of answers) {
    firstSubject ??= answer.subject;
    if (answer.subject !== firstSubject) continue;

    const { headers } = answer;
    if (headers?.code === statuses.endOfBatch || headers?.code === statuses.notFound) return messages;
    if (headers?.has("Nats-Sequence") !== true) throw new Error(`a direct get failed: ${headers?.status}`);
    messages.push(messageIn(Number(headers.get("Nats-Sequence")), headers.get("Nats-Subject"), answer.string()));
  }
  throw new Error("the connection has ended during a direct get");
}
