// The binary protocol between a client and a node. Each frame (`frame.ts`) holds one request or one response, which
// begins with its kind and its id. A kind, like every other enumeration here, travels as one byte: its index in one of
// the lists below. So the order of those lists is part of the protocol.
import {
  refusalReasons,
  type ClientRequest,
  type ClientResponse,
  type KvOperation,
  type KvResult,
  type Value,
} from "../core/interface.js";
import { nodeId } from "../core/interface.js";
import { ByteReader, BytesError, type ByteWriter } from "./bytes.js";
import {
  readList,
  readOperation,
  readSteps,
  readValue,
  writeOperation,
  writeSteps,
  writeValue,
} from "./command-codec.js";
import { beginFrame, endFrame } from "./frame.js";

/** Longest key or string value, in UTF-16 units, that a client may send. */
const maximumTextLength = 64 * 1024;
/**
 * Matches half of a surrogate pair that stands alone. A string with one is refused, because UTF-8 would turn it into
 * U+FFFD, and so two different keys could become one.
 */
const loneSurrogate = /\p{Surrogate}/u;

const requestKinds = ["hello", "open-session", "operation", "members"] as const;
const responseKinds = ["welcome", "session-opened", "result", "refused", "members"] as const;
/** What a "members" request does. Null means that it only reads the members. */
const changeActions = [null, "add", "remove"] as const;
const functions = ["get", "put", "cas", "transaction"] as const;
const casStatuses = ["ok", "mismatch", "not-found"] as const;

/** Appends a request as a frame. */
export function writeRequest(writer: ByteWriter, request: ClientRequest): void {
  const frame = beginFrame(writer);
  writer.byte(requestKinds.indexOf(request.type));
  writer.integer(request.id);

  if (request.type !== "hello") {
    writer.integer(request.group);
    writeEpoch(writer, request.epoch);
  }
  if (request.type === "members") {
    writer.byte(changeActions.indexOf(request.change?.action ?? null));
    writer.integer(request.change?.node ?? 0);
  }
  if (request.type === "operation") {
    writer.integer(request.session);
    writer.integer(request.number);
    writer.integer(request.acknowledgedBelow);
    writeOperation(writer, request.operation);
  }

  endFrame(writer, frame);
}

/** Decodes and validates an untrusted request in `bytes[start, end)`. Null if it is invalid. */
export function decodeRequest(bytes: Buffer, start = 0, end = bytes.length): ClientRequest | null {
  return guarded(readRequest, bytes, start, end);
}

function readRequest(reader: ByteReader): ClientRequest | null {
  const type = requestKinds[reader.byte()];
  const id = reader.integer();
  switch (type) {
    case "hello":
      return { type, id };
    case "open-session":
      return withEpoch({ type, id, group: reader.integer() }, readEpoch(reader));
    case "members": {
      const group = reader.integer();
      const epoch = readEpoch(reader);
      const action = changeActions[reader.byte()];
      const node = nodeId(reader.integer());
      if (epoch === undefined || action === undefined) return null;
      return { type, id, group, epoch, change: action === null ? null : { action, node } };
    }
    case "operation": {
      const group = reader.integer();
      const epoch = readEpoch(reader);
      const session = reader.integer();
      const number = reader.integer();
      const acknowledgedBelow = reader.integer();
      const operation = readOperation(reader);
      if (!isAllowed(operation)) return null;
      return withEpoch({ type, id, group, session, number, acknowledgedBelow, operation }, epoch);
    }
    default:
      return null;
  }
}

/**
 * Writes an optional epoch, which is the number of changes of a group's members so far. It is written plus 1, so that 0
 * can stand for none.
 */
const writeEpoch = (writer: ByteWriter, epoch = -1): void => writer.integer(epoch + 1);

function readEpoch(reader: ByteReader): number | undefined {
  const written = reader.integer();
  return written === 0 ? undefined : written - 1;
}

/** Adds the field `epoch` to a request or a response, unless the epoch is undefined. */
const withEpoch = <T extends object>(fields: T, epoch: number | undefined): T =>
  epoch === undefined ? fields : { ...fields, epoch };

/** Whether the operation's keys and values are within the protocol's limits. */
function isAllowed(operation: KvOperation): boolean {
  if (operation.key.length > maximumTextLength) return false;
  if (operation.function === "put") return isValue(operation.value);
  if (operation.function === "transaction")
    return operation.steps.every(([, key, value]) => isValue(key) && isValue(value));
  return operation.function === "get" || (isValue(operation.expected) && isValue(operation.new));
}

