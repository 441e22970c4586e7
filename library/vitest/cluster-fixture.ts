// A cluster that a test controls, with recording clients, confirmed kills and a report on failure.
import { rmSync } from "node:fs";
import { rebuildReport, type PlanFields } from "../../campaign/index.js";
import { UsageError, createRandom, type Random } from "../../common/index.js";
import {
  createRunDirectory,
  describeEnvironment,
  historyHeader,
  runIdOf,
  storeVerdict,
  writeJson,
  type Plan,
} from "../../run/index.js";
import { parsePlanFile, prepareRun } from "../../plan/index.js";
import { judge } from "../../checker/index.js";
import {
  connectTo,
  nodesOn,
  Readiness,
  servingOf,
  type Cluster,
  type ClusterEvent,
  type NodeName,
} from "../../cluster/index.js";
import { FileSink, Recorder, systemClock, type HistoryEvent } from "../../history/index.js";
import { TestClient } from "./test-client.js";

export interface ClusterFixture {
  /** From `MINOS_SEED`, or drawn. */
  readonly seed: number;
  /** A random generator that `seed` makes repeatable. */
  readonly random: Random;
  /** The nodes that faults target. */
  readonly nodes: readonly NodeName[];
  /** Those that take clients: the nodes, unless the system names others. */
  readonly servers: readonly NodeName[];
  /** The underlying cluster. Its faults are not confirmed: the test must check their effect. */
  readonly control: Cluster;
  /** Creates a sequential client of one server. It stays there, unless it routes. At most 1,000 per test. */
  client(server: string): TestClient;
  /** Resolves when the node's process is seen to be gone. */
  kill(node: string): Promise<void>;
  /** Resolves when the node says that it is ready. */
  start(node: string): Promise<void>;
  /** What the clients saw so far; for `expect`. */
  history(): readonly HistoryEvent[];
}

export interface BootInput {
  readonly plan: PlanFields;
  readonly results: string;
  /** Null: one is drawn. */
  readonly seed: number | null;
  readonly signal: AbortSignal;
}

const maxClients = 1_000;
const confirmWithinMs = 10_000;
const pollEveryMs = 20;

/** Rejects with UsageError or ClusterError; then nothing is left behind. */
export async function bootFixture({ plan: fields, results, seed, signal }: BootInput) {
  const file = parsePlanFile(JSON.stringify(fields), "the plan of clusterTest");
  const flags = { nemesis: "none", name: "vitest", ...(seed === null ? {} : { seed }) };
  const prepared = await prepareRun({ flags, file }, { toxiproxy: null, baseImage: null });
  const { provenance, system, workload, on } = prepared;
  if (on.isVirtual === true)
    throw new UsageError("clusterTest: a simulated cluster runs in virtual time", "campaign(…) runs in simulation");
  const plan: Plan = { ...prepared.plan, concurrency: maxClients };
  const directory = createRunDirectory(results, plan.name, new Date());
  const runId = runIdOf(directory, plan.seed);
  const cluster = await on.create({
    system,
    nodes: nodesOn(on, plan.nodes),
    replication: plan.replication,
    runId,
    directory: directory.path,
  });
  const trouble: string[] = [];
  cluster.onEvent((event) => trouble.push(...troubleOf(event)));
  try {
    writeJson(directory.planFile, plan);
    writeJson(directory.environmentFile, describeEnvironment(prepared, null, provenance));
    await cluster.boot(signal);
  } catch (error) {
    await cluster.teardown();
    throw error;
  }
  const recorder = new Recorder({
    clock: systemClock(),
    sink: new FileSink(directory.historyFile),
    header: historyHeader({ ...prepared, plan }, runId, new Date()),
  });
  const { servers, clientsRoute } = servingOf(system, cluster.nodes);
  const clients: TestClient[] = [];
  const stop = new AbortController();

  const fixture: ClusterFixture = {
    seed: plan.seed,
    random: createRandom(plan.seed, "vitest"),
    nodes: cluster.nodes,
    servers,
    control: cluster,
    client(asked) {
      if (!servers.some((server) => server === asked) && system.servers !== undefined)
        throw new Error(`"${asked}" gets no clients; these do: ${servers.join(", ")}`);
      const node = nodeOf({ nodes: servers }, asked);
      if (clients.length >= maxClients) throw new Error(`more than ${maxClients} clients in one test`);
      const client = new TestClient({
        node: clientsRoute ? null : node,
        thread: clients.length,
        threads: maxClients,
        recorder,
        timeoutMs: plan.operation_timeout_ms,
        connect: () => connectTo(cluster, system, node, stop.signal),
      });
      clients.push(client);
      return client;
    },
    kill: async (asked) => kill(cluster, nodeOf(cluster, asked)),
    start: async (asked) => start(cluster, nodeOf(cluster, asked), system.timing.bootTimeoutMs),
    history: () => [...recorder.history.events],
  };

  return {
    fixture,

    /** Tears the cluster down and returns its problems. Call it only once. */
    async end(): Promise<readonly string[]> {
      stop.abort();
      for (const client of clients) client.close();
      const { leftBehind } = await cluster.teardown();
      recorder.close();
      return [...trouble, ...leftBehind.map((what) => `left behind: ${what}`)];
    },

    /** Judges the history and writes the report. Returns its path, or null on failure. */
    keep(): string | null {
      const verdict = judge({
        mode: "history",
        events: recorder.history,
        checker: workload.checker,
        initial: system.initialValue,
        corruptions: { count: 0 },
        warnings: [...trouble, "the clients and faults of this run were a test's own"],
      });
      storeVerdict(directory, verdict);
      try {
        rebuildReport(directory);
        return directory.reportFile;
      } catch {
        // The test has failed already, for a reason of its own; the history is kept.
        return null;
      }
    },

    discard: (): void => rmSync(directory.path, { recursive: true, force: true }),
  };
}

