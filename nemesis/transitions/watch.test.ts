// Tells the watch what three nodes show, in virtual time, and checks which transitions it records.
import { expect, test } from "vitest";
import { nodeNames, type GroupStatus, type NodeName, type System } from "../../cluster/index.js";
import type { FaultStage, Transition } from "../../history/index.js";
import { linksAmong } from "../faults/view.js";
import { createVirtualTime } from "../testing/virtual-time.js";
import { TransitionWatch } from "./watch.js";

const nodes = nodeNames(3);
const [n1, n2, n3] = nodes as readonly [NodeName, NodeName, NodeName];

function createScene(system: Partial<System>, groupCount: number) {
  const time = createVirtualTime();
  const nowNs = (): number => time.nowMs() * 1e6;
  const groups = Array.from({ length: groupCount }, (_, group) => ({ group, members: nodes }));
  const delivered = new Map<string, number>();
  const logs = new Map<NodeName, string[]>(nodes.map((node) => [node, []]));
  const recorded: Transition[] = [];

  const observe = async () =>
    linksAmong(nodes).map((link) => {
      const bytes = delivered.get(`${link.from}>${link.to}`) ?? 0;
      const connections = { openConnections: 1, acceptedConnections: 1, refusedConnections: 0 };
      return { link, offeredBytes: bytes, deliveredBytes: bytes, ...connections };
    });
  const watch = new TransitionWatch({
    system: { timing: { electionTimeoutMs: 500, bootTimeoutMs: 1 }, electsLeaders: true, ...system },
    nodes,
    groups: () => groups,
    leaderOf: () => (system.electsLeaders === false ? null : n1),
    links: { observe },
    newLinesOf: (node) => logs.get(node)?.splice(0) ?? [],
    mayWrite: (name) => name === "put",
    nowNs,
    delay: time.delay,
    record: (transition) => recorded.push(transition),
  });

  /** The node reports the same about each group. */
  const report = (node: NodeName, fields: Partial<GroupStatus>, ready = true): void => {
    const status = { node, ready, groups: groups.map((layout) => ({ ...layout, ...fields })) };
    watch.seeStatus({ node, status, time_ns: nowNs() });
  };
  const ofNode = (node: NodeName) => ({ type: "node", time: nowNs(), node, expected: true }) as const;

  return {
    time,
    watch,
    recorded,
    report,
    allName: (leader: NodeName) => nodes.forEach((node) => report(node, { leader })),
    wait: (ms: number) => time.delay(ms, new AbortController().signal),
    send: (link: string, bytes: number) => delivered.set(link, (delivered.get(link) ?? 0) + bytes),
    log: (node: NodeName, line: string) => logs.get(node)?.push(line),
    start: (node: NodeName) => watch.see({ ...ofNode(node), what: "started", detail: { pid: 1, incarnation: "1" } }),
    exit: (node: NodeName, signal: string | null = "SIGKILL") =>
      watch.see({ ...ofNode(node), what: "exited", detail: { code: null, signal, log_tail: [] } }),
    fault: (kind: string, stage: FaultStage, targets: string[]) =>
      watch.see({ type: "fault", time: nowNs(), fault: 0, stage, kind, spec: { kind }, targets, evidence: {} }),
    acknowledge(count: number, name = "put") {
      for (let index = 0; index < count; index += 1)
        watch.see({ type: "ok", time: nowNs(), process: 0, function: name, key: "k", output: null });
    },
  };
}
type Scene = ReturnType<typeof createScene>;

/** Plays a script, and returns the recorded transitions of one kind. */
async function recordedIn(
  kind: Transition["kind"],
  script: (scene: Scene) => Promise<void> | void,
  { system = {}, groupCount = 1 }: { system?: Partial<System>; groupCount?: number } = {},
): Promise<readonly Transition[]> {
  const scene = createScene(system, groupCount);
  const over = new AbortController();
  const playing = async (): Promise<void> => {
    scene.allName(n1);
    await script(scene);
    await scene.wait(1_500);
    over.abort();
  };

  await scene.time.drive(Promise.all([scene.watch.run(over.signal), playing()]));
  return scene.recorded.filter((transition) => transition.kind === kind);
}

test("an election lasts while members know no leader, and counts once for each group", async () => {
  const script = async ({ exit, report, wait }: Scene): Promise<void> => {
    exit(n1);
    await wait(1_000);
    report(n2, { leader: null });
    await wait(200);
    report(n3, { leader: null });
    await wait(100);
    for (const node of [n2, n3, n2, n3]) report(node, { leader: n3 });
  };

  const elections = await recordedIn("election", script, { groupCount: 2 });

  const election = { node: n3, peers: [n2], began_ns: 1_000e6, ended_ns: 1_200e6, completed: true };
  expect(elections).toMatchObject([0, 1].map((group) => ({ ...election, group })));
});