/** Whether the protocol can carry this value unchanged. */
export function isValue(value: unknown): value is Value {
  if (typeof value === "string") return value.length <= maximumTextLength && !loneSurrogate.test(value);
  return value === null || typeof value === "boolean" || (typeof value === "number" && Number.isFinite(value));
}

/** Appends a response as a frame. */
export function writeResponse(writer: ByteWriter, response: ClientResponse): void {
  const frame = beginFrame(writer);
  writer.byte(responseKinds.indexOf(response.type));
  writer.integer(response.id);

  switch (response.type) {
    case "welcome":
      writer.integer(response.node);
      writer.integer(response.groups);
      break;
    case "session-opened":
      writer.integer(response.group);
      writer.integer(response.session);
      break;
    case "result":
      writeResult(writer, response.result);
      break;
    case "refused":
      writer.byte(response.definite ? 1 : 0);
      writer.byte(refusalReasons.indexOf(response.reason));
      writeEpoch(writer, response.epoch);
      break;
    case "members":
      writer.integer(response.epoch);
      writer.integer(response.members.length);
      for (const member of response.members) writer.integer(member);
      break;
  }
  endFrame(writer, frame);
}

/** Decodes the response in `bytes[start, end)`. Null if it is invalid. */
export function decodeResponse(bytes: Buffer, start = 0, end = bytes.length): ClientResponse | null {
  return guarded(readResponse, bytes, start, end);
}

function readResponse(reader: ByteReader): ClientResponse | null {
  const type = responseKinds[reader.byte()];
  const id = reader.integer();
  switch (type) {
    case "welcome":
      return { type, id, node: nodeId(reader.integer()), groups: reader.integer() };
    case "session-opened":
      return { type, id, group: reader.integer(), session: reader.integer() };
    case "result": {
      const result = readResult(reader);
      return result === null ? null : { type, id, result };
    }
    case "refused": {
      const definite = reader.byte() === 1;
      const reason = refusalReasons[reader.byte()];
      return reason === undefined ? null : withEpoch({ type, id, definite, reason }, readEpoch(reader));
    }
    case "members":
      return { type, id, epoch: reader.integer(), members: readList(reader, () => nodeId(reader.integer())) };
    default:
      return null;
  }
}

function writeResult(writer: ByteWriter, result: KvResult): void {
  writer.byte(functions.indexOf(result.function));
  writer.integer(result.index);
  switch (result.function) {
    case "get":
      writer.byte(result.found ? 1 : 0);
      writeValue(writer, result.value);
      return;
    case "put":
      writeValue(writer, result.previous);
      return;
    case "cas":
      writer.byte(casStatuses.indexOf(result.status));
      writeValue(writer, result.observed);
      return;
    case "transaction":
      writeSteps(writer, result.steps, writeContent);
      return;
  }
}

/**
 * Writes the value in an answered step of a transaction: a byte that is 1 for a list, and then the list or the value.
 */
function writeContent(writer: ByteWriter, content: Value | readonly Value[]): void {
  const isList = typeof content === "object" && content !== null;
  writer.byte(isList ? 1 : 0);
  if (isList) writer.integer(content.length);
  for (const value of isList ? content : [content]) writeValue(writer, value);
}

const readContent = (reader: ByteReader): Value | readonly Value[] =>
  reader.byte() === 1 ? readList(reader, readValue) : readValue(reader);

function readResult(reader: ByteReader): KvResult | null {
  const name = functions[reader.byte()];
  const index = reader.integer();
  switch (name) {
    case "get":
      return { function: name, found: reader.byte() === 1, value: readValue(reader), index };
    case "put":
      return { function: name, previous: readValue(reader), index };
    case "transaction":
      return { function: name, steps: readSteps(reader, readContent), index };
    case "cas": {
      const status = casStatuses[reader.byte()];
      return status === undefined ? null : { function: name, status, observed: readValue(reader), index };
    }
    default:
      return null;
  }
}

/** Decodes a payload with `read`. Returns null if the payload is too short, malformed, or has bytes left over. */
function guarded<T>(read: (reader: ByteReader) => T | null, bytes: Buffer, start: number, end: number): T | null {
  try {
    const reader = new ByteReader(bytes, start, end);
    const value = read(reader);
    return reader.atEnd ? value : null;
  } catch (error) {
    if (error instanceof BytesError) return null;
    throw error;
  }
}
