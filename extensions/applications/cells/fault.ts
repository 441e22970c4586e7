// The fault `cells`. A relay resets the connections when it comes and when it goes, so all cells of a run are one long fault.
import * as v from "valibot";
import { ClusterError, partOf, type Cluster, type NodeName } from "../../../cluster/index.js";
import { confirmGathered, defineKind, fields, type Action, type NodeControl } from "../../../nemesis/index.js";
import { partsOf } from "../../../workloads/index.js";
import { latenessMsOf } from "../webhooks/sender.js";
import { breakages, type Cell } from "./cell.js";
import { Bench, CellsStopped, type BenchParts } from "./live/bench.js";
import { Hits } from "./live/hits.js";
import { learnWays, untilIdle } from "./live/learn.js";
import { hasArrived, tidyUpMs } from "./live/round.js";
import { Stages } from "./live/stages.js";
import type { UsualWay } from "./matrix/ways.js";
import { partsOfRuns } from "./observer.js";

const { listOf, name, names, object, oneOf, optional, whole } = fields;

const maxListedCells = 200;
const shown = optional(name, "What people read in place of the kind.");
const step = object({ caller: name, server: name, kind: name, shown, nth: whole(1) });
const hit = object({ step, how: oneOf(breakages) });

/** Parses a cell, as a plan lists it. */
export const cellSchema = object({
  hits: v.pipe(listOf(hit, 2), v.minLength(1, "expected one or two hits")),
  variant: optional(
    object({ modulus: optional(whole(2), "Without this, the values are keys."), values: names("values") }),
    "The id has one of these keys, or leaves one of these remainders.",
  ),
  under_load: optional(v.literal(true, "expected true"), "Other ids are under way beside the cell's."),
});

/** A held answer outlasts a lease, so that another worker has the time to take its work over. */
const hold = { minMs: 3_000, leases: 1.5 };
/** A wait in vain that the client can end takes about this long. */
const settledWaitMs = 10_000;

interface Request {
  readonly for_ms?: number;
  readonly depth?: number;
  readonly around?: readonly string[];
  readonly cells?: readonly Cell[];
}

function partsOfRun(cluster: Cluster): BenchParts {
  const parts = partsOfRuns.get(partOf(cluster, "serviceConnections").trace);
  if (parts === undefined) throw new ClusterError("the fault cells needs a trial of its own, and the workload effects");
  return parts;
}

class CellsAction implements Action {
  readonly hasSteps = true;
  readonly callMustSucceed = true;
  #ways: readonly UsualWay[] = [];
  #begun: { parts: BenchParts; hits: Hits; callers: readonly NodeName[] } | undefined;

  constructor(private readonly request: Request) {}

  async begin(cluster: Cluster, control: NodeControl): Promise<void> {
    const parts = partsOfRun(cluster);
    const { ids, load, context, workload } = parts;
    const hits = new Hits({
      cluster,
      control,
      ids,
      recording: context.recording,
      holdMs: Math.max(hold.minMs, hold.leases * (context.system.timing.leaseMs ?? 0)),
      lateMs: latenessMsOf(context.system.timing.leaseMs),
      isUnderWay: (followed) => !hasArrived(followed, this.#ways) || ids.nowMs() - followed.seenMs < tidyUpMs,
    });

    const callers = [...new Set(partOf(cluster, "serviceConnections").links.map(({ from }) => from))];
    this.#begun = { parts, hits, callers };
    load.isUnderControl = true;
    load.mustWait = () => workload.options.nodes.some((node) => hits.isRestarting(node));
  }

  async untilDone(stopped: AbortSignal): Promise<void> {
    if (this.#begun === undefined) return;

    const { parts, hits, callers } = this.#begun;
    const { recording, system } = parts.context;
    const { for_ms: budgetMs = 0, depth = 2, around, cells } = this.request;
    const bench = new Bench(parts, stopped);
    const endMs = bench.nowMs() + budgetMs;
    const repair = async (): Promise<void> => {
      recording.note("the application has stopped working, so Minos restarts its services before the next cell");
      await Promise.all(callers.map((node) => hits.kill(node)));
      await bench.until(() => hits.isCalm, Infinity);
    };

    try {
      await untilIdle(bench);
      await hits.begin();
      this.#ways = await learnWays(bench, cells);
      if (this.#ways.length === 0) throw new CellsStopped("Minos saw no step of a healthy id");

      const waitMs = system.functions.includes("settled") ? Math.min(settledWaitMs, bench.boundMs) : bench.boundMs;
      const stages = new Stages({ bench, hits, ways: this.#ways, recording, endMs, waitMs, repair });
      await (cells === undefined ? stages.explore(depth, around) : stages.repeat(cells));
    } catch (error) {
      if (!(error instanceof CellsStopped)) throw error;
      if (!stopped.aborted) recording.note(`the cells end early, because ${error.message}`);
    }
  }

  async end(): Promise<void> {
    await this.#begun?.hits.end().finally(() => this.#begun?.parts.load.release());
  }

  /** Each hit is its own evidence, and the checker asks for one. */
  readonly confirmOn = () => confirmGathered(() => ({ confirmed: true, evidence: {} }));
  readonly confirmOff = this.confirmOn;
}

export const cellsFault = defineKind("cells", {
  fields: {
    depth: optional(whole(1, 2), "With 1, each id gets a single hit, and no other load runs beside it. Default: 2."),
    around: optional(
      names("kinds of requests, or routes"),
      "Only the steps of these kinds and their neighbours are broken.",
    ),
    cells: optional(listOf(cellSchema, maxListedCells), "Only these cells are tried, each with three ids."),
  },
  description:
    "Learns the steps of a healthy id, and breaks each step in each way with a fresh id. The fault ends when that is done, and `for_ms` is the time that it may take. See [the matrix](applications.md#the-matrix).",
  confirmedOn: "the load has stopped, and each hit is recorded when it lands",
  confirmedOff: "the killed nodes are ready, and the links are direct again",
  title: () => "the matrix of steps",
  begins: () => "Minos begins to break single steps of single ids",
  ends: () => "Minos stops breaking single steps",
  phrase: () => "broke single steps of single ids",
  layer: "clients",
  needs: ["service-connections", "kill"],
  needsOfSystem: "a compose file in which one service calls another, and a client with the function `submit`",
  onlyByName: true,
  worksWithoutLoad: true,
  problems: ({ target }, { workload }) => [
    ...(target.by === "all" ? [] : ['the cells follow an id through all nodes, so give them the target { by: "all" }']),
    ...(workload === undefined || (partsOf(workload).length === 1 && workload.awaitsEffects === true)
      ? []
      : ["the cells need the workload effects, with no other beside it"]),
  ],
  plan: (fault) => ({ type: "planned", targets: [], action: Object.assign(new CellsAction(fault), { nodes: [] }) }),
});
