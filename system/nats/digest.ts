// The digest of one server's replica of a stream: a sample of its messages, at its last sequence number.
//
// NATS has no request for the copy of a chosen server, because it passes a direct get to a random replica. But the
// routes between the servers may forbid subjects. So Minos asks for the answer at a subject that no route carries, and
// repeats each get until it is answered. That answer can come only from the server to which Minos is connected.
//
//   Minos ── get ──► n1 ── get ──► n2     n2's answer cannot reach n1
//   Minos ── get ──► n1                   n1 answers
import { setTimeout as elapse } from "node:timers/promises";
import { crc32 } from "node:zlib";
import { createInbox, type Msg, type NatsConnection } from "@nats-io/transport-node";
import type { Digest, DigestSite, JsonValue } from "../../cluster/index.js";
import { withConnection } from "./admin-actions.js";
import { user } from "./client.js";
import { streamNameOf } from "./groups.js";
import { jetStreamAt } from "./monitoring.js";

/** The first token of the subjects that the routes must not carry. */
export const localPrefix = "_LOCAL";

/** The sample has three parts of this many messages each. */
const partSize = 24;
/** The second part has every so manyth message before the first. */
const recentStep = 8;
const resendMs = 5;
/** A replica that lags answers nothing for a while. So until its first answer, it gets only a few gets, and ever more seldom. */
const probe = { gets: 4, longestPauseMs: 100, maxRounds: 16 };
/** A replica that serves direct gets misses this many in a row hardly ever, even if it is one of five. */
const maxRounds = 120;
const notFound = 404;

/**
 * The sequence numbers that a digest at `last` reads: the newest ones, some of those that a recent catch-up may have
 * brought, and some that are spread over all older ones. A wrong catch-up damages a range, which the sample then meets.
 */
export function sampleUpTo(last: number): readonly number[] {
  const recentEnd = last - partSize;
  const olderEnd = recentEnd - partSize * recentStep;
  const olderStep = Math.max(1, Math.ceil(olderEnd / partSize));

  const part = (end: number, step: number) => Array.from({ length: partSize }, (_, index) => end - index * step);
  return [...part(last, 1), ...part(recentEnd, recentStep), ...part(olderEnd, olderStep)].filter((seq) => seq >= 1);
}

export async function digest(site: DigestSite): Promise<Digest> {
  const state = await stateOf(site);
  const { last_seq: position, first_seq, messages, bytes, num_subjects } = state;
  const sample = await withConnection(site, user, (connection) => readLocally(connection, site, sampleUpTo(position)));

  // A later write may have pushed an old revision of its key out of the sample. Such a digest belongs to no single
  // position, so it gets one that equals no other replica's.
  const { last_seq: positionAfter } = await stateOf(site);
  return {
    position: positionAfter === position ? position : `${position} to ${positionAfter} on ${site.node}`,
    data: { first_seq, messages, bytes, num_subjects, ...sample },
  };
}

async function stateOf({ group, admin, signal }: DigestSite) {
  const { streams } = await jetStreamAt(admin, signal);
  const stream = streams.find(({ name }) => name === streamNameOf(group));
  if (stream === undefined) throw new Error(`the server has no stream ${streamNameOf(group)}`);
  return stream.state;
}

/** Reads the messages with these sequence numbers from the connected server's own replica. */
async function readLocally(connection: NatsConnection, { group, signal }: DigestSite, sequences: readonly number[]) {
  const inbox = createInbox(localPrefix);
  const answers = new Map<number, Msg>();
  connection.subscribe(`${inbox}.*`, {
    callback(error, answer) {
      if (error === null) answers.set(Number(answer.subject.slice(inbox.length + 1)), answer);
    },
  });

  for (let round = 0; answers.size < sequences.length; round += 1) {
    const isProbing = answers.size === 0;
    if (round === (isProbing ? probe.maxRounds : maxRounds))
      throw new Error(`this server's replica of ${streamNameOf(group)} does not answer direct gets yet`);

    const missing = sequences.filter((seq) => !answers.has(seq));
    for (const seq of isProbing ? Array.from({ length: probe.gets }, () => missing[0]) : missing)
      connection.publish(`$JS.API.DIRECT.GET.${streamNameOf(group)}`, JSON.stringify({ seq }), {
        reply: `${inbox}.${seq}`,
      });
    await connection.flush();
    const pauseMs = answers.size === 0 ? Math.min(resendMs * 2 ** round, probe.longestPauseMs) : resendMs;
    await elapse(pauseMs, undefined, { signal });
  }

  return Object.fromEntries([...answers].map(([seq, answer]) => [`message ${seq}`, summaryOf(answer)]));
}

/** The subject of a message and a checksum of its body. Null if it is absent. */
function summaryOf({ headers, data }: Msg): JsonValue {
  if (headers?.code === notFound) return null;
  if (headers?.has("Nats-Sequence") !== true) throw new Error(`a direct get failed: ${headers?.status}`);

  return `${headers.get("Nats-Subject")} ${crc32(data)}`;
}