test("followers that know no leader for a while make no election", async () => {
  const elections = await recordedIn("election", ({ report, allName }) => {
    report(n2, { leader: null });
    report(n3, { leader: null });
    allName(n1);
  });

  expect(elections).toEqual([]);
});

test("the return of a restarted leader is an election only in a system that elects", async () => {
  const script = ({ exit, start, allName }: Scene): void => {
    exit(n1);
    start(n1);
    allName(n1);
  };

  expect(await recordedIn("election", script)).toHaveLength(1);
  expect(await recordedIn("election", script, { system: { electsLeaders: false } })).toEqual([]);
});

test("a start lasts while the node is not ready, and an exit breaks it off", async () => {
  const starts = await recordedIn("start", async ({ exit, start, report, wait }) => {
    start(n3);
    await wait(100);
    exit(n3);
    start(n3);
    await wait(100);
    report(n3, {}, false);
    await wait(100);
    report(n3, {});
  });

  expect(starts).toMatchObject([
    { began_ns: 0, ended_ns: 100e6, completed: false },
    { began_ns: 100e6, ended_ns: 200e6, completed: true },
  ]);
});

test("a stop signal is a shutdown only if the node exits", async () => {
  const shutdowns = await recordedIn("shutdown", async ({ fault, exit, wait }) => {
    fault("terminate", "requested", [n2, n3]);
    await wait(300);
    exit(n2, null);
  });

  expect(shutdowns).toMatchObject([{ node: n2, began_ns: 0, ended_ns: 300e6, completed: true }]);
});

/** Cuts n3 off while operations are acknowledged. After that it gets a handshake, and then so many bytes more than n2. */
const absence =
  (operations: number, burstBytes: number, name = "put") =>
  async ({ fault, acknowledge, send, wait }: Scene): Promise<void> => {
    const links = ["n1>n3", "n2>n3"];
    fault("partition", "requested", links);
    fault("partition", "confirmed-on", links);
    acknowledge(operations, name);
    fault("partition", "heal-requested", links);
    await wait(210);
    send("n1>n3", 50);
    await wait(200);
    send("n1>n3", 3_000 + burstBytes);
    send("n1>n2", 3_000);
  };

test("a catch-up lasts from the first bytes to the end of the burst, also without a leader", async () => {
  const catchUps = await recordedIn("catch-up", absence(5, 9_000), { system: { electsLeaders: false } });

  expect(catchUps).toMatchObject([{ node: n3, peers: [n1], began_ns: 220e6, ended_ns: 420e6, seen_by: "traffic" }]);
});

test("a node that has missed no write, or gets no burst, has not caught up", async () => {
  expect(await recordedIn("catch-up", absence(50, 9_000, "get"))).toEqual([]);
  expect(await recordedIn("catch-up", absence(50, 0), { system: { electsLeaders: false } })).toEqual([]);
});

test("a kill before the burst breaks a catch-up off, and a kill after it does not prolong it", async () => {
  const killedAfter = (burstBytes: number) =>
    recordedIn("catch-up", async (scene) => {
      await absence(50, burstBytes)(scene);
      await scene.wait(90);
      scene.exit(n1);
    });

  expect(await killedAfter(0)).toMatchObject([{ ended_ns: 500e6, completed: false }]);
  expect(await killedAfter(9_000)).toMatchObject([{ ended_ns: 420e6 }]);
});

test("the line of the source and the status of the node are one transfer", async () => {
  const system = { snapshotLines: { sent: /sent (?<group>\d+)/ } };
  const script = async (scene: Scene): Promise<void> => {
    await absence(50, 0)(scene);
    scene.log(n1, "sent 0");
    await scene.wait(90);
    scene.report(n3, { receivesSnapshot: true });
    await scene.wait(100);
    scene.report(n3, { receivesSnapshot: false });
  };

  const transfers = await recordedIn("snapshot-transfer", script, { system });

  expect(transfers).toMatchObject([{ node: n3, peers: [n1], began_ns: 420e6, ended_ns: 500e6, completed: true }]);
});

test("the line that ends a transfer counts only after the one that begins it", async () => {
  const system = { snapshotLines: { receiving: /getting/, received: /in sync/ } };
  const script = async ({ log, wait }: Scene): Promise<void> => {
    log(n2, "in sync");
    log(n3, "getting");
    await wait(300);
    log(n3, "in sync");
  };

  expect(await recordedIn("snapshot-transfer", script, { system })).toMatchObject([{ node: n3, completed: true }]);
});
