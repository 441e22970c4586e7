// Injects a fault into a node just before it changes a file or writes a log line. Its interceptor confirms the point.
import * as v from "valibot";
import { allOrFirstError } from "../../common/index.js";
import { callErrors, partOf, pointCalls } from "../../cluster/index.js";
import type { CutResult, NodeName, Point } from "../../cluster/index.js";
import type { Action } from "./actions.js";
import { planProcessFault } from "./planning.js";
import {
  PointWait,
  heldMs,
  isCallError,
  isExactPoint,
  isShortWrite,
  defaultReleaseMs,
  type PointSpec,
} from "./points/wait-at-point.js";
import { confirmAll, confirmNodes, seenAtNode, type Confirmation } from "./confirmation.js";
import { defineKind, singleNodeRoles } from "./definition.js";
import { flag, name, oneOf, optional, whole } from "./fields.js";
import { problemsOfAdminAction } from "./admin-action.js";
import { endsWithRestart, confirmRecovered, confirmStopped } from "./processes.js";
import { killAll, startUpToDateLast, peersOf, type Peers } from "./peers.js";
import { seedOfCut, unsynced } from "./power-cut.js";

const noPoint = `expected one of ${pointCalls.join(", ")} or *, a space, and a name, such as "write wal/#.wal"`;
export const point = v.pipe(
  v.string(noPoint),
  v.regex(new RegExp(`^(?:${pointCalls.join("|")}|\\*) .{1,250}$`), noPoint),
);

const fields = {
  how: v.pipe(
    oneOf(["hang", "hold", "release", ...callErrors, "any"]),
    v.description(`What happens to the call, ${heldMs} ms before the kill or power cut. \`any\`: the least tried way.`),
  ),
  point: optional(point, "Default: the least tried point of a file. With `*`: the least tried one that matches."),
  skip: optional(whole(0, 10_000), "So many calls at the point pass first."),
  starting: optional(flag, "Kills the target first, and injects the fault while it starts and catches up."),
  operation: optional(name, "Asks the target for this admin action of the system, and injects the fault during it."),
  release_ms: optional(
    whole(1, 1_000),
    `The longest time from a release to the kill or power cut. Default: ${defaultReleaseMs}.`,
  ),
  live_ms: optional(
    whole(1, 5_000),
    "After an error, the node runs on for this long, and then until it comes to the same point again.",
  ),
  power_cut: optional(flag, "Injects a power cut instead of a kill."),
  unsynced,
  absent_ms: optional(whole(1, 5_000), "With `starting`: the target first stays down for this long."),
  behind_ms: optional(
    whole(1, 5_000),
    "A minority misses the writes of this time; with `starting`, the target does. The rest of the group dies after the target, and returns last.",
  ),
};

export const crashPoint = defineKind("crash-point", {
  fields,
  ...endsWithRestart,
  description:
    "Holds or fails a call with which the target changes a file or writes a log line, and then kills it or cuts its power. Afterwards it starts again. See [crash points](deep.md#crash-points).",
  confirmedOn:
    "the old process has exited; if the fault names one point, the interceptor has reported that call before it had an effect",
  title: (spec) => `crash-point: ${momentOf(spec)}`,
  begins: (spec, [node, ...others]) =>
    `${node} ${spec.power_cut === true ? "loses power" : "is killed"} (${momentOf(spec)})${others.length === 0 ? "" : `, with ${others.slice(0, 4).join(", ")}`}`,
  tests: ["crash-points", "failed-writes", "failed-syncs"],
  countsAs: ({ power_cut: cutsPower }) => ["crash-point", cutsPower === true ? "power-cut" : "kill"],
  needs: ["crash-points", "kill"],
  needsOf: ({ power_cut: cutsPower, operation }) => [
    "crash-points",
    cutsPower === true ? "power-cut" : "kill",
    ...(operation === undefined ? [] : (["admin-actions"] as const)),
  ],
  problems(spec, limits) {
    const { how, point: at = "write *", starting, operation, target, unsynced: fate, power_cut: cutsPower } = spec;
    if ("live_ms" in spec && !isCallError(how)) return [`live_ms needs an error; set how to ${callErrors.join(", ")}`];
    if (isShortWrite(how) && !at.startsWith("write ")) return ['only a write can be short; name a point such as "write *"'];
    if (fate !== undefined && how === "any") return ["how: any also chooses what a cut leaves; leave unsynced out"];
    if (fate !== undefined && cutsPower !== true) return ["a kill loses no unsynced data; add power_cut: true"];
    if (operation === undefined) return [];
    return starting === true
      ? ["a node that starts takes no admin action; leave one out"]
      : problemsOfAdminAction(operation, target, limits);
  },
  plan(spec, targeted, view, random) {
    const peers = peersOf(spec.behind_ms === undefined ? [] : targeted, view, random);
    const nodes = [...targeted, ...peers.behind, ...peers.upToDate];
    return planProcessFault(nodes, view, injectAtPoint(targeted, peers, spec, seedOfCut(random)));
  },
  draw: ({ target, members, random }) => ({
    target: target(singleNodeRoles.slice(0, members.length)),
    how: random.pick(["hang", "hold", "release"] as const),
  }),
  onlyByName: true,
});

