// The `cluster` that `clusterTest` gives to a test. No workload and no nemesis runs here: the test itself sends the
// operations and kills the nodes. The fixture records what its clients see into a run's folder, as `minos run` does,
// so that a failing test can leave a history and a report.
import { join } from "node:path";
import { rebuildReport } from "../../campaign/index.js";
import { UsageError, createRandom, type Random } from "../../common/index.js";
import {
  clusterOptionsOf,
  createRunDirectory,
  describeEnvironment,
  historyHeader,
  runIdOf,
  storeVerdict,
  writeJson,
  type Plan,
} from "../../run/index.js";
import { parsePlanFile, prepareRun, type WrittenPlan } from "../../plan/index.js";
import { judge } from "../../checker/index.js";
import {
  removeFolderOfRuns,
  connectTo,
  Readiness,
  servingOf,
  type CapabilityName,
  type Cluster,
  type ClusterEvent,
  type NodeName,
  type Parts,
} from "../../cluster/index.js";
import { FileSink, Recorder, systemClock, type HistoryEvent } from "../../history/index.js";
import { bootPrepared } from "./boot.js";
import { TestClient } from "./test-client.js";

/** The parts that each real cluster has. Only containers have `resources` and `packets`. */
type RealPart =
  | "links"
  | "disks"
  | "power"
  | "clocks"
  | "interceptors"
  | "threads"
  | "nodePrograms"
  | "adminActions"
  | "members"
  | "versions";

/** A part whose methods take a node's name as a plain text. Inside Minos, such a name has a type of its own. */
type WithPlainNames<Type> = Type extends NodeName
  ? string
  : Type extends (...args: infer Args) => infer Result
    ? (...args: WithPlainNames<Args>) => Result
    : { [Key in keyof Type]: WithPlainNames<Type[Key]> };

type Control = Omit<Cluster, keyof Parts | "processes" | ByNode> &
  WithPlainNames<Pick<Cluster, "processes" | ByNode> & Partial<Omit<Parts, RealPart>> & Pick<Parts, RealPart>>;
type ByNode = "status" | "clientAddress" | "adminAddress";

/** The `cluster` that each test of `clusterTest` gets. */
export interface ClusterFixture {
  /** The seed of `random`. It comes from the environment variable `MINOS_SEED`, or else is drawn. */
  readonly seed: number;
  /** A random generator that `seed` makes repeatable. */
  readonly random: Random;
  /** The nodes that faults target. */
  readonly nodes: readonly NodeName[];
  /** The nodes that take clients: all nodes, unless the system names other servers. */
  readonly servers: readonly NodeName[];
  /**
   * The underlying cluster, for all other faults (docs/library.md#script-a-scenario). These are not confirmed, so the test must
   * check their effect.
   */
  readonly control: Control;
  /**
   * Creates a client that sends one operation at a time to this server, unless the system's clients choose their
   * servers themselves. A test may have up to 1,000 clients.
   */
  client(server: string): TestClient;
  /** Kills a node, and resolves when its process is seen to be gone. */
  kill(node: string): Promise<void>;
  /** Starts a node again, and resolves when it says that it is ready. */
  start(node: string): Promise<void>;
  /** The events that the clients have recorded so far, as in `expect(cluster.history()).toBeLinearizable(…)`. */
  history(): readonly HistoryEvent[];
}

export interface BootInput {
  readonly plan: WrittenPlan;
  readonly prepare: readonly CapabilityName[] | undefined;
  /** The results folder, in which the test gets a run's folder. */
  readonly results: string;
  /** With null, a seed is drawn. */
  readonly seed: number | null;
  readonly signal: AbortSignal;
}

const maxClients = 1_000;
/** How long `kill` waits for a node to be gone. `start` waits at least this long for a node to be ready. */
const confirmWithinMs = 10_000;
const pollEveryMs = 20;

/**
 * Boots a cluster. Returns the fixture for the test, and the functions that end it. After `end`, call either `keep` or
 * `discard`. Rejects with UsageError or ClusterError, and then leaves no node running.
 */
