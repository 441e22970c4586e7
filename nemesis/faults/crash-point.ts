// The fault `crash-point` kills a node, or cuts its power, just before it changes a file or writes a log line.
//
// A kill at a random time hardly ever falls between two particular calls, such as the write of a snapshot and its
// rename. This fault aims there, and so finds recovery code that cannot handle a half-finished change of the disk. It
// can also make the call fail, which finds code that ignores an error of the disk. Reads, opens and listings
// can fail too, which finds a recovery that takes an unreadable file for an empty one.
//
// A crash point is a kind of system call and a file, such as "sync wal/#.log", where `#` stands for any number. Each
// node runs behind an *interceptor*, which sees the node's calls. It reports the points that the node reaches. Once it
// is *armed* for a point, it holds the next such call before the call has any effect.
//
//   interceptor   armed ... reports the call | holds it, or makes it fail |
//   target        ------------ runs --------------------------------------x killed         | starts again
//
// With `behind_ms`, some other members of the group are killed before this, and the rest after it (`peers.ts`).
// `points/coverage.ts` chooses the point and what happens to the call (the *failure mode*) if the plan leaves them
// open, and `points/wait-at-point.ts` waits for the node. The fault is confirmed when the process has exited and, if
// the plan names an exact point, the interceptor has reported that point.
import * as v from "valibot";
import { allOrFirstError } from "../../common/index.js";
import { callErrors, isReadPoint, partOf, pointCalls, readCalls, type CapabilityName } from "../../cluster/index.js";
import type { Cluster, CutResult, NodeName, Point } from "../../cluster/index.js";
import type { PointCoverage } from "./points/coverage.js";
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
import { defineKind, listTargets, singleNodeRoles, subjects } from "./definition.js";
import { flag, name, oneOf, optional, whole, type Frozen } from "./fields.js";
import { problemsOfAdminAction } from "./admin-action.js";
import { endsWithRestart, confirmRecovered, confirmStopped } from "./processes.js";
import { killAll, startUpToDateLast, peersOf, type Peers, phraseWithPeers } from "./peers.js";
import { detailsOfCrash } from "./points/details.js";
import { seedOfCut, unsynced } from "./power-cut.js";
import { alternatives, fileCallOf } from "./phrase.js";

/** A resting load writes heavily for at most this much of `behind_ms`. */
const maxHeavyLoadMs = 600;

/** The schema of a crash point or a pattern: one of the calls or `*`, a space, and the name of a file or a log line. */
function pointAt(calls: readonly string[]) {
  const notAPoint = `expected one of ${calls.join(", ")} or *, a space, and a name, such as "write wal/#.wal"`;
  const callAndName = new RegExp(`^(?:${calls.join("|")}|\\*) .{1,250}$`);
  return v.pipe(v.string(notAPoint), v.regex(callAndName, notAPoint));
}

/** The schema of a field that names changes of files or log lines. */
export const point = pointAt(pointCalls);

