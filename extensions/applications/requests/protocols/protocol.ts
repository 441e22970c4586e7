// What Minos needs to know of a protocol: where a request and its answer end, and what to call the request.
//
// A decoder only watches. No byte waits for it, so a mistake here cannot harm the application. But if it misses the end of one
// answer, each later answer is paired with the wrong request, and a fault hits another kind than it records. So a decoder checks what
// it can, and throws `LostPlace` rather than guess. To add a protocol, write a `Protocol`, and list it in index.ts.
import type { Refusal } from "./refusal.js";

/** The end of a connection that has sent some bytes. The caller is the one that has opened it. */
export type Side = "caller" | "server";

/** Connects an answer with its request, in protocols whose answers may come in another order than the requests. */
type Correlated = { readonly correlation?: number | string };

export type Message =
  /** The server does not answer a request that `isOneWay`. */
  | ({
      readonly type: "request";
      readonly kind: string;
      /** What people read in place of a kind that tells them little. */
      readonly shown?: string | undefined;
      readonly isOneWay?: boolean;
      /** The errors that the real server could give this request. Of two with the same error, the first is the more usual. */
      readonly refusals?: readonly Refusal[];
    } & Correlated)
  | ({
      readonly type: "answer";
      /** A few words without any value of the application, such as "1 row". */
      readonly summary: string;
      /** Whether the request has found or changed something. A poll of an empty queue has not. */
      readonly hasData: boolean;
      /** Whether a transaction is open after this answer. */
      readonly isInTransaction?: boolean;
    } & Correlated)
  /** Data that belongs to the oldest unanswered request, as the rows of a bulk load do. */
  | { readonly type: "data" }
  /** The caller has given up a request, which will get no answer. */
  | ({ readonly type: "cancel" } & Required<Correlated>)
  | { readonly type: "push"; readonly kind: string }
  /** Something that is not worth a fault, such as a heartbeat. */
  | { readonly type: "ignored" };

export const ignored: Message = { type: "ignored" };

/** A decoder throws this if the bytes are not what it has expected. ../conversation.ts then names no further request. */
export class LostPlace extends Error {}

/** The smallest unit of a protocol. A message may have several frames, and only its last one has `message`. */
export interface Frame {
  readonly length: number;
  readonly message?: Message | undefined;
  /**
   * The application's values in the frame, as text. A binary protocol gives them so that Minos can follow the keys of rows
   * (../keys.ts). By default, the frame's bytes are read as one text.
   */
  readonly values?: readonly string[] | undefined;
}

/**
 * Reads the frames of one connection. Each method gets the unread bytes of its side, and returns their first frame, or
 * null if that is not complete yet. It throws if it cannot read the connection any further.
 */
export type Decoder = Readonly<Record<Side, (bytes: Buffer, timeMs: number) => Frame | null>> & {
  /** How many of the caller's latest bytes are complete frames of an incomplete request, which could still be refused as a whole. */
  readonly refusableLength?: number;
};

/** Whether the link has carried a kind of request before, on any of its connections. */
export type IsKnownKind = (kind: string) => boolean;

export interface Protocol {
  /** Whether a connection that begins with these bytes speaks the protocol. */
  recognises(bytes: Buffer, side: Side): boolean;
  createDecoder(isKnownKind: IsKnownKind): Decoder;
  /** Whether a request of this kind certainly changes nothing. Without this function, any request may. */
  readonly isRead?: (kind: string) => boolean;
}

/** The kind of all that a connection sends until the server has accepted it. */
export const login = "login";

/** Whether bytes begin with the handshake of TLS (RFC 8446, section 5.1). */
export const beginsTls = (bytes: Buffer): boolean => bytes[0] === 0x16 && bytes[1] === 3;

/** The values that `read` finds. If it fails, the frame's bytes stand in, because a key is not worth the loss of a decoder's place. */
export function valuesIfReadable(read: () => readonly string[]): readonly string[] | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** The text from `start` to the next zero byte. Its length in characters is its length in bytes. */
export function textAt(bytes: Buffer, start: number): string {
  const end = bytes.indexOf(0, start);
  return bytes.toString("latin1", start, end < 0 ? bytes.length : end);
}

/** The line that begins at `start`, and the position after its CRLF. Null if the line is not complete. */
export function lineAt(bytes: Buffer, start: number): { readonly text: string; readonly end: number } | null {
  const end = bytes.indexOf("\r\n", start);
  return end < 0 ? null : { text: bytes.toString("latin1", start, end), end: end + 2 };
}

const maxNameLength = 80;

/** Whether a part of a name was probably written by a programmer, such as `orders` or `v2`, and not generated. */
const isFixedWord = (word: string): boolean =>
  /^(?:v\d|[A-Z_]{1,12}|[_$-]*(?:[A-Z]?[a-z]{2,16}(?![a-z])[_-]*){1,5}(?:[A-Z]{2,4})?|[a-z])$/.test(word);

/** A value often follows a fixed prefix, as in `order_17`. */
const withoutValue = (word: string): string =>
  isFixedWord(word) ? word : `${/^(?:[a-z]{3,16}[_-])*/.exec(word)?.[0]}?`;

/** Takes the values out of a path, a key or the name of a queue: `/orders/17/items` becomes `/orders/?/items`. */
export function nameWithoutValues(name: string): string {
  return name
    .slice(0, 4 * maxNameLength)
    .replaceAll(/[^/:]*(?:@|%40)[^/:]*|[\da-f]{8}-[\da-f-]{27}/gi, "?")
    .replaceAll(/[^/:.{}?]+/g, withoutValue)
    .replaceAll(/\?(?:[:.]?\?)+/g, "?")
    .slice(0, maxNameLength);
}
