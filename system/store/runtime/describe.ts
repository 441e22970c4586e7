// Describes the store's messages, writes and requests for the trace of a simulation (`cluster/trace.ts`). The simulator
// treats them as opaque values, so the store must say what they mean. Nothing here affects a run.
//
// A traced command has two ids, by which the report follows it from node to node. `id` names one attempt of a client,
// as "node/start/connection/request". `request` names the operation across all its attempts, as "session/number".
import type {
  TracedChange,
  TracedCommand,
  TracedConnection,
  TracedMessage,
  TraceDescriber,
} from "../../../cluster/index.js";
import { epochOf } from "../core/ballot.js";
import type {
  AnsweredStep,
  Ballot,
  ClientRequest,
  ClientResponse,
  Command,
  Configuration,
  KvOperation,
  StorageOperation,
  Waiter,
} from "../core/interface.js";
import { STARTS_PER_DISK } from "../core/member.js";
import type { PeerMessage } from "../core/messages.js";

/** A trace keeps only this many commands from the end of a list. */
const tracedMax = 64;

/**
 * Formats a ballot as number and node, such as "3.n2". A priority of 0 is left out. A ballot that names no leader is
 * "none", followed by its epoch if the group's members have changed before.
 */
export function ballotText(ballot: Ballot): string {
  const { number, priority, node } = ballot;
  if (node === 0 || number === 0) return epochOf(ballot) === 0 ? "none" : `none in epoch ${epochOf(ballot)}`;
  return priority === 0 ? `${number}.n${node}` : `${number}.${priority}.n${node}`;
}

/** Formats the steps of a transaction, such as `r x, append y 3`. */
const stepsText = (steps: readonly AnsweredStep[]): string =>
  steps
    .map(([action, key, value]) => `${action} ${key}${value === null ? "" : ` ${JSON.stringify(value)}`}`)
    .join(", ");

function operationText(operation: KvOperation): string {
  switch (operation.function) {
    case "get":
      return `get ${operation.key}`;
    case "put":
      return `put ${operation.key} = ${JSON.stringify(operation.value)}`;
    case "cas":
      return `cas ${operation.key} ${JSON.stringify(operation.expected)} → ${JSON.stringify(operation.new)}`;
    case "transaction":
      return stepsText(operation.steps);
  }
}

/**
 * The id of an attempt, or null if the command has lost its client's address (`noWaiter`, whose connection is 0). The
 * remainder by STARTS_PER_DISK turns the address' `incarnation` back into the plain number of the node's start.
 */
const attempt = ({ origin, incarnation, connection, id }: Waiter): string | null =>
  connection === 0 ? null : `n${origin}/${incarnation % STARTS_PER_DISK}/${connection}/${id}`;

const membersText = ({ epoch, members }: Pick<Configuration, "epoch" | "members">): string =>
  `epoch ${epoch} of ${members.map((member) => `n${member}`).join(", ")}`;

function describeCommand(command: Command): TracedCommand {
  if (command.type === "noop") return { id: null, request: null, key: null, text: "noop" };
  if (command.type === "stop-sign")
    return { id: null, request: null, key: null, text: `stop-sign: ${membersText(command.next)}` };
  const id = attempt(command.waiter);
  if (command.type === "open-session") return { id, request: null, key: null, text: "open session" };
  return describeOperation(command, id);
}

/** Describes a client's operation. `id` is the id of its attempt. An operation that only reads gets the kind "read". */
function describeOperation(
  { session, number, operation }: Pick<Extract<Command, { type: "operation" }>, "session" | "number" | "operation">,
  id: string | null,
): TracedCommand {
  const traced = { id, request: `${session}/${number}`, key: operation.key, text: operationText(operation) };
  if (operation.function !== "transaction") return operation.function === "get" ? { ...traced, kind: "read" } : traced;

  // A transaction has several keys, which the trace takes in `keys` instead of `key`.
  const whole = { ...traced, key: null, keys: operation.steps.map(([, key]) => key) };
  return operation.steps.every(([action]) => action === "r") ? { ...whole, kind: "read" } : whole;
}

