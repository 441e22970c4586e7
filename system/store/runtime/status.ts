// What a node reports about itself: its status, and its decided commands.
//
// Minos checks that a node's ballot never goes back, even across a crash. So the status hides what a crash could undo:
// a promise that is only in memory, and a leadership based on it. The status does show every promise that was sent to a
// peer, because the node must never forget such a promise.
import type { DecidedCommand, Decision, GroupStatus, NodeName } from "../../../cluster/index.js";
import { compareBallots, epochOf } from "../core/ballot.js";
import type { Ballot, Command, Core, CoreStatus, NodeId } from "../core/interface.js";
import type { Engine } from "./engine.js";

/**
 * The node's view of its group. Returns null until the node has the partition table, and its group knows its disk.
 * `bindingPromise` is the greatest ballot whose promise is on this node's disk or was sent to a peer.
 */
function groupStatus(
  core: CoreStatus,
  self: NodeId,
  bindingPromise: Ballot,
  nameOf: (node: NodeId) => NodeName,
): GroupStatus | null {
  if (core.group === null || !core.ready) return null;

  // The group has known this disk since the epoch `knownSince`, but no promise of that epoch is durable yet. After a
  // crash the node would be an unknown, wiped node again, whose ballot may be lower. So it reports no group yet.
  if (epochOf(bindingPromise) < core.knownSince) return null;

  // `ahead` means that the promise in memory is greater than the binding one, so that a crash could still undo it.
  const ahead = compareBallots(core.ballot, bindingPromise) > 0;
  const ballot = ahead ? bindingPromise : core.ballot;
  return {
    group: core.group,
    epoch: core.epoch,
    members: core.members.map(nameOf),
    leader: core.leader === null || (ahead && core.leader === self) ? null : nameOf(core.leader),
    leads: core.role === "leader" && core.phase === "accept" && !ahead,
    ballot: `${ballot.number}.${ballot.priority}.${ballot.node === 0 ? "none" : nameOf(ballot.node)}`,
    phase: `${core.role} ${core.phase}`,
    decidedIndex: core.decided,
    logHash: core.logHash,
    snapshotIndex: core.snapshotIndex,
  };
}

/** The parts of a status that real and simulated nodes share. */
export function statusOf(engine: Engine, self: NodeId, incarnation: number, nameOf: (node: NodeId) => NodeName) {
  const core = engine.core.status();
  const group = groupStatus(core, self, engine.bindingPromise, nameOf);
  return {
    node: nameOf(self),
    ready: group !== null,
    incarnation,
    groups: group === null ? [] : [group],
    suspected: core.suspected.map(nameOf),
    extra: {
      log_length: core.logLength,
      state_hash: core.stateHash,
      sessions: core.sessions,
      keys: core.keys,
      // True if the node's group knows it with another disk, as it does after a wipe.
      expelled: core.group !== null && !core.ready,
    },
  };
}

/** The decided commands after index `from`, in the form that Minos checks against the history. */
export function decisionsOf(core: Core, from: number): readonly Decision[] {
  const { group } = core.status();
  if (group === null) return [];
  return core.decisions(from).map(({ index, hash, command }) => ({ group, index, hash, command: decided(command) }));
}

/** Converts a command for `decisionsOf`. Returns null for a command that is not a client's operation. */
function decided(command: Command | null): DecidedCommand | null {
  if (command?.type !== "operation") return null;
  const { session, number, operation } = command;
  // All attempts of one operation have the same session and number, and so the same id.
  const id = `${session}/${number}`;
  const { function: name, key } = operation;
  switch (operation.function) {
    case "get":
      return { id, function: name, key, input: null };
    case "put":
      return { id, function: name, key, input: operation.value };
    case "cas":
      return { id, function: name, key, input: { expected: operation.expected, new: operation.new } };
    case "transaction":
      return { id, function: name, key: null, input: operation.steps };
  }
}
