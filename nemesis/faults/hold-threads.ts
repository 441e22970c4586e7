// The fault `hold-threads` stops one thread at a time at the entry of a function, while the node's other threads run on.
//
//   thread A   check |-------------- held --------------| act
//   thread B              changes what A has checked
//
// A scheduler may do the same at any moment, so a correct program must bear it. The node stays in service. Like a change
// of the load, the fault therefore names no target in the history and claims no node, and so lasts while other faults
// stop and start its nodes. The evidence of its end lists the holds, from which run/judge/held-threads.ts picks those
// that fit a violation.
import * as v from "valibot";
import { partOf, type HoldOrder, type NodeName, type Threads } from "../../cluster/index.js";
import { allOrFirstError, type Random } from "../../common/index.js";
import type { NodeEvidence } from "../../history/index.js";
import type { Action } from "./actions.js";
import { confirmGathered, notYet, type Observation } from "./confirmation.js";
import { defineKind, singleNodeRoles } from "./definition.js";
import { listOf, optional, whole } from "./fields.js";
import type { NodeControl } from "./node-control.js";
import { alternatives } from "./phrase.js";

/** A longer hold would be a pause of the node, because its other threads soon wait for the held one. */
const maxHoldMs = 200;
const maxSeed = 2 ** 31;
/** This many of the longest names fit into one request to the tracer. */
const maxNamedFunctions = 16;

const wrongName = "expected the name of a function, in at most 160 printable ASCII characters";
const functionName = v.pipe(v.string(wrongName), v.regex(/^[ -~]{1,160}$/, wrongName));

/** Go's scheduler may need 10 ms to give the work of a held thread to another, so a shorter hold would show little. */
export const drawHolds = (random: Random) => ({ hold_ms: random.integer(12, 35), seed: random.integer(1, maxSeed) });

export const holdThreads = defineKind("hold-threads", {
  fields: {
    hold_ms: whole(1, maxHoldMs),
    seed: optional(whole(1, maxSeed), "Draws some of the program's functions, and the same ones in each run."),
    functions: optional(
      listOf(functionName, maxNamedFunctions),
      "Functions by their names in the program's symbols. They are held more often than the drawn ones.",
    ),
  },
  description:
    "Holds one thread of the target at a time for some milliseconds, at the entry of a function, while its other threads run on. Each hold lasts for `hold_ms`. See [held threads](faults.md#held-threads).",
  confirmedOn: "a thread has been held",
  confirmedOff: "the time of the last hold is over",
  begins: ({ hold_ms }) => `Single threads are held for ${hold_ms} ms at a time`,
  ends: () => "No more threads are held",
  needs: ["hold-threads"],
  needsOfSystem: "a program in Go, or a native one with symbols",
  onlyByName: true,
  onlySlows: true,
  actsLikeScheduler: true,
  problems: ({ seed, functions = [] }) =>
    seed === undefined && functions.length === 0 ? ["it would hold no function, so give it `seed` or `functions`"] : [],
  phrase: (faults, { lasting }) =>
    `held single threads ${lasting} (${alternatives(faults.map((fault) => fault.hold_ms))} ms at a time)`,
  plan({ hold_ms: holdMs, seed, functions }, nodes, { threads }) {
    const reasons = nodes.map((node) => threads?.whyImpossible(node) ?? null);
    if (nodes.length > 0 && !reasons.includes(null))
      return { type: "void", cause: "no-functions", reason: [...new Set(reasons)].join("; "), transient: false };

    return { type: "planned", targets: [], action: { ...holdOn(nodes, { holdMs, seed, functions }), nodes: [] } };
  },
  draw: ({ target, members, random }) => ({
    target: target(singleNodeRoles.slice(0, members.length)),
    ...drawHolds(random),
  }),
});

interface Hold {
  readonly node: NodeName;
  readonly name: string;
  readonly atMs: number;
}

function holdOn(nodes: readonly NodeName[], settings: Omit<HoldOrder, "onHold">): Action {
  const holds: Hold[] = [];
  let control: NodeControl | undefined;
  const orders = nodes.map((node) => {
    function onHold(name: string): void {
      holds.push({ node, name, atMs: performance.now() });
      control?.requestBurstDuringHold();
    }
    return { node, order: { ...settings, onHold } };
  });
  let threads: Threads | undefined;
  let isReleased = false;

  function evidenceAt(node: NodeName): NodeEvidence {
    const nowMs = performance.now();
    const own = holds.filter((hold) => hold.node === node);
    const why = own.length === 0 ? (threads?.whyImpossible(node) ?? null) : null;
    if (why !== null) return { why_no_holds: why };
    const whyIncomplete = threads?.whyIncomplete(node) ?? null;
    return {
      holds: own.map(({ name, atMs }) => ({ function: name, ms_ago: Math.round(nowMs - atMs) })),
      ...(whyIncomplete !== null && { why_no_holds: whyIncomplete }),
    };
  }

  function observeStart(): Observation {
    const [first] = holds;
    if (first === undefined) return notYet({ missing: "no thread has entered one of the functions" });
    return { confirmed: true, evidence: { extra: { node: first.node, function: first.name } } };
  }

  function observeEnd(): Observation {
    const lastEndMs = (holds.at(-1)?.atMs ?? -Infinity) + settings.holdMs;
    const evidence = { nodes: Object.fromEntries(nodes.map((node) => [node, evidenceAt(node)])) };
    return { confirmed: isReleased && performance.now() >= lastEndMs, evidence };
  }

  return {
    async begin(cluster, givenControl) {
      control = givenControl;
      threads = partOf(cluster, "threads");
      await allOrFirstError(orders.map(({ node, order }) => partOf(cluster, "threads").hold(node, order)));
    },
    async end(cluster) {
      await allOrFirstError(orders.map(({ node, order }) => partOf(cluster, "threads").release(node, order)));
      isReleased = true;
    },
    confirmOn: () => confirmGathered(observeStart),
    confirmOff: () => confirmGathered(observeEnd),
  };
}