/** Describes the last `tracedMax` commands of a list. `count` is the length of the whole list. */
const describeCommands = (
  commands: readonly Command[],
): { readonly count: number; readonly commands: readonly TracedCommand[] } => ({
  count: commands.length,
  commands: commands.slice(-tracedMax).map(describeCommand),
});

function describeRequest(request: ClientRequest, id: string | null): TracedCommand | null {
  if (request.type === "hello") return null;
  if (request.type === "members") {
    const { change } = request;
    return { id, request: null, key: null, text: change === null ? "members" : `${change.action} n${change.node}` };
  }
  if (request.type === "open-session") return { id, request: null, key: null, text: "open session" };
  return describeOperation(request, id);
}

function describeResponse(response: ClientResponse, id: string | null): TracedCommand | null {
  const traced = (text: string): TracedCommand => ({ id, request: null, key: null, text });
  switch (response.type) {
    case "welcome":
      return null;
    case "session-opened":
      return traced(`session ${response.session}`);
    case "members":
      return traced(membersText(response));
    case "refused":
      return {
        ...traced(`refused: ${response.reason}${response.definite ? "" : " (perhaps done)"}`),
        kind: "refusal",
      };
    case "result": {
      const { result } = response;
      if (result.function === "get")
        return traced(result.found ? `read ${JSON.stringify(result.value)}` : "read nothing");
      if (result.function === "put") return traced("done");
      if (result.function === "transaction") return traced(stepsText(result.steps));
      return traced(result.status === "mismatch" ? `mismatch, saw ${JSON.stringify(result.observed)}` : result.status);
    }
  }
}

/** The `topic` of the messages of Sequence Paxos and of snapshots. A topic is a category of messages in a trace. */
const agreement = "agreement";

/** Describes a message between nodes. Its `text` adds the details that kind, ballot and commands do not show. */
function describeMessage(message: PeerMessage): TracedMessage {
  const { type: kind } = message;
  switch (message.type) {
    case "CheckIn":
    case "Boot":
    case "Ready":
      return { kind, topic: "boot", text: kind };
    case "HeartbeatRequest":
    case "HeartbeatReply":
      return { kind, topic: "liveness", text: `${kind} ${message.sequence}` };
    case "HeartbeatReq":
      return { kind, topic: "election", text: `${kind} round ${message.round}` };
    case "HeartbeatResp": {
      const text = `${kind} round ${message.round}, own ${ballotText(message.ballot)}, follows ${ballotText(message.leader)}`;
      return { kind, topic: "election", text };
    }
    case "Route": {
      const commands = message.requests.flatMap(
        ({ waiter, request }) => describeRequest(request, attempt(waiter)) ?? [],
      );
      const text = `Route ${listed(commands)}`;
      return { kind, topic: "requests", text, count: commands.length, commands: commands.slice(-tracedMax) };
    }
    case "RoutedReply": {
      const commands = message.answers.flatMap(
        ({ waiter, response }) => describeResponse(response, attempt(waiter)) ?? [],
      );
      const text = `RoutedReply ${listed(commands)}`;
      return { kind, topic: "requests", text, count: commands.length, commands: commands.slice(-tracedMax) };
    }
    case "PrepareReq":
      return { kind, topic: agreement, text: kind };
    case "SnapshotOffer":
      // An offer that is not `needed` only announces the current members, and is repeated all the time. So it gets the
      // topic of the failure detector's heartbeats.
      return {
        kind,
        topic: message.needed ? agreement : "liveness",
        text: `${kind} at ${message.index}, epoch ${message.epoch}`,
      };
    case "SnapshotRequest":
      return { kind, topic: agreement, text: `${kind} at ${message.index}: piece ${message.position + 1}` };
    case "SnapshotPart": {
      const { header, position, count } = message;
      return { kind, topic: agreement, text: `${kind} at ${header.index}: piece ${position + 1} of ${count}` };
    }
    default:
      return describeAgreement(message);
  }
}

/** The messages that carry a ballot. */
type Agreement = Extract<PeerMessage, { readonly ballot: Ballot }>;

