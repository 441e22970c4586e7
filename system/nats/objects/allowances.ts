// All that the models of NATS let pass: what NATS does not promise, and its known bugs. A verdict lists each that applies.
import type { ObjectView, Problem } from "../../../extensions/model-based/index.js";
import { damagesDisks, isChangeOfMembers } from "../../../nemesis/index.js";
import type { NatsSettings } from "../settings.js";
import type { StreamSettings } from "./state.js";

/** The bugs that only runs with the threshold `known-bugs` provoke, because most runs would otherwise fail. */
export const avoidedBugs = {
  limitUndone: "after a kill, NATS 2.14.5 and 2.15.3 bring back a message that a stream's limit had removed",
  staleFirst: "after a purge up to a deleted message, NATS 2.14.5 and 2.15.3 may report a wrong `first_seq`",
  neverExpires: "at a restart, NATS 2.14.5 and 2.15.3 apply `max_age` to a message that should never expire",
} as const;

/** The reasons for which the models give an object up. */
export const limitations = {
  inMemory: "a stream in memory is lost if half of its servers restart",
  singleConsumer: "a consumer with one replica stores its progress only after it has answered",
  removedServer: "a stream with one replica is lost if its server is removed",
  damagedFile: "a stream with one replica cannot repair a damaged file",
  unsynced: "NATS acknowledges writes before it syncs them, unless sync_interval is always",
  noPlacement: "NATS may find no servers for a stream or a consumer while members change",
  unansweredLifecycle: "an unanswered request may have created or deleted the stream",
  heldBackCopy: "a fault may have held back a copy of a request for a deleted stream, which then changes its successor",
} as const;

type Placement = Pick<StreamSettings["config"], "storage" | "num_replicas">;
type AnySettings = Pick<StreamSettings, "life" | "mayGetLateRequests"> & { readonly config: Placement };
type AnyStream = { readonly settings: AnySettings } | null;

const consumerFunctions = ["fetch", "acknowledge", "refuse", "consumer-info", "replica-consumer"];

function excuseOfPlacement(config: Placement, problem: Problem, object: ObjectView): string | null {
  const { restarted, faults } = object;
  const isSingle = config.num_replicas === 1;

  if (config.storage === "memory" && 2 * restarted.size >= config.num_replicas) return limitations.inMemory;
  if (isSingle && restarted.size > 0 && consumerFunctions.includes(problem.function)) return limitations.singleConsumer;
  if (isSingle && [...faults].some((kind) => isChangeOfMembers({ kind }))) return limitations.removedServer;
  if (isSingle && [...object.faultsOfRun].some(damagesDisks)) return limitations.damagedFile;
  return null;
}

export function excuseOf(problem: Problem, object: ObjectView<AnyStream>, settings: NatsSettings): string | null {
  const { states, audited, pending, faults, faultsOfRun } = object;
  if (faultsOfRun.has("power-cut") && settings.sync_interval !== "always") return limitations.unsynced;

  if (problem.kind === "unanswered operation") {
    if ([...faults].some((kind) => isChangeOfMembers({ kind }))) return limitations.noPlacement;

    const changesLife = (name: string): boolean => name === "stream-create" || name === "stream-delete";
    if (pending.filter((request) => changesLife(request.function)).length > (changesLife(problem.function) ? 1 : 0))
      return limitations.unansweredLifecycle;
  }

  // A late request is replicated like any other, so it cannot explain replicas that differ.
  const isOfReplica = problem.kind === "replica divergence" || problem.kind === "stuck replica";
  const unaudited = states.filter((state) => state?.settings.life !== audited?.settings.life);
  if (!isOfReplica && unaudited.some((state) => state?.settings.mayGetLateRequests === true))
    return limitations.heldBackCopy;

  const excuses = states.map((state) => state && excuseOfPlacement(state.settings.config, problem, object));
  return excuses.find((excuse) => excuse !== null) ?? null;
}