const fields = {
  how: v.pipe(
    oneOf(["hang", "hold", "release", ...callErrors, "any"]),
    v.description(`What happens to the call, ${heldMs} ms before the kill or power cut. \`any\`: the least tried way.`),
  ),
  point: optional(
    pointAt([...pointCalls, ...readCalls]),
    "Default: the least tried change of a file. With `*`: the least tried one that matches.",
  ),
  skip: optional(whole(0, 10_000), "So many calls at the point pass first."),
  starting: optional(flag, "Kills the target first, and injects the fault while it starts and catches up."),
  operation: optional(name, "Asks the target for this admin action of the system, and injects the fault during it."),
  release_ms: optional(
    whole(1, 1_000),
    `The longest time from a release to the kill or power cut. Default: ${defaultReleaseMs}.`,
  ),
  live_ms: optional(
    whole(1, 5_000),
    "After an error, the node runs on for at least this long, and then until it comes to the same point again.",
  ),
  retries: optional(whole(1, 10_000), "With `EIO` or `ENOSPC`: so many later calls at the point fail too."),
  stop: optional(
    oneOf(["kill", "terminate"]),
    "How the target stops before and after a failed read. A start reads other things after an orderly stop. Default: `kill`.",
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
    "Crashes the target at the moment when it changes a file or writes a log line. Minos holds that system call or makes it fail, and then kills the node or cuts its power. It can also [fail a read](faults.md#failed-reads). When the fault ends, the node starts again. See [crash points](faults.md#crash-points).",
  confirmedOn:
    "the old process has exited. If the fault names one point, Minos must also have caught that call before it had an effect",
  title: (spec) => `crash-point: ${describeMoment(spec)}`,
  begins(spec, [node, ...others]) {
    const stop = spec.stop === "terminate" ? "is stopped" : "is killed";
    const fate = spec.power_cut === true ? "loses power" : stop;
    const company = others.length === 0 ? "" : `, with ${listTargets(others)}`;
    return `${node} ${fate} (${describeMoment(spec)})${company}`;
  },
  tests: ["crash-points", "failed-writes", "failed-syncs", "failed-reads"],
  countsAs: ({ power_cut: cutsPower }) => ["crash-point", cutsPower === true ? "power-cut" : "kill"],
  needs: ["crash-points", "kill"],
  needsOf({ power_cut: cutsPower, operation, stop }) {
    const needs: CapabilityName[] = ["crash-points", cutsPower === true ? "power-cut" : "kill"];
    if (operation !== undefined) needs.push("admin-actions");
    if (stop === "terminate") needs.push(stop);
    return needs;
  },
  problems(spec, limits) {
    const { how, point: pattern = "write *", starting, operation, target, power_cut: cutsPower } = spec;
    if ("live_ms" in spec && !isCallError(how))
      return [`live_ms works only if the call fails with an error; set the field how to ${callErrors.join(", ")}`];
    if ("retries" in spec && how !== "EIO" && how !== "ENOSPC")
      return ["retries works only if the whole call fails; set the field how to EIO or ENOSPC"];
    if (isShortWrite(how) && !pattern.startsWith("write "))
      return ['only a write can be short; name a point such as "write *"'];
    if (isReadPoint(pattern) && how !== "EIO")
      return ["a read, an open or a listing can only fail; set the field how to EIO"];
    if ("stop" in spec && (!isReadPoint(pattern) || cutsPower === true))
      return ["the field stop works only with a failed read, and without a power cut; remove it"];

    if (spec.unsynced !== undefined) {
      if (how === "any")
        return ['with "how: any", Minos also chooses what a power cut leaves on the disk; remove the field unsynced'];
      if (cutsPower !== true) return ["a kill loses no unsynced data; add power_cut: true"];
    }

    if (operation === undefined) return [];
    if (starting === true)
      return [
        "an admin action cannot be sent to a node that is still starting; remove either the field starting or the field operation",
      ];
    return problemsOfAdminAction(operation, target, limits);
  },
  phrase: (faults, parts) =>
    phraseWithPeers(faults, parts, (victims) => describeCrash(faults, victims, fileCallOf(parts))),
  strikesLater: true,
  subject: subjects.disks,
  endsWithoutLoad: () => true,
  // The draws for each tier cover the crashes of single nodes.
  concernsWholeGroup: (fault) => "operation" in fault || fault.target.by === "leader",
  plan(spec, targeted, view, random) {
    const peers = peersOf(spec.behind_ms === undefined ? [] : targeted, view, random);
    const nodes = [...targeted, ...peers.behind, ...peers.upToDate];
    return planProcessFault(nodes, view, injectAtPoint(targeted, peers, spec, seedOfCut(random)));
  },
  detailsOf: detailsOfCrash,
  draw: ({ target, members, random }) => ({
    // A group of one has no follower, so the slice leaves it only the role "leader".
    target: target(singleNodeRoles.slice(0, members.length)),
    how: random.pick(["hang", "hold", "release"] as const),
  }),
  onlyByName: true,
});

/** The fields as the plan has them. With `how: "any"`, the failure mode is chosen when the fault begins. */
type PlannedSpec = Omit<PointSpec, "how"> & { readonly how: PointSpec["how"] | "any" };

/** For example "hang at sync wal/#.log, during its start". */
function describeMoment({ how, point: pattern, starting, operation }: PlannedSpec): string {
  const occasion = starting === true ? "its start" : operation;
  const atPoint = pattern === undefined ? "" : ` at ${pattern}`;
  const during = occasion === undefined ? "" : `, during ${occasion}`;
  return `${how}${atPoint}${during}`;
}

/**
 * Settles what the plan leaves open: the failure mode, and whether the fault comes while the node serves, starts or
 * performs an admin action. The choices are made for the node's tier, which is the nodes that run the same service.
 * `points/coverage.ts` explains them.
 */
function completeSpec(planned: PlannedSpec, node: NodeName | undefined, cluster: Cluster, points: PointCoverage) {
  const { how } = planned;
  const tier = points.tiers[node ?? ""];
  const defaults = isShortWrite(how) ? { point: "write *" } : {};
  const spec = how === "any" ? points.chooseFailureMode(planned, tier) : { ...defaults, ...planned, how };
  return points.putsRenamesFirst(spec, tier) ? spec : points.memory.steer(spec, cluster, node, tier);
}

