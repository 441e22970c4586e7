// Reads a member's status from etcd's JSON gateway. No request here needs a majority.
import { createHash } from "node:crypto";
import { request, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import type { Address, JsonValue, NodeName, System } from "../../cluster/index.js";
import type { EtcdSettings } from "./index.js";

/** The gateway writes numbers of 64 bits as text, and leaves out zeros and empty lists. */
interface Answer {
  readonly header: { readonly member_id: string; readonly revision: string };
  readonly leader?: string;
  readonly kvs?: JsonValue;
}

/**
 * The member's own copy of the first keys, with their versions and revisions. A skipped write moves
 * all later revisions, so a few keys show it. etcd's `HashKV` would read all revisions each time.
 */
const firstKeys = { key: btoa("\0"), range_end: btoa("\0"), limit: 16, serializable: true };

/** It reports no ballot, because etcd does not read its term and its leader together. */
export function statusReader({ commits }: EtcdSettings): System["status"] {
  // etcd names its leader by id, and each member tells its own id.
  const names = new Map<string, NodeName>();
  return async (admin, signal, { node, nodes }) => {
    const { header, kvs = [] } = await post(admin, "kv/range", firstKeys, signal);
    names.set(header.member_id, node);
    const { leader = "" } = await post(admin, "maintenance/status", {}, signal);
    if (commits === "forced") await forceCommits(admin, signal);
    const group = {
      group: 0,
      members: nodes,
      leader: names.get(leader) ?? null,
      decidedIndex: Number(header.revision),
      logHash: createHash("sha256").update(JSON.stringify(kvs)).digest("hex").slice(0, 16),
    };
    return { node, ready: true, groups: [group] };
  };
}

/** Each `Hash` commits the database. A write that waits for one commit may fall behind the next. */
function forceCommits(admin: Address, signal: AbortSignal): Promise<unknown> {
  return Promise.all([1, 2].map(() => post(admin, "maintenance/hash", {}, signal)));
}

/** `fetch` would take much more processor time. */
function post(admin: Address, path: string, question: JsonValue, signal: AbortSignal): Promise<Answer> {
  return new Promise((resolve, reject) => {
    request({ ...admin, path: `/v3/${path}`, method: "POST", signal }, (response) => resolve(answerOf(response)))
      .on("error", reject)
      .end(JSON.stringify(question));
  });
}

async function answerOf(response: IncomingMessage): Promise<Answer> {
  const body = await text(response);
  if (response.statusCode !== 200) throw new Error(`etcd answered ${response.statusCode}: ${body}`);
  return JSON.parse(body) as Answer;
}
