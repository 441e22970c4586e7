// Reads the replica of a stream that the connected server holds itself. ../digest.ts explains how a direct get can do that.
import { setTimeout as elapse } from "node:timers/promises";
import { objectsAccount } from "../client.js";
import { ask, fromLeader, messageIn, parsed, type ConsumerInfo, type StreamInfo, type StreamSite } from "./api.js";
import { firstResultOf } from "./connections.js";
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

  const subject = `$SYS.REQ.SERVER.${asOperator.nats.info?.server_id}.JSZ`;
  const body = JSON.stringify({ account: objectsAccount, streams: true, consumer: true, config: true });
  const report = asOperator
    .request({ subject, body }, AbortSignal.timeout(timeoutMs))
    .then((answer) => parsed(answer) as ServerReport)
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
  if (holders.includes(site.connection.nats.info?.server_name)) throw new Error("this server lacks its replica");
  return undefined;
}

/** One of three replicas gets none of this many requests in under 1 % of the cases, and an audit then asks again. */
const maxRequests = 12;
const resendMs = 8;
const statuses = { endOfBatch: 204, notFound: 404 } as const;

/** The messages that a direct get of many finds in the server's own replica. */
export function localMessages({ stream, connection, signal }: StreamSite, query: object): Promise<Message[]> {
  const request = { subject: `$JS.API.DIRECT.GET.${stream}`, body: JSON.stringify(query) };

  return firstResultOf<Message[]>((resolve, reject) => {
    const stops: (() => void)[] = [];
    const resending = new AbortController();

    // The replica may answer several of the requests, so each collects its own messages.
    const sendRequest = (): void => {
      const messages: Message[] = [];
      const stop = connection.send(request, "local", (answer) => {
        resending.abort();
        const { headers } = answer;
        if (headers?.code === statuses.endOfBatch || headers?.code === statuses.notFound) return resolve(messages);
        if (headers?.has("Nats-Sequence") !== true) return reject(new Error(`a direct get failed: ${headers?.status}`));

        messages.push(messageIn(Number(headers.get("Nats-Sequence")), headers.get("Nats-Subject"), answer.string()));
      });
      stops.push(stop);
    };

    const sendUntilAnswered = async (): Promise<void> => {
      while (!resending.signal.aborted) {
        if (stops.length === maxRequests) throw new Error("this server's replica does not answer direct gets");

        sendRequest();
        await elapse(resendMs * Math.ceil(stops.length / 4));
      }
    };

    sendUntilAnswered().catch(reject);
    return () => {
      resending.abort();
      for (const stop of stops) stop();
    };
  }, signal);
}
