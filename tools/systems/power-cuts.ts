// Counts the acknowledged writes that local nodes lose in power cuts. It needs root.
//   npx tsx tools/systems/power-cuts.ts --system nats [--system-version V] [--set A=B]
//     [--mutant M21] [--cuts 50] [--seed 1] [--control]
import { randomUUID } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import "../../extensions/install.js";
import { withBug, systemNamed } from "../../plan/index.js";
import {
  capabilitiesOf,
  nodeNames,
  type Cluster,
  type GroupLayout,
  type NodeName,
  type System,
  type Capabilities,
} from "../../cluster/index.js";
import { createRandom } from "../../common/index.js";
import { itemAt } from "../../history/index.js";
import { createLocalCluster } from "../../cluster/local/index.js";
import {
  agreedLeader,
  builtInKinds,
  createExecutor,
  faults as faultsOf,
  limitsOf,
  stepsOf,
  trialsIn,
  type Step,
} from "../../nemesis/index.js";
import { asRegisters } from "../../system/testing/as-registers.js";
import { WriteTracker } from "./write-tracker.js";

export interface PowerCutOptions {
  readonly cuts: number;
  /** Flushes each disk before its cut. */
  readonly control?: boolean;
  readonly seed?: number;
  readonly log?: (line: string) => void;
}

export interface PowerCutRow {
  /** Cuts that their markers confirmed. A cut of all nodes counts once. */
  confirmedCuts: number;
  acknowledged: number;
  /** A reader twice answered without the write, or the queue was empty without it. */
  lost: number;
  /** Neither found nor lost, because the system did not answer any more. */
  unreadable: number;
  /** Nodes that did not get ready again. */
  nodesNotBack: number;
  /** Clusters that lost a node or stopped serving. A new cluster takes the remaining cuts. */
  brokenClusters: number;
}

/** The nodes that must have every write. The first is the leader, if there is one. */
type Readers = readonly [NodeName, ...NodeName[]];

const never = new AbortController().signal;
/** Each cut follows this many fresh acknowledgements at once, and the writers go on. */
const writesBeforeCut = 20;
const pollMs = 200;
const statusTimeoutMs = 2_000;

/** Three nodes, unless the system is a single server. */
const groupOf = (system: System): GroupLayout => ({
  group: 0,
  members: nodeNames(system.refuses(3, 3) === null ? 3 : 1),
});

/** Rejects if the machine fails. It tries at most twice the cuts, so read `confirmedCuts`. */
export async function measurePowerCuts(system: System, options: PowerCutOptions): Promise<PowerCutRow> {
  const row = { confirmedCuts: 0, acknowledged: 0, lost: 0, unreadable: 0, nodesNotBack: 0, brokenClusters: 0 };
  const nodes = groupOf(system).members;
  let faults: Step[] | undefined;
  do {
    const directory = await mkdtemp(join(tmpdir(), "minos-power-cuts-"));
    const runId = `power-cuts-${randomUUID().slice(0, 8)}`;
    const cluster = createLocalCluster({
      system,
      nodes,
      replication: nodes.length,
      runId,
      directory,
      prepare: ["power-cut"],
    });
    const attempt = new Attempt(system, cluster, options, row);
    await cluster.boot(never);
    faults ??= drawCuts(system, capabilitiesOf(cluster, system), options);
    let isClean: boolean;
    try {
      isClean = await attempt.perform(faults);
    } finally {
      await cluster.teardown();
    }
    if (isClean) await rm(directory, { recursive: true });
    else options.log?.(`logs and data: ${directory}`);
  } while (row.confirmedCuts < options.cuts && faults.length > 0);
  return row;
}

/** Five, so that they do not keep step with the sequences. */
const fates = ["zero", "tear", "drop", "tear", "zero"] as const;

/**
 * The sequences of `--nemesis power-cut`, with each fate of unsynced data in turn. Each starts at once, so the drawn
 * times do not matter.
 */
export function drawCuts(system: System, capabilities: Capabilities, options: PowerCutOptions): Step[] {
  const { cuts, control = false, seed = 1 } = options;
  const times = { timeLimitMs: (cuts + 3) * 10_000, operationTimeoutMs: 700, electionTimeoutMs: 0 };
  const group = groupOf(system);
  const layout = { nodes: group.members, groups: [group] };
  const schedule = faultsOf("power-cut").draw(seed, {
    system,
    kinds: builtInKinds(),
    capabilities,
    ...layout,
    ...times,
  });
  return trialsIn(schedule)
    .flatMap(stepsOf)
    .flatMap((fault) => (system.needsSurvivor === true ? ofOneNode(fault) : [fault]))
    .slice(0, 2 * cuts)
    .map((fault, index) => ({ ...fault, flush: control, unsynced: itemAt(fates, index % fates.length) }));
}

/** Each sequence takes all nodes down. This keeps the cut of one node, without the kills around it. */
function ofOneNode(fault: Step): readonly Step[] {
  if (!("behind_ms" in fault)) return [];
  const { behind_ms: _behindMs, ...alone } = fault;
  return [alone];
}

/** The cuts of one cluster. It adds its counts to `row`. */
class Attempt {
  readonly #tracker: WriteTracker;
  readonly #patienceMs: number;
  readonly #group: GroupLayout;
  #failure: string | null = null;

