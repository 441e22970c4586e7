// Reads the pages of a server's monitoring port, and translates between the names of servers and of nodes.
import { Agent, get, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import type { Address, NodeContext, NodeName } from "../../cluster/index.js";
import { objectsAccount, user } from "./client.js";
import { isStreamOfGroup } from "./groups.js";

/**
 * The server's name, such as `n2`, or `n2_1` after it has rejoined once. A removed server must not return under its old
 * name.
 */
export const serverNameOf = ({ node, joined }: NodeContext): string =>
  joined === undefined || joined.times === 0 ? node : `${node}_${joined.times}`;

export const nodeOfServer = (name: string | undefined, nodes: readonly NodeName[]): NodeName | null =>
  nodes.find((node) => node === name?.replace(/_\d+$/, "")) ?? null;

/** What Minos reads of the page /jsz. */
interface JetStreamPage {
  readonly meta_cluster?: { readonly leader?: string; readonly cluster_size: number };
  readonly account_details?: readonly {
    readonly stream_detail?: readonly {
      readonly name: string;
      readonly cluster?: {
        readonly leader?: string;
        readonly replicas?: readonly { readonly peer: string }[];
        /** Newer servers report this while the set of replicas changes. */
        readonly desired?: object;
      };
      readonly state: {
        /** The sequence numbers of the oldest and the newest message. */
        readonly first_seq: number;
        readonly last_seq: number;
        readonly messages: number;
        readonly bytes: number;
        readonly num_subjects: number;
      };
    }[];
  }[];
}

const agent = new Agent({ keepAlive: true });

/** Each status reads a page, and `fetch` would take several times the processor time. NATS sends them in chunks. */
async function getPage({ host, port }: Address, path: string, signal: AbortSignal) {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get({ host, port, path, signal, agent }, resolve).on("error", reject);
  });
  return { ok: response.statusCode === 200, body: await text(response) };
}

/** The meta group and the streams of the groups, as one server sees them. */
export async function jetStreamAt(admin: Address, signal: AbortSignal) {
  const page = JSON.parse((await getPage(admin, `/jsz?streams=true&acc=${user}`, signal)).body) as JetStreamPage;
  const streams = page.account_details?.flatMap((account) => account.stream_detail ?? []) ?? [];
  return { meta: page.meta_cluster, streams: streams.filter(({ name }) => isStreamOfGroup(name)) };
}

/**
 * The streams that the server is bringing up to a snapshot. No page of NATS says so directly, but the server has an
 * internal queue for the stream's missing messages during exactly that time.
 */
export async function streamsInCatchUp(admin: Address, signal: AbortSignal): Promise<readonly string[]> {
  const page = await getPage(admin, "/ipqueuesz?all=1&queues=snapshot", signal);
  const queues = page.ok ? Object.keys(JSON.parse(page.body) as object) : [];
  return queues.flatMap((queue) => /stream '(.+)' snapshot$/.exec(queue)?.[1] ?? []);
}

/** What Minos reads of the page /healthz. Servers before 2.10 list no errors. */
interface HealthPage {
  readonly status: string;
  readonly errors?: readonly { readonly account?: string; readonly stream?: string; readonly consumer?: string }[];
}

/**
 * Whether all that holds a workload's data is healthy. The modelled streams do not, and neither do
 * the consumers of the groups. Asking for single streams would not work
 * (findings/nats-stream-health-foreign-consumer.sh).
 */
export async function isHealthy(admin: Address, signal: AbortSignal): Promise<boolean> {
  const { status, errors = [] } = JSON.parse(
    (await getPage(admin, "/healthz?details=true", signal)).body,
  ) as HealthPage;
  if (errors.length === 0) return status === "ok";

  return errors.every(
    ({ account, stream = "", consumer }) =>
      account === objectsAccount || (consumer !== undefined && isStreamOfGroup(stream)),
  );
}

export async function runningVersion(admin: Address, signal: AbortSignal): Promise<string> {
  const page = await getPage(admin, "/varz", signal);
  return (JSON.parse(page.body) as { readonly version: string }).version;
}