export async function bootFixture({ plan: fields, prepare, results, seed, signal }: BootInput) {
  const file = parsePlanFile(JSON.stringify(fields), "the plan of clusterTest");
  const flags = { nemesis: "none", name: "vitest", ...(seed === null ? {} : { seed }) };
  const prepared = await prepareRun({ flags, file }, { toxiproxy: null, baseImage: null });
  const { provenance, system, workload, on } = prepared;
  if (on.isVirtual === true)
    throw new UsageError(
      "clusterTest needs real nodes, because a simulated cluster runs in virtual time",
      "use real nodes, or use campaign(…), which can run a simulation",
    );

  // The number of clients is not known in advance, so the plan states the most that a test may have.
  const plan: Plan = { ...prepared.plan, concurrency: maxClients };
  const directory = createRunDirectory(results, plan.name, new Date());
  const runId = runIdOf(directory, plan.seed);
  writeJson(directory.planFile, plan);
  writeJson(directory.environmentFile, describeEnvironment(prepared, null, provenance));

  const options = { ...clusterOptionsOf(prepared), runId, directory: directory.path };
  const create = (capabilities: readonly CapabilityName[]) => on.create({ ...options, prepare: capabilities });
  const problems: string[] = [];

  async function boot(created: Cluster): Promise<void> {
    // A boot that has failed may have left data and problems, which the next one must not inherit.
    problems.length = 0;
    removeFolderOfRuns(join(directory.path, "nodes"));
    created.onEvent((event) => problems.push(...problemsIn(event)));

    await created.boot(signal).catch(async (error: unknown) => {
      await created.teardown();
      throw error;
    });
  }
  const cluster = await bootPrepared({ system, create, boot }, prepare);

  const recorder = new Recorder({
    clock: systemClock(),
    sink: new FileSink(directory.historyFile),
    header: historyHeader({ ...prepared, plan }, runId, new Date()),
  });
  // `clientsRoute` says that the system's clients choose their servers themselves. An operation then has no known node.
  const { servers, clientsRoute } = servingOf(system, cluster.nodes);
  const clients: TestClient[] = [];
  const stop = new AbortController();

  const fixture: ClusterFixture = {
    seed: plan.seed,
    random: createRandom(plan.seed, "vitest"),
    nodes: cluster.nodes,
    servers,
    control: cluster as unknown as Control,
    client(server) {
      if (!servers.some((name) => name === server) && system.servers !== undefined)
        throw new Error(`the node "${server}" does not serve clients; use one of ${servers.join(", ")}`);
      const node = nodeOf({ nodes: servers }, server);
      if (clients.length >= maxClients) throw new Error(`one test can open at most ${maxClients} clients`);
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
    kill: async (node) => kill(cluster, nodeOf(cluster, node)),
    start: async (node) => start(cluster, nodeOf(cluster, node), system.timing.bootTimeoutMs),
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
      return [...problems, ...leftBehind.map((leftover) => `left behind: ${leftover}`)];
    },

    /** Judges the history, and writes the verdict and the report. Returns the report's path, or null if that failed. */
    keep(): string | null {
      const verdict = judge({
        mode: "history",
        events: recorder.history,
        checker: workload.checker,
        initial: system.initialValue,
        corruptions: { count: 0 },
        warnings: [...problems, "the clients and faults of this run were a test's own"],
      });
      storeVerdict(directory, verdict);
      try {
        rebuildReport(directory);
        return directory.reportFile;
      } catch {
        // The test has already failed, and an error about its report would hide why. The history is kept anyway.
        return null;
      }
    },

    /** Removes the run's folder, after a test that has passed. */
    discard: (): void => removeFolderOfRuns(directory.path),
  };
}

/** A sentence for an event that should fail the test, such as a crash. Any other event gives an empty list. */
function problemsIn(event: ClusterEvent): readonly string[] {
  switch (event.type) {
    case "exited":
      return event.expected ? [] : [`${event.node} ended by itself (${event.signal ?? `exit code ${event.code}`})`];
    case "panic":
      if (event.process !== undefined) return [`a process of ${event.node} has crashed: ${event.line}`];
      return [`${event.node} says in its log: ${event.line}`];
    case "proxy-died":
    case "error":
      return [event.detail];
    case "protocol-error":
      return [event.message];
    case "assertion":
      return event.state === "failed" ? [`${event.node} failed the assertion ${event.line}`] : [];
    case "caught-panic":
    case "process-failed":
    case "exits-unseen":
    case "output":
    case "started":
    case "server-replaced":
    case "declared":
    case "notice":
      return [];
  }
}

function nodeOf({ nodes }: Pick<Cluster, "nodes">, wanted: string): NodeName {
  const node = nodes.find((name) => name === wanted);
  if (node === undefined) throw new Error(`no node is called "${wanted}"; the nodes are ${nodes.join(", ")}`);
  return node;
}

/** Kills a node, and waits until the same process (its incarnation) is seen to have exited. */
async function kill({ processes }: Cluster, node: NodeName): Promise<void> {
  const { incarnation } = await processes.observe(node);
  await processes.kill(node);
  const isGone = await holdsWithin(confirmWithinMs, async () => {
    const now = await processes.observe(node);
    return now.state === "exited" && (now.incarnation === null || now.incarnation === incarnation);
  });
  if (!isGone) throw new Error(`Minos could not confirm within ${confirmWithinMs / 1000} s that ${node} is gone`);
}

async function start(cluster: Cluster, node: NodeName, bootTimeoutMs: number): Promise<void> {
  await cluster.processes.start(node);
  const readiness = new Readiness();
  const withinMs = Math.max(confirmWithinMs, bootTimeoutMs);
  const isReady = () => readiness.isReady(cluster.status(node, AbortSignal.timeout(1_000)));
  if (!(await holdsWithin(withinMs, isReady))) throw new Error(readiness.message(node, withinMs));
}

/** Polls a condition. Resolves to false if it does not hold within the limit. */
async function holdsWithin(limitMs: number, holds: () => Promise<boolean>): Promise<boolean> {
  const beganMs = performance.now();
  while (!(await holds())) {
    if (performance.now() - beganMs > limitMs) return false;
    await new Promise((resolve) => setTimeout(resolve, pollEveryMs));
  }
  return true;
}