  constructor(
    private readonly system: System,
    private readonly cluster: Cluster,
    private readonly options: PowerCutOptions,
    private readonly row: PowerCutRow,
  ) {
    this.#group = groupOf(system);
    this.#patienceMs = Math.max(20_000, system.defaults?.recovery_bound_ms ?? 0);
    this.#tracker = new WriteTracker({ system: asRegisters(system), cluster, patienceMs: this.#patienceMs });
    cluster.onEvent((event) => {
      if (event.type === "proxy-died" || (event.type === "error" && event.endsRun)) this.#failure ??= event.detail;
    });
  }

  /** Takes cuts from the list until the cluster breaks. Returns whether all went well. */
  async perform(faults: Step[]): Promise<boolean> {
    const { row, options } = this;
    const tracker = this.#tracker;
    const nodes = this.#group.members;
    let readers: Readers | null = null;
    let isWhole = true;
    while (isWhole && row.confirmedCuts < options.cuts) {
      const fault = faults.shift();
      if (fault === undefined) break;
      readers = await tracker.whileWriting(() => this.#cut(fault));
      if (readers !== null) await tracker.check(readers);
      if (this.#failure !== null) throw new Error(this.#failure);
      if (tracker.acknowledged === 0) throw new Error(`${this.system.name} acknowledged no write`);
      const isBack = await this.#until(async () => ((await this.#ready()).length === nodes.length ? true : null));
      if (isBack === null) row.nodesNotBack += nodes.length - (await this.#ready()).length;
      // If one node does not serve, the cut of another would take the majority.
      const lacksSurvivor = this.system.needsSurvivor === true && tracker.idsOf("unread").length > 0;
      isWhole = readers !== null && isBack !== null && !lacksSurvivor;
      const lost = row.lost + tracker.idsOf("lost").length;
      options.log?.(
        `${row.confirmedCuts} cuts, ${lost} of ${row.acknowledged + tracker.acknowledged} lost: ${JSON.stringify(fault)}`,
      );
    }
    tracker.markUncertain();
    if (readers !== null) await tracker.check((await this.#readers()) ?? readers);
    row.acknowledged += tracker.acknowledged;
    row.lost += tracker.idsOf("lost").length;
    row.unreadable += tracker.idsOf("unread").length;
    if (!isWhole) row.brokenClusters += 1;
    return isWhole && tracker.idsOf("found").length === tracker.acknowledged;
  }

  /** Returns the readers after the cut, or null if the system does not serve. */
  async #cut(fault: Step): Promise<Readers | null> {
    const readers = await this.#untilServing(writesBeforeCut);
    if (readers === null) return null;
    await createExecutor({
      kinds: builtInKinds(),
      cluster: this.cluster,
      trials: [{ family: "power-cut", at_ms: 0, sequences: [{ steps: [fault] }] }],
      timeLimitMs: Infinity,
      // This class waits for the system by itself.
      hooks: { untilServed: async () => true },
      random: createRandom(this.options.seed ?? 1, `cut ${this.row.confirmedCuts}`),
      limits: { ...limitsOf(this.system.timing), pollMs },
      groups: () => [this.#group],
      leaderOf: () => readers[0],
      record: ({ stage, evidence }) => {
        if (stage === "confirmed-on") this.row.confirmedCuts += 1;
        if (stage === "unconfirmed" || stage === "void") this.options.log?.(`${stage}: ${JSON.stringify(evidence)}`);
      },
    }).run(never);
    // A node that exited while it was alone gets a second start.
    await this.cluster.healEverything();
    return this.#untilServing(this.#group.members.length + 1);
  }

  /** Waits for more acknowledgements, and returns the readers. */
  #untilServing(writes: number): Promise<Readers | null> {
    const enough = this.#tracker.acknowledged + writes;
    return this.#until(async () => (this.#tracker.acknowledged < enough ? null : this.#readers()));
  }

  async #until<T>(probe: () => Promise<T | null>): Promise<T | null> {
    for (const giveUpMs = performance.now() + this.#patienceMs; performance.now() < giveUpMs; await elapse(pollMs)) {
      const found = await probe();
      if (found !== null) return found;
    }
    return null;
  }

  /** The leader. Without leaders, any node may be asked, so all ready ones are. */
  async #readers(): Promise<Readers | null> {
    const ready = await this.#ready();
    const [first = null, ...others] =
      this.system.electsLeaders === false ? ready.map(({ node }) => node) : [agreedLeader(ready, this.#group)];
    return first === null ? null : [first, ...others.filter((node) => node !== null)];
  }

  /** The statuses of the nodes that are ready. */
  async #ready() {
    const asked = this.#group.members.map((node) =>
      this.cluster.status(node, AbortSignal.timeout(statusTimeoutMs)).catch(() => null),
    );
    return (await Promise.all(asked)).flatMap((status) => (status?.ready === true ? [status] : []));
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const text = { type: "string" } as const;
  const { values } = parseArgs({
    options: {
      system: text,
      "system-version": text,
      set: text,
      mutant: text,
      cuts: text,
      seed: text,
      control: { type: "boolean" },
    },
  });
  const { "system-version": version, set: settings, mutant = null, cuts = 50, seed = 1, control = false } = values;
  const system = await systemNamed(values.system ?? "store", {
    ...(version === undefined ? {} : { system_version: version }),
    ...(settings === undefined && mutant === null ? {} : { settings: withBug(settings, mutant) }),
  });
  // The cluster kills its nodes at an exit, but not at a signal.
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(130));
  const row = await measurePowerCuts(system, { cuts: Number(cuts), seed: Number(seed), control, log: console.error });
  console.log(JSON.stringify(row));
}
