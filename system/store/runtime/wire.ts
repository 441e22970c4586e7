// The encoding of the protocol between nodes. A connection begins with one greeting in each direction, and then carries
// frames (`frame.ts`) that each hold a list of messages in MessagePack. Lists of commands inside a message are encoded
// by `command-codec.ts`.
//
// msgpackr sends the keys of each shape of object only once on a connection. So each connection needs an encoder and a
// decoder of its own.
import { Packr, Unpackr } from "msgpackr/pack";

import type { Command } from "../core/interface.js";
import type { Hello, HelloRefusal } from "../core/link.js";
import type { PeerMessage } from "../core/messages.js";
import { asBuffer } from "./bytes.js";
import { decodeCommands, encodeCommands } from "./command-codec.js";
import { encodeFrame } from "./frame.js";

/** The first frame of a connection: the Hello of the node that dialled (`core/link.ts`), or the answer to it. */
export type Greeting =
  | { readonly type: "Hello"; readonly hello: Hello }
  | { readonly type: "Welcome"; readonly node: number; readonly incarnation: number }
  | { readonly type: "Refused"; readonly reason: HelloRefusal; readonly final: boolean };

/** The limit for a greeting is small, because anybody can send one. Its longest part is the list of node names. */
export const maximumGreetingBytes = 4_096;

/** The codec for greetings. It writes plain MessagePack, and keeps no state from one greeting to the next. */
const plain = new Packr({ useRecords: false });

export function encodeGreeting(greeting: Greeting): Buffer {
  return encodeFrame(plain.pack(greeting));
}

/** Decodes and validates a greeting. Returns null if the payload is not one. */
export function decodeGreeting(payload: Buffer): Greeting | null {
  const value = unpackPlain(payload);
  if (!isObject(value)) return null;

  if (value["type"] === "Hello") {
    const hello = value["hello"];
    if (!isObject(hello)) return null;
    const { cluster, configuration, node, identity, incarnation, connection } = hello;
    const hasStrings = [cluster, configuration, identity].every((field) => typeof field === "string");
    return hasStrings && [node, incarnation, connection].every(isCount) ? (value as unknown as Greeting) : null;
  }

  if (value["type"] === "Welcome") return isCount(value["node"]) ? (value as unknown as Greeting) : null;
  if (value["type"] === "Refused") return value as unknown as Greeting;
  return null;
}

/** A message in which the list of commands, if it has one, is replaced by its bytes. */
type PackedMessage =
  | Exclude<PeerMessage, { readonly commands: readonly Command[] } | { readonly suffix: readonly Command[] }>
  | { readonly commands: Uint8Array }
  | { readonly suffix: Uint8Array };

function packMessage(message: PeerMessage): PackedMessage {
  switch (message.type) {
    case "Accept":
      return { ...message, commands: encodeCommands(message.commands) };
    case "AcceptSync":
    case "Promise":
      return { ...message, suffix: encodeCommands(message.suffix) };
    default:
      return message;
  }
}

function unpackMessage(value: unknown): PeerMessage {
  if (!isObject(value) || typeof value["type"] !== "string")
    throw new Error("a peer sent something that is not a message");

  const { commands, suffix } = value;
  if (commands instanceof Uint8Array)
    return { ...value, commands: decodeCommands(asBuffer(commands)) } as unknown as PeerMessage;
  if (suffix instanceof Uint8Array)
    return { ...value, suffix: decodeCommands(asBuffer(suffix)) } as unknown as PeerMessage;
  return value as unknown as PeerMessage;
}

/** The sending side of one connection between nodes. */
export class MessageEncoder {
  readonly #packer = new Packr({ sequential: true });

  encode(messages: readonly PeerMessage[]): Buffer {
    return encodeFrame(this.#packer.pack(messages.map(packMessage)));
  }
}

/** The receiving side of one connection. It needs the payloads in their original order. */
export class MessageDecoder {
  // Without `mapsAsObjects: false`, the Map in a partition table would be decoded as a plain object.
  readonly #unpacker = new Unpackr({ sequential: true, mapsAsObjects: false });

  /** Throws when the payload is not a list of messages. */
  decode(payload: Buffer): readonly PeerMessage[] {
    const value: unknown = this.#unpacker.unpack(payload);
    if (!Array.isArray(value)) throw new Error("a peer sent something that is not a list of messages");
    return value.map(unpackMessage);
  }
}

type Fields = Readonly<Record<string, unknown>>;

/** Decodes plain MessagePack. Returns null if the payload is malformed. */
function unpackPlain(payload: Buffer): unknown {
  try {
    return plain.unpack(payload);
  } catch {
    return null;
  }
}

function isObject(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function isCount(value: unknown): value is number {
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
}
