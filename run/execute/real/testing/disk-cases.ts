// Shared tests of disk damage on real clusters. The fault is confirmed, the others keep serving,
// and the damaged node refuses with a reason. This does not count as a crash.
import { randomUUID } from "node:crypto";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import {
  nodeNames,
  partOf,
  sparesOf,
  type Cluster,
  type ClusterEvent,
  type ClusterOptions,
  type NodeName,
  type NodeStatus,
  type System,
} from "../../../../cluster/index.js";
import { askOnce } from "../../../../cluster/testing/ask-once.js";
import { createRandom } from "../../../../common/index.js";
import { type JsonValue } from "../../../../history/index.js";
import {
  builtInKinds,
  createExecutor,
  limitsOf,
  trialsOfList,
  type ExecutorLimits,
  type FaultRecord,
  type HealReport,
  type ListedFault,
} from "../../../../nemesis/index.js";
import { withStubs } from "../../../../nemesis/testing/stubbed-cluster.js";
import { expectedGroups } from "../../../prepare/prepare.js";

const nodes = nodeNames(5);
/** A cluster of three, where one may be harmed. */
const three = nodeNames(3);

export interface DamagedCluster {
  readonly cluster: Cluster;
  readonly events: readonly ClusterEvent[];
  /** Carries faults out and heals; `whileOn` runs when each is confirmed. */
  damage(
    faults: readonly ListedFault[],
    options?: {
      readonly limits?: Partial<ExecutorLimits>;
      readonly whileOn?: (fault: number) => Promise<void>;
    },
  ): Promise<{ readonly records: readonly FaultRecord[]; readonly healed: HealReport }>;
  /** Through the first node, again and again until it is answered. */
  put(key: string, value: JsonValue): Promise<void>;
  get(key: string): Promise<JsonValue>;
  isReady(node: NodeName): Promise<boolean>;
  status(node: NodeName): Promise<NodeStatus>;
  log(node: NodeName): Promise<string>;
}

/** A cluster of one group, whose logs hold some batches. */
export async function withStore(
  create: (options: ClusterOptions) => Cluster,
  system: System,
  act: (damaged: DamagedCluster) => Promise<void>,
  nodes: readonly NodeName[] = nodeNames(5),
): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), "minos-disk-"));
  const runId = `disk-${randomUUID().slice(0, 8)}`;
  const cluster = create({ system, nodes, replication: nodes.length - sparesOf(system), runId, directory });
  const events: ClusterEvent[] = [];
  cluster.onEvent((event) => void events.push(event));
  try {
    await cluster.boot(AbortSignal.timeout(60_000));
    const damaged = over(cluster, system, events, directory);
    for (let index = 0; index < 20; index += 1) await damaged.put(`k${index % 4}`, index);
    // A late node has everything in one batch. Each shall have several.
    for (let round = 0; round < 3; round += 1) {
      await damaged.put("k0", `round ${round}`);
      await allDecided(cluster);
    }
    await act(damaged);
  } finally {
    const { leftBehind } = await cluster.teardown();
    await rm(directory, { recursive: true, force: true });
    expect(leftBehind).toEqual([]);
  }
}

/** Waits until all nodes have caught up. */
async function allDecided(cluster: Cluster): Promise<void> {
  const indices = async (): Promise<ReadonlySet<number>> => {
    const statuses = await Promise.all(cluster.nodes.map((node) => cluster.status(node, AbortSignal.timeout(5_000))));
    const members = statuses.filter(({ node, groups }) => groups[0]?.members.includes(node) !== false);
    return new Set(members.map(({ groups }) => groups[0]?.decidedIndex ?? 0));
  };
  await expect.poll(async () => (await indices()).size, { timeout: 20_000 }).toBe(1);
}

function over(cluster: Cluster, system: System, events: readonly ClusterEvent[], directory: string): DamagedCluster {
  const { nodes } = cluster;
  const [reader = expect.fail("no node")] = nodes;
  const ask = async (name: "get" | "put", key: string, input: JsonValue): Promise<JsonValue> => {
    let output: JsonValue = null;
    await expect
      .poll(
        async () => {
          const asked = { function: name, key, input, timeoutMs: 2_000 };
          const reply = await askOnce(cluster, system, reader, asked);
          output = reply.output;
          return reply.outcome;
        },
        { timeout: 20_000 },
      )
      .toBe("ok");
    return output;
  };
  return {
    cluster,
    events,
    put: async (key, value) => {
      await ask("put", key, value);
    },
    get: (key) => ask("get", key, null),
    isReady: (node) =>
      cluster.status(node, AbortSignal.timeout(5_000)).then(
        ({ ready }) => ready,
        () => false,
      ),
    status: (node) => cluster.status(node, AbortSignal.timeout(5_000)),
    log: (node) => readFile(join(directory, "nodes", node, "log.txt"), "utf8"),
    async damage(faults, { limits = {}, whileOn = () => Promise.resolve() } = {}) {
      const records: FaultRecord[] = [];
      const during: Promise<void>[] = [];
      // A disk stays full until `whileOn` has ended, however long that takes.
      const fillDisk = async (node: NodeName, full: boolean): Promise<void> => {
        if (!full) await Promise.allSettled(during);
        await partOf(cluster, "resources").fillDisk(node, full);
      };
      const nemesis = createExecutor({
        kinds: builtInKinds(),
        cluster: withStubs(cluster, { resources: { fillDisk } }),
        trials: trialsOfList(faults),
        timeLimitMs: Infinity,
        hooks: { untilServed: async () => true },
        random: createRandom(1, "nemesis"),
        groups: () => expectedGroups(nodes, nodes.length - sparesOf(system), sparesOf(system)),
        leaderOf: () => null,
        record: (event) => {
          records.push(event);
          if (event.stage === "confirmed-on") during.push(whileOn(event.fault));
        },
        limits: { ...limitsOf(system.timing), ...limits },
      });
      await nemesis.run(AbortSignal.timeout(60_000));
      await Promise.all(during);
      return { records, healed: await nemesis.finalHeal(AbortSignal.timeout(30_000)) };
    },
  };
}