type GivenSpec = Omit<PointSpec, "how"> & { readonly how: PointSpec["how"] | "any" };

function momentOf({ how, point: at, starting, operation }: GivenSpec): string {
  const during = starting === true ? "its start" : operation;
  return `${how}${at === undefined ? "" : ` at ${at}`}${during === undefined ? "" : `, during ${during}`}`;
}

function injectAtPoint(targeted: readonly NodeName[], peers: Peers, given: GivenSpec, seed: number): Action {
  let spec = given;
  const { behind, upToDate } = peers;
  const nodes = [...targeted, ...behind, ...upToDate];
  const reached = new Map<NodeName, Point | null>();
  const waits = new Map<NodeName, PointWait>();
  const cuts = new Map<NodeName, CutResult>();
  const interceptors = confirmNodes(targeted, {}, (node) => {
    const point = reached.get(node) ?? null;
    const cut = cuts.get(node);
    const marker = cut?.marker ?? null;
    const files = [...(waits.get(node)?.files ?? []), ...(cut?.files ?? [])];

    const isAtPoint = point !== null || !isExactPoint(spec.point);
    const hasLostPower = spec.power_cut !== true || marker === "lost";
    return seenAtNode(isAtPoint && hasLostPower, { crash_point: point, files, extra: { marker } });
  });
  return {
    async begin(cluster, control) {
      const { points } = control;
      const { how } = given;
      const tier = points.tiers[targeted[0] ?? ""];
      const way =
        how === "any" ? points.chooseFailureMode(given, tier) : { ...(isShortWrite(how) && { point: "write *" }), ...given, how };
      const steered = (spec = points.memory.steer(way, cluster, targeted[0], tier));
      const [first, second] = spec.starting === true ? [targeted, behind] : [behind, []];
      await allOrFirstError(first.map((node) => control.stopAndWait(node, "kill")));
      await control.wait((spec.behind_ms ?? 0) + (spec.absent_ms ?? 0));
      await killAll(cluster, second);
      const cut = { hangMs: 0, flush: false, unsynced: spec.unsynced ?? "drop", seed };
      const inject = async (node: NodeName): Promise<unknown> =>
        spec.power_cut === true
          ? cuts.set(node, await partOf(cluster, "power").cut(node, cut))
          : cluster.processes.kill(node);
      for (const node of targeted) waits.set(node, new PointWait(cluster, control, node, steered));
      await allOrFirstError(
        [...waits].map(async ([node, wait]) => reached.set(node, await wait.injectAtPoint(() => inject(node)))),
      );
      await killAll(cluster, upToDate);
    },
    end: (_, control) => startUpToDateLast(control, targeted, peers),
    chosen() {
      const [only = null, ...others] = new Set(reached.values());
      return only === null || others.length > 0 ? { ...spec } : { ...spec, point: only };
    },
    startsNodes: true,
    hasSteps: true,
    callMustSucceed: true,
    confirmOn({ last }): Confirmation {
      const all = confirmAll(interceptors, confirmStopped(nodes, last));
      return { ...all, evaluate: (sample) => ({ ...all.evaluate(sample), isFinal: !interceptors.evaluate(sample).confirmed }) };
    },
    confirmOff: ({ last }) => confirmRecovered(nodes, last),
  };
}
