// The simpler faults that shrinking tries in the place of a crash point.
//
// A hunt draws elaborate faults, and most bugs need only a part of one. A store that never syncs loses its writes at any
// power cut, so the point at which a hunt first saw that must not become a part of the bug's cause:
//
//   the call fails, and the power is cut   ── failed call ──►   the call is held, and the power is cut
//                                          ── crash point ──►   the power is cut at any moment
//                                          ── power cut ────►   the call fails, and the node is killed
import { isReadPoint } from "../../../cluster/index.js";
import type { FaultDetail } from "../definition.js";
import { maxBehindMs, plainKill, powerCutDetail } from "../power-cut.js";
import { isCallError, type PointSpec } from "./wait-at-point.js";

type Crash = Omit<PointSpec, "how"> & { readonly kind: string; readonly how: string };

export function detailsOfCrash(fault: Crash, targets: readonly string[]): readonly FaultDetail[] {
  const { power_cut: cutsPower, unsynced: _unsynced, ...withKill } = fault;

  return [
    ...(isCallError(fault.how) ? [{ name: "failed call", simpler: withoutError(fault, targets) }] : []),
    { name: "crash point", simpler: withoutPoint(fault, targets) },
    ...(cutsPower === true ? [{ name: powerCutDetail, simpler: withKill }] : []),
  ];
}

function withoutError(fault: Crash, targets: readonly string[]): FaultDetail["simpler"] {
  // A read can only fail, so its point goes with its error.
  if (fault.point !== undefined && isReadPoint(fault.point)) return withoutPoint(fault, targets);

  const { live_ms: _liveMs, retries: _retries, ...others } = fault;
  const held = { ...others, how: "hold" };
  return held;
}

/** The fields that choose the moment of a crash and the fate of its call. A plain kill or power cut has none of them. */
const fieldsOfMoment = [
  "how",
  "point",
  "skip",
  "starting",
  "operation",
  "release_ms",
  "live_ms",
  "retries",
  "stop",
  "absent_ms",
];

function withoutPoint(fault: Crash, targets: readonly string[]): FaultDetail["simpler"] {
  const { power_cut: cutsPower, unsynced, behind_ms: behindMs, ...others } = fault;
  const common = Object.fromEntries(Object.entries(others).filter(([field]) => !fieldsOfMoment.includes(field)));
  if (cutsPower !== true) return plainKill(common, behindMs, targets);

  return {
    ...common,
    kind: "power-cut",
    ...(unsynced !== undefined && { unsynced }),
    ...(behindMs !== undefined && { behind_ms: Math.min(maxBehindMs, behindMs) }),
  };
}
