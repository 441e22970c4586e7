// Plays a leader that lacks an acknowledged message, and shows when its answer counts as that of a hasty new leader.
import { expect, test, vi } from "vitest";
import { inVirtualTime } from "../../../test/testing/clock.js";
import type { StreamSite } from "./api.js";
import type { ServerConnection } from "./connections.js";
import { leaderSummary } from "./leader-info.js";

const known = { life: 1, last: 7 };

const infoOf = (last: number, since = "first term"): string =>
  JSON.stringify({
    config: { subjects: ["stream-0.1.*"] },
    state: { first_seq: 1, last_seq: last, messages: last },
    cluster: { leader: "n1", leader_since: since },
  });

/** A server that gives these answers in turn, and then keeps giving the last. */
function serverWith(answers: string[], onElection: ServerConnection["onElection"] = () => () => undefined) {
  const request = async () => (answers.length > 1 ? answers.shift() : answers[0]);
  return { nats: { info: { cluster: "test" } }, request, onElection } as unknown as ServerConnection;
}

const summaryThrough = (connection: ServerConnection) =>
  inVirtualTime(
    leaderSummary({ stream: "stream-0", connection, signal: new AbortController().signal } as StreamSite, known),
  );

const leaderless = JSON.stringify({ error: { err_code: 10_008, description: "temporarily unavailable" } });

/** A server without a leader. After a while, it tells of the election of one that gives these answers. */
const beforeElectionOf = (answers: string[], stopListening = (): void => undefined) =>
  serverWith([leaderless], (_stream, listener) => {
    setTimeout(() => listener(serverWith(answers)), 300);
    return stopListening;
  });

test("a new leader that gets the message within its term has served too early", async () => {
  const server = beforeElectionOf([infoOf(6), infoOf(6), infoOf(7)]);

  expect(await summaryThrough(server)).toMatchObject({ last: 6, lastOfSameTerm: 7 });
});

test.each([
  ["never gets the message", beforeElectionOf([infoOf(6)])],
  ["has the message only in a later term", beforeElectionOf([infoOf(6), infoOf(7, "second term")])],
  ["was elected before the question", serverWith([infoOf(6), infoOf(7)])],
])("a leader that %s may have been deposed", async (_, server) => {
  expect(await summaryThrough(server)).not.toHaveProperty("lastOfSameTerm");
});

test("without a leader, the next one is asked as soon as it announces itself", async () => {
  const stopListening = vi.fn<() => void>();

  expect(await summaryThrough(beforeElectionOf([infoOf(7)], stopListening))).toMatchObject({ last: 7 });
  expect(stopListening).toHaveBeenCalledOnce();
});