/** The action of the fault. `seed` decides what a power cut leaves of the unsynced data. */
function injectAtPoint(targeted: readonly NodeName[], peers: Peers, planned: PlannedSpec, seed: number): Action {
  const { behind, upToDate } = peers;
  const nodes = [...targeted, ...behind, ...upToDate];
  /** The fields of the fault. `begin` completes them. */
  let spec = planned;
  /** For each target, the object that waits until the node reaches the point. */
  const waits = new Map<NodeName, PointWait>();
  /** The point at which each target got the fault, or null if it came to none. */
  const reached = new Map<NodeName, Point | null>();
  /** What each target's disk showed after its power cut. The map stays empty for a plain kill. */
  const powerCuts = new Map<NodeName, CutResult>();

  const atPoint = confirmNodes(targeted, {}, (node) => {
    const point = reached.get(node) ?? null;
    const cut = powerCuts.get(node);
    // The marker is an unsynced file that a real power cut must lose (`power-cut.ts`).
    const marker = cut?.marker ?? null;
    const files = [...(waits.get(node)?.files ?? []), ...(cut?.files ?? [])];

    // If a point that Minos chose has not come, the fault still counts, as a plain kill or power cut.
    const isAtPoint = point !== null || !isExactPoint(spec.point);
    const hasLostPower = spec.power_cut !== true || marker === "lost";
    const writes = waits.get(node)?.writesAfterError;
    const afterError = writes === undefined ? {} : { writes_after_error: writes };
    return seenAtNode(isAtPoint && hasLostPower, { crash_point: point, files, ...afterError, extra: { marker } });
  });

  return {
    async begin(cluster, control) {
      const completed = completeSpec(planned, targeted[0], cluster, control.points);
      spec = completed;
      for (const node of targeted) waits.set(node, new PointWait(cluster, control, node, completed));

      // Some nodes are down for a while, and so miss writes. With `starting` these are the targets, and otherwise the
      // minority `behind`. With `starting`, that minority is killed only afterwards, just before the targets start.
      const absent = spec.starting === true ? targeted : behind;
      const killedAfterAbsence = spec.starting === true ? behind : [];
      await allOrFirstError(
        absent.map((node) => waits.get(node)?.stopBeforeStart() ?? control.stopAndWait(node, "kill")),
      );
      // The nodes that are down fall behind only if the others write meanwhile.
      control.requestHeavyLoad(Math.min(spec.behind_ms ?? 0, maxHeavyLoadMs));
      await control.wait((spec.behind_ms ?? 0) + (spec.absent_ms ?? 0));
      await killAll(cluster, killedAfterAbsence);

      const cut = { hangMs: 0, flush: false, unsynced: spec.unsynced ?? "drop", seed };
      const crash = async (node: NodeName): Promise<unknown> =>
        spec.power_cut === true
          ? powerCuts.set(node, await partOf(cluster, "power").cut(node, cut))
          : cluster.processes.kill(node);
      await allOrFirstError(
        [...waits].map(async ([node, wait]) => reached.set(node, await wait.injectAtPoint(() => crash(node)))),
      );

      await killAll(cluster, upToDate);
    },
    end: (_, control) => startUpToDateLast(control, targeted, peers),
    chosen() {
      // The history names the point only if all targets came to the same one.
      const [first = null, ...others] = new Set(reached.values());
      if (first === null || others.length > 0) return { ...spec };

      const [wait] = waits.values();
      return { ...spec, point: first, ...(spec.skip !== undefined && { skip: wait?.skip }) };
    },
    startsNodes: true,
    hasSteps: true,
    callMustSucceed: true,
    confirmOn({ last }): Confirmation {
      const stopped = confirmStopped(nodes, last);
      const both = confirmAll(atPoint, stopped);
      // No later sample can make up for a missed point, so the executor is told to stop waiting in that case. It must
      // still see the exits, because the end of the fault would not start a node that seems to run.
      return {
        ...both,
        evaluate: (sample) => ({ ...both.evaluate(sample), isFinal: stopped.evaluate(sample).confirmed }),
      };
    },
    confirmOff: ({ last }) => confirmRecovered(nodes, last),
  };
}

type CrashFields = Frozen<v.InferOutput<v.StrictObjectSchema<typeof fields, undefined>>>;

/** What has happened to a file call at a crash point, by the field `how`. Any other value names an error. */
const fatesOfCalls: { readonly [How in CrashFields["how"]]?: string } = {
  hang: "blocked",
  hold: "held",
  release: "let pass",
  any: "disturbed",
};

/** Words the story's phrase. `point` is the file call at which the victims were stopped. */
function describeCrash(faults: readonly CrashFields[], victims: string, point: string | undefined): string {
  const cutsPower = faults.every((fault) => fault.power_cut === true);
  // A node that never comes to its crash point is stopped all the same.
  if (point === undefined) return `${cutsPower ? "cut the power of" : "killed"} ${victims}`;

  const modes = faults.map((fault) => fault.how);
  const fates = modes.map((mode) => fatesOfCalls[mode]);
  const call = `the call "${point}" of ${victims}`;
  const failure = fates.includes(undefined)
    ? `made ${call} fail with ${alternatives(modes)}`
    : `${alternatives(fates)} ${call}`;

  const adminAction = alternatives(faults.map((fault) => fault.operation));
  const during = adminAction === "" ? "" : ` during the admin action ${adminAction}`;
  const atStart = faults.every((fault) => fault.starting === true) ? " while it restarted" : "";
  const stop = faults.some((fault) => fault.stop === "terminate") ? "stopped it" : "killed it";
  return `${failure}${during}${atStart}, and then ${cutsPower ? "cut its power" : stop}`;
}
