// The text of the golden transcripts.
import {
  type Ballot,
  type ClientRequest,
  type Command,
  type PeerMessage,
  type StorageOperation,
} from "../core/index.js";

function describeCommand(command: Command): string {
  if (command.type === "stop-sign")
    return `stop-sign for epoch ${command.next.epoch} of ${command.next.members.join(" ")}`;
  if (command.type !== "operation") return command.type;
  const { session, number, operation } = command;
  return `${session}.${number} ${describeOperationOf(operation)}`;
}

function describeOperationOf(operation: Extract<Command, { type: "operation" }>["operation"]): string {
  if (operation.function === "get") return `get ${operation.key}`;
  if (operation.function === "put") return `put ${operation.key} ${String(operation.value)}`;
  if (operation.function === "transaction") return JSON.stringify(operation.steps);
  return `cas ${operation.key} ${String(operation.expected)} ${String(operation.new)}`;
}

export function describeRequest(request: ClientRequest): string {
  if (request.type === "members" && request.change !== null)
    return `${request.change.action} n${request.change.node}, in epoch ${request.epoch}`;
  if (request.type !== "operation") return request.type;
  return `${request.session}.${request.number} ${describeOperationOf(request.operation)}`;
}

function describeCommands(commands: readonly Command[]): string {
  return `[${commands.map(describeCommand).join(", ")}]`;
}

export function describeOperation(operation: StorageOperation): string {
  switch (operation.type) {
    case "table":
      return "table";
    case "promised":
    case "accepted":
      return `${operation.type} ${formatBallot(operation.ballot)}`;
    case "truncate":
    case "decided":
      return `${operation.type} ${operation.length}`;
    case "checkpoint":
      return `snapshot at ${operation.state.snapshot?.index} and ${describeCommands(operation.state.log)}`;
    case "append":
      return `append at ${operation.index} ${describeCommands(operation.commands)}`;
  }
}

export function describeMessage(message: PeerMessage): string {
  switch (message.type) {
    case "Prepare": {
      const { accepted, length, decided } = message;
      return `Prepare ${formatBallot(message.ballot)}, accepted ${formatBallot(accepted)}, length ${length}, decided ${decided}`;
    }
    case "Promise": {
      const { accepted, length, decided, base, suffix } = message;
      const log = suffix.length === 0 ? "" : `, from ${base} ${describeCommands(suffix)}`;
      return `Promise ${formatBallot(message.ballot)}, accepted ${formatBallot(accepted)}, length ${length}, decided ${decided}${log}`;
    }
    case "AcceptSync": {
      const { session, base, suffix, decided } = message;
      return `AcceptSync ${formatBallot(message.ballot)} ${session}/0, from ${base} ${describeCommands(suffix)}, decided ${decided}`;
    }
    case "Accept":
      return `Accept ${formatBallot(message.ballot)} ${message.session}/${message.counter} ${describeCommands(message.commands)}`;
    case "Decide":
      return `Decide ${formatBallot(message.ballot)} ${message.session}/${message.counter} ${message.decided}`;
    case "Accepted":
      return `Accepted ${formatBallot(message.ballot)} ${message.length}`;
    case "NotAccepted":
      return `NotAccepted ${formatBallot(message.ballot)}`;
    case "Confirm":
    case "Confirmed":
      return `${message.type} ${formatBallot(message.ballot)} round ${message.round}`;
    case "SnapshotOffer":
      return `SnapshotOffer at ${message.index}, epoch ${message.epoch}${message.needed ? ", needed" : ""}`;
    case "SnapshotRequest":
      return `SnapshotRequest at ${message.index}, piece ${message.position + 1}`;
    case "SnapshotPart":
      return `SnapshotPart at ${message.header.index}, piece ${message.position + 1} of ${message.count}`;
    case "Route":
      return `Route ${message.requests.map(({ request, hops }) => `${describeRequest(request)} (hop ${hops})`).join(", ")}`;
    case "RoutedReply":
      return `RoutedReply ${message.answers.map(({ response }) => JSON.stringify(response)).join(", ")}`;
    default:
      return message.type;
  }
}

/** `3.0.n2`. */
function formatBallot(ballot: Ballot): string {
  return `${ballot.number}.${ballot.priority}.n${ballot.node}`;
}