const zeroOn = (node: NodeName): ListedFault => ({
  kind: "damage-file",
  how: "zero",
  file: "wal/#.wal",
  target: { by: "name", nodes: [node] },
  at_ms: 0,
  for_ms: 300,
});

const stagesOf = (records: readonly FaultRecord[], wanted: number): readonly string[] =>
  records.flatMap(({ fault, stage }) => (fault === wanted ? [stage] : []));
const fourStages = ["requested", "confirmed-on", "heal-requested", "confirmed-off"];

/** Two nodes of five lose their disks, one after the other, in one way each. */
export async function showDiskDamage(create: (options: ClusterOptions) => Cluster, system: System): Promise<void> {
  const [, , , n4 = expect.fail("no node"), n5 = expect.fail("no node")] = nodes;
  const wipe: ListedFault = { kind: "wipe-disk", target: { by: "name", nodes: [n4] }, at_ms: 100, for_ms: 300 };
  await withStore(create, system, async (store) => {
    const { records, healed } = await store.damage([zeroOn(n5), wipe], {
      whileOn: (fault) => store.put(`k${fault}`, "while a node is down"),
    });
    for (const fault of [0, 1]) expect(stagesOf(records, fault), JSON.stringify(records)).toEqual(fourStages);
    expect(healed).toEqual({
      healed: true,
      problems: [],
      linksHealed: true,
      corrupt: [n5],
      refused: [
        { node: n4, reason: "it started after wipe-disk of its disk, but did not become ready within 15000 ms" },
        { node: n5, reason: "it refused to start after damage-file of its disk, with exit code 1" },
      ],
    });
    expect([await store.isReady(n4), await store.isReady(n5)]).toEqual([false, false]);
    expect((await store.status(n4)).extra).toMatchObject({ expelled: true });
    expect(await store.log(n5)).toMatch(/FATAL CorruptLogError/);
    expect(store.events).toContainEqual({
      type: "notice",
      detail: expect.stringMatching(/^n5 on its damaged disk: FATAL CorruptLogError/) as string,
    });
    for (const key of ["k0", "k1"]) expect(await store.get(key)).toBe("while a node is down");
    const crashes = store.events.filter(
      (event) => event.type === "panic" || (event.type === "exited" && !event.expected),
    );
    expect(crashes).toEqual([]);
  });
}

/** The store refuses to start without its log. So the node returns only if the file comes back, with its owner. */
export async function showRemoval(create: (options: ClusterOptions) => Cluster, system: System): Promise<void> {
  const [, , n3 = expect.fail("no node")] = three;
  const removal = { ...zeroOn(n3), how: "remove", undo: true } as ListedFault;
  const show = async (store: DamagedCluster): Promise<void> => {
    const { records, healed } = await store.damage([removal]);
    expect(stagesOf(records, 0), JSON.stringify(records)).toEqual(fourStages);
    expect(records.at(-1)?.evidence).toMatchObject({ nodes: { n3: { refused_damage: true } } });
    expect([healed.refused, await store.isReady(n3)]).toEqual([[], true]);
  };
  await withStore(create, system, show, three);
}

/** One node of three is left with the beginning of its log. */
export async function showTruncation(create: (options: ClusterOptions) => Cluster, system: System): Promise<void> {
  const [, , n3 = expect.fail("no node")] = three;
  const cut: ListedFault = {
    kind: "damage-file",
    how: "truncate",
    file: "*.wal",
    target: { by: "name", nodes: [n3] },
    at_ms: 0,
    for_ms: 300,
  };
  await withStore(
    create,
    system,
    async (store) => {
      const { records, healed } = await store.damage([cut], { whileOn: () => store.put("k0", "while it is down") });
      expect(stagesOf(records, 0), JSON.stringify(records)).toEqual(fourStages);
      const reason = "it refused to start after damage-file of its disk, with exit code 1";
      expect(healed.refused).toEqual([{ node: n3, reason }]);
      expect(await store.log(n3)).toMatch(/FATAL CorruptLogError: .*segment 1/);
      expect(await store.get("k0")).toBe("while it is down");
      expect(
        store.events.filter((event) => event.type === "panic" || (event.type === "exited" && !event.expected)),
      ).toEqual([]);
    },
    three,
  );
}
