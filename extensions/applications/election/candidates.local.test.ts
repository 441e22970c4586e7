// Tests the faults of candidates with real relays. Each candidate is a socket, and its server echoes what it gets.
import { once } from "node:events";
import { connect, createServer, type AddressInfo } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { nodeName, Relay } from "../../../cluster/index.js";
import type { CandidateTrouble } from "../../../nemesis/index.js";
import { ClientFaults } from "../../../run/execute/client-faults.js";
import { LoadChanges } from "../../../run/execute/load/load-changes.js";
import { Candidates } from "./candidates.js";

const node = nodeName("n1");
const leaseMs = 1_000;

/** Two candidates behind their relays. The first one leads. */
async function election() {
  const arrived: string[] = [];
  const server = createServer((socket) => {
    socket.on("error", () => undefined);
    socket.on("data", (bytes) => {
      arrived.push(String(bytes));
      socket.write(bytes);
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());

  const time = { nowMs: 0 };
  const clock = { now: () => 0, at: () => () => undefined };
  const driver = { ...clock, invoke: () => undefined, retire: () => undefined };
  const load = new LoadChanges({ driver, seed: 0, operationTimeoutMs: 1, serversOf: () => [node] });
  const context = { leaseMs, hasRelays: true, nowMs: () => time.nowMs, record: () => undefined };
  const faults = new ClientFaults(
    load,
    vi.fn<() => void>(),
    undefined,
    (ofClients) => new Candidates({ ...context, ...ofClients }),
  );

  async function candidateOf(thread: number) {
    const relay = new Relay();
    const socket = connect(await relay.listen({ host: "127.0.0.1", port: (server.address() as AddressInfo).port }));
    onTestFinished(() => relay.close());
    const answers: string[] = [];
    socket.on("error", () => undefined).on("data", (bytes) => answers.push(String(bytes)));

    function ask() {
      const question = faults.background?.begin({ thread, process: thread, node });
      if (question?.relayed !== undefined) relay.carry(question.relayed);
      question?.pause?.onPaused();
      question?.completed({
        outcome: "ok",
        output: thread === 0 ? 1 : null,
        error: null,
        attempts: 1,
        systemIndex: null,
      });
      return question;
    }
    return { socket, answers, ask };
  }

  const leader = await candidateOf(0);
  const follower = await candidateOf(1);
  for (const candidate of [leader, follower]) candidate.ask();

  /** Begins a fault, and lets the leader renew its lease until the fault has hit it. Returns the number of renewals. */
  async function hitLeader(trouble: CandidateTrouble): Promise<number> {
    faults.trouble([node], trouble);
    let sent = 0;
    await vi.waitFor(
      () => {
        follower.ask();
        leader.ask();
        if (faults.counts(node).broken > 0) return;
        if (leader.answers.length === sent) {
          leader.socket.write("renew");
          sent += 1;
        }
        throw new Error("no connection was broken yet");
      },
      { interval: 5, timeout: 20_000 },
    );
    return sent;
  }
  return { faults, leader, follower, arrived, time, hitLeader };
}

test("a stall hits only the leader, whose later requests arrive when it ends", async () => {
  const { faults, leader, follower, arrived, time, hitLeader } = await election();
  await hitLeader({ how: "break", fault: "silent-connections" });

  time.nowMs += leaseMs;
  leader.ask();
  leader.socket.write("later");
  follower.socket.write("acquire");
  await vi.waitFor(() => expect(follower.answers).toEqual(["acquire"]));
  expect(arrived.join()).not.toContain("later");

  faults.trouble([node], null);
  await vi.waitFor(() => expect(arrived.join()).toContain("later"));
});

test("a stall that begins with an answer lets that answer through within the lease", async () => {
  const { faults, leader, arrived, time, hitLeader } = await election();
  // The breaks are drawn from a fixed seed, whose first stall begins with an answer.
  const sent = await hitLeader({ how: "break", fault: "silent-connections" });
  expect([arrived.length, leader.answers.length]).toEqual([sent, sent - 1]);

  time.nowMs += leaseMs;
  leader.ask();

  await vi.waitFor(() => expect(leader.answers).toHaveLength(sent));
  expect(faults.counts(node).broken).toBe(1);
});

test("a late request arrives when its fault ends, although its connection is closed", async () => {
  const { faults, leader, arrived, hitLeader } = await election();
  const sent = await hitLeader({ how: "break", fault: "late-requests" });
  await vi.waitFor(() => expect(leader.socket.destroyed).toBe(true));
  expect(arrived).toHaveLength(sent - 1);

  faults.trouble([node], null);

  await vi.waitFor(() => expect(arrived).toHaveLength(sent));
});

test("a leader that sends nothing through its relay is reported, so that the fault does not count", async () => {
  const { faults, leader, time } = await election();
  faults.trouble([node], { how: "break", fault: "silent-connections" });
  leader.ask();

  time.nowMs += 2 * leaseMs;
  leader.ask();

  expect(faults.counts(node)).toMatchObject({ broken: 0, bypassed: 1, relayProblem: expect.any(String) as string });
});

test("a pause of a follower spares the leader, and ends with its fault", async () => {
  const { faults, leader, follower } = await election();
  faults.trouble([node], { how: "pause", candidate: "follower" });

  expect(leader.ask()?.pause).toBeUndefined();
  const pause = follower.ask()?.pause;
  expect(pause?.until.aborted).toBe(false);

  faults.trouble([node], null);
  expect(pause?.until.aborted).toBe(true);
});