/** Describes an unexpected event. */
function troubleOf(event: ClusterEvent): readonly string[] {
  switch (event.type) {
    case "exited":
      return event.expected ? [] : [`${event.node} ended by itself (${event.signal ?? `exit code ${event.code}`})`];
    case "panic":
      return [`${event.node} says in its log: ${event.line}`];
    case "proxy-died":
    case "error":
      return [event.detail];
    case "protocol-error":
      return [event.message];
    case "assertion":
      return event.state === "failed" ? [`${event.node} failed the assertion ${event.line}`] : [];
    case "output":
    case "started":
    case "server-replaced":
    case "notice":
      return [];
  }
}

function nodeOf({ nodes }: Pick<Cluster, "nodes">, asked: string): NodeName {
  const node = nodes.find((name) => name === asked);
  if (node === undefined) throw new Error(`no node is called "${asked}"; there are ${nodes.join(", ")}`);
  return node;
}

async function kill({ processes }: Cluster, node: NodeName): Promise<void> {
  const { incarnation } = await processes.observe(node);
  await processes.kill(node);
  const isGone = await holdsWithin(confirmWithinMs, async () => {
    const now = await processes.observe(node);
    return now.state === "exited" && (now.incarnation === null || now.incarnation === incarnation);
  });
  if (!isGone) throw new Error(`within ${confirmWithinMs / 1000} s nothing showed that ${node} is gone`);
}

async function start(cluster: Cluster, node: NodeName, bootTimeoutMs: number): Promise<void> {
  await cluster.processes.start(node);
  const readiness = new Readiness();
  const withinMs = Math.max(confirmWithinMs, bootTimeoutMs);
  const ask = () => readiness.isReady(cluster.status(node, AbortSignal.timeout(1_000)));
  if (!(await holdsWithin(withinMs, ask))) throw new Error(readiness.message(node, withinMs));
}

async function holdsWithin(ms: number, holds: () => Promise<boolean>): Promise<boolean> {
  const beganMs = performance.now();
  while (!(await holds())) {
    if (performance.now() - beganMs > ms) return false;
    await new Promise((resolve) => setTimeout(resolve, pollEveryMs));
  }
  return true;
}