/** Describes a message of Sequence Paxos, or a confirmation of the leader. In a text, "mine" is the sender's log. */
function describeAgreement(message: Exclude<Agreement, { readonly type: "HeartbeatResp" }>): TracedMessage {
  const { type: kind } = message;
  const ballot = ballotText(message.ballot);
  const head = { kind, topic: agreement, ballot };
  switch (message.type) {
    case "Prepare": {
      const { length, decided } = message;
      return {
        ...head,
        decided,
        text: `Prepare ${ballot}: mine is ${length} long, accepted ${ballotText(message.accepted)}, decided ${decided}`,
      };
    }
    case "Promise": {
      const { length, decided, base, suffix } = message;
      const text = `Promise ${ballot}: mine is ${length} long, accepted ${ballotText(message.accepted)}, decided ${decided}, ${suffix.length} from ${base}`;
      return { ...head, text, decided, base, ...describeCommands(suffix) };
    }
    case "AcceptSync": {
      const { session, base, suffix, decided } = message;
      const text = `AcceptSync ${ballot} session ${session}: from ${base} ${listed(suffix.map(describeCommand))}; decided ${decided}`;
      return { ...head, text, decided, base, ...describeCommands(suffix) };
    }
    case "Accept": {
      const { session, counter, commands } = message;
      const traced = describeCommands(commands);
      return {
        ...head,
        text: `Accept ${ballot} session ${session} counter ${counter}: ${listed(traced.commands)}`,
        ...traced,
      };
    }
    case "Accepted":
      return { ...head, accepted: message.length, text: `Accepted ${ballot}: ${message.length} long` };
    case "Decide":
      return {
        ...head,
        decided: message.decided,
        text: `Decide ${ballot} counter ${message.counter}: ${message.decided}`,
      };
    case "Confirm":
    case "Confirmed":
      return { ...head, text: `${kind} ${ballot} round ${message.round}` };
    case "NotAccepted":
      return { ...head, text: `NotAccepted: promised ${ballot}` };
  }
}

/** Joins the texts of the first three commands, and counts the rest. */
function listed(commands: readonly TracedCommand[]): string {
  if (commands.length === 0) return "nothing";
  const shown = commands.slice(0, 3).map(({ text }) => text);
  return commands.length > 3 ? `${shown.join("; ")}; and ${commands.length - 3} more` : shown.join("; ");
}

function describeChange(operation: StorageOperation): TracedChange {
  switch (operation.type) {
    case "promised":
    case "accepted":
      return { type: operation.type, ballot: ballotText(operation.ballot) };
    case "truncate":
    case "decided":
      return { type: operation.type, length: operation.length };
    case "append":
      return { type: "append", index: operation.index, ...describeCommands(operation.commands) };
    case "checkpoint":
      return { type: "other", text: `snapshot at ${operation.state.snapshot?.index ?? 0}` };
    case "table":
      return { type: "other", text: "partition table" };
  }
}

/**
 * Describes one storage operation. A peer's snapshot replaces the whole log, so it also appears as an append at index
 * 0, of which the trace can name only the commands behind the snapshot.
 */
function describeChanges(operation: StorageOperation): readonly TracedChange[] {
  if (operation.type !== "checkpoint" || !operation.installed) return [describeChange(operation)];
  const { snapshot, log } = operation.state;
  const count = (snapshot?.index ?? 0) + log.length;
  return [describeChange(operation), { type: "append", index: 0, ...describeCommands(log), count }];
}

/** The id of an attempt, from its connection and the id of its request. `attempt` gives the same id from a `Waiter`. */
const place = ({ node, incarnation, connection }: TracedConnection, id: number): string =>
  `${node}/${incarnation}/${connection}/${id}`;

export const describer: TraceDescriber = {
  message: (message) => describeMessage(message as PeerMessage),
  changes: (batch) => (batch as readonly StorageOperation[]).flatMap(describeChanges),
  request: (request, at) => describeRequest(request as ClientRequest, place(at, (request as ClientRequest).id)),
  answer: (response, at) => describeResponse(response as ClientResponse, place(at, (response as ClientResponse).id)),
};
