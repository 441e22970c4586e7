// Asks the leader of a stream for its summary. A new leader is asked the moment that it announces itself, because it may
// serve before it has applied its log.
//
// A deposed leader gives old answers too, and NATS allows that. So an old answer counts only if an election was announced
// after the question, and the leader then finds the missing messages in its own log. A deposed leader may also commit its
// last messages late, but its election came before them.
//
//   acknowledged    first answer    a later answer of the same term
//   message 7       up to 6         up to 6, or none                   the leader may be deposed
//   message 7       up to 6         up to 7                            the leader has served too early
import { setTimeout as elapse } from "node:timers/promises";
import { answerFor, ask, errorCodes, fromLeader, hasCode, summaryIn } from "./api.js";
import type { StreamInfo, StreamSite } from "./api.js";
import { firstResultOf, type ServerConnection } from "./connections.js";
import type { LeaderSummary, Progress } from "./messages.js";

/** The pauses before the further questions to a leader that lacks messages. */
const pausesMs = [10, 40, 150];

/** Resolves with the first answer of a leader, or with null if a server says that the stream does not exist. */
export async function leaderSummary(site: StreamSite, known: Progress | null): Promise<LeaderSummary | null> {
  const answer = await firstAnswer(site).catch(answerFor(errorCodes.streamNotFound, null));
  if (answer === null) return null;

  const summary = summaryIn(answer.info);
  if (!answer.followsElection || known === null) return summary;
  if (summary.life !== known.life || summary.last >= known.last) return summary;

  const hasCaughtUp = await catchesUpAsLeader({ ...site, connection: answer.connection }, answer.info, known);
  return hasCaughtUp ? { ...summary, lastOfSameTerm: known.last } : summary;
}

const askLeader = async (site: StreamSite): Promise<StreamInfo> =>
  fromLeader(await ask<StreamInfo>(site, "STREAM.INFO"), site);

interface Answer {
  readonly info: StreamInfo;
  readonly connection: ServerConnection;
  /** Whether the question was asked because a leader had announced itself. */
  readonly followsElection: boolean;
}

/** Any other error than an absent stream mostly means that there is no leader. The wait for an election then goes on. */
function firstAnswer(site: StreamSite): Promise<Answer> {
  return firstResultOf<Answer>((resolve, reject) => {
    const askThrough = (connection: ServerConnection, followsElection: boolean): void =>
      void askLeader({ ...site, connection }).then(
        (info) => resolve({ info, connection, followsElection }),
        (error: unknown) => hasCode(error, errorCodes.streamNotFound) && reject(error),
      );

    askThrough(site.connection, false);
    return site.connection.onElection(site.stream, (connection) => askThrough(connection, true));
  }, site.signal);
}

const termOf = ({ cluster }: StreamInfo): string | undefined =>
  cluster?.leader_since === undefined ? undefined : `${cluster.leader} ${cluster.leader_since}`;

async function catchesUpAsLeader(site: StreamSite, first: StreamInfo, known: Progress): Promise<boolean> {
  if (termOf(first) === undefined) return false;

  for (const pauseMs of pausesMs) {
    await elapse(pauseMs, undefined, { signal: site.signal });
    const later = await askLeader(site);
    if (termOf(later) !== termOf(first)) return false;
    if (later.state.last_seq >= known.last) return true;
  }
  return false;
}
