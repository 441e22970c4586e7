// AMQP 0-9-1, which RabbitMQ speaks. A kind is a method, and for a message also its exchange or its routing key.
import { Tags } from "./amqp-tags.js";
import {
  ignored,
  login,
  LostPlace,
  nameWithoutValues,
  type Decoder,
  type Frame,
  type Message,
  type Protocol,
  type Side,
} from "./protocol.js";

const greeting = Buffer.from([...Buffer.from("AMQP"), 0, 0, 9, 1]);
const frameTypes = { method: 1, header: 2, body: 3 };
const frameEnd = 0xce;

/** The methods, by their class and their number, that the server answers with the next number. */
const answeredMethods: Readonly<Record<string, string>> = {
  "10.40": login,
  "20.10": "channel.open",
  "20.40": "channel.close",
  "40.10": "exchange.declare",
  "50.10": "queue.declare",
  "50.20": "queue.bind",
  "60.10": "basic.qos",
  "60.20": "basic.consume",
  "60.70": "basic.get",
  "85.10": "confirm.select",
  "90.20": "tx.commit",
  "90.30": "tx.rollback",
};
/** A consumer sends these for a delivery, and the server for a message that was published. */
const acknowledgements: Readonly<Record<string, string>> = {
  "60.80": "basic.ack",
  "60.90": "basic.reject",
  "60.120": "basic.nack",
};
const methods = { publish: "60.40", return: "60.50", deliver: "60.60", getOk: "60.71", getEmpty: "60.72" };
/** The tags of a channel begin at 1 when it is opened, and those of its published messages when it asks for confirmations. */
const restarts = { open: "20.10", confirm: "85.10" };
const maxContentBytes = 32_768;
const methodsWithContent: readonly string[] = [methods.publish, methods.return, methods.deliver, methods.getOk];

const shortTextAt = (body: Buffer, start: number): string =>
  body.toString("latin1", start + 1, start + 1 + body.readUInt8(start));

/** The exchange whose name begins at `start`, or for the default exchange the routing key, which is a queue's name. */
const destinationAt = (body: Buffer, start: number): string =>
  nameWithoutValues(shortTextAt(body, start) || shortTextAt(body, start + 1));

const methodOf = (body: Buffer, offset = 0): string => `${body.readUInt16BE(0)}.${body.readUInt16BE(2) + offset}`;

function requestOf(body: Buffer, channel: number): Message {
  const method = methodOf(body);
  const oneWayKind = method === methods.publish ? `basic.publish ${destinationAt(body, 6)}` : acknowledgements[method];
  if (oneWayKind !== undefined) return { type: "request", kind: oneWayKind, isOneWay: true };

  const kind = answeredMethods[method];
  return kind === undefined ? ignored : { type: "request", kind, correlation: `${channel} ${method}` };
}

function answerOf(body: Buffer, channel: number): Message {
  const method = methodOf(body);
  if (method in acknowledgements) return { type: "push", kind: `${acknowledgements[method]} of a published message` };
  if (method === methods.deliver) {
    // The consumer's tag, a number of eight bytes and a flag stand before the exchange.
    const exchangeStart = 5 + shortTextAt(body, 4).length + 9;
    return { type: "push", kind: `basic.deliver ${destinationAt(body, exchangeStart)}` };
  }

  const isEmpty = method === methods.getEmpty;
  const correlation = `${channel} ${methodOf(body, isEmpty ? -2 : -1)}`;
  return { type: "answer", summary: isEmpty ? "nothing" : "ok", hasData: method === methods.getOk, correlation };
}

/** A message whose content is still arriving. */
interface Incomplete {
  readonly message: Message;
  /** What its method and its header hold. */
  readonly values: string[];
  content: string;
  missingBytes: number;
}

function readerOf(side: Side, tags: Readonly<Record<Side, Tags>>): Decoder[Side] {
  const incomplete = new Map<number, Incomplete>();

  function valuesOfMethod(body: Buffer, channel: number): string[] {
    const method = methodOf(body);
    const tagAt = (start: number): number => Number(body.readBigUInt64BE(start));
    if (method === restarts.open) tags.server.restart(channel);
    if (method === restarts.open || method === restarts.confirm) tags.caller.restart(channel);

    if (method === methods.publish) return [tags.caller.ofMessage(channel), body.toString("latin1", 6)];
    if (method === methods.deliver || method === methods.getOk) {
      const start = method === methods.deliver ? 5 + shortTextAt(body, 4).length : 4;
      return [tags.server.ofMessage(channel, tagAt(start)), body.toString("latin1", start + 9)];
    }
    if (!(method in acknowledgements)) return [];

    const isMultiple = acknowledgements[method] !== "basic.reject" && (body.readUInt8(12) & 1) === 1;
    return [tags[side === "caller" ? "server" : "caller"].ofAcknowledgement(channel, tagAt(4), isMultiple)];
  }

  /** The last frame of a message has all its values. */
  function read(type: number, channel: number, body: Buffer): Omit<Frame, "length"> {
    if (type === frameTypes.method) {
      const message = side === "caller" ? requestOf(body, channel) : answerOf(body, channel);
      const values = valuesOfMethod(body, channel);
      if (!methodsWithContent.includes(methodOf(body))) return { message, values };

      incomplete.set(channel, { message, values, content: "", missingBytes: 0 });
      return { values: [] };
    }

    const arriving = incomplete.get(channel);
    if (arriving === undefined || (type !== frameTypes.header && type !== frameTypes.body)) return { values: [] };
    if (type === frameTypes.header) {
      arriving.missingBytes = Number(body.readBigUInt64BE(4));
      arriving.values.push(body.toString("latin1", 14));
    } else {
      arriving.missingBytes -= body.length;
      arriving.content += body.toString("latin1", 0, maxContentBytes - arriving.content.length);
    }
    if (arriving.missingBytes > 0) return { values: [] };

    incomplete.delete(channel);
    return { message: arriving.message, values: [arriving.content, ...arriving.values] };
  }

  return (bytes): Frame | null => {
    if (bytes.length < greeting.length) return null;
    if (amqp.recognises(bytes, side)) return { length: greeting.length, message: ignored };

    const length = 8 + bytes.readUInt32BE(3);
    if (bytes.length < length) return null;
    if (bytes[length - 1] !== frameEnd) throw new LostPlace("this is no frame of AMQP");
    return { length, ...read(bytes.readUInt8(0), bytes.readUInt16BE(1), bytes.subarray(7, length - 1)) };
  };
}

export const amqp: Protocol = {
  recognises: (bytes) => bytes.subarray(0, greeting.length).equals(greeting),
  createDecoder() {
    const tags = { caller: new Tags(), server: new Tags() };
    return { caller: readerOf("caller", tags), server: readerOf("server", tags) };
  },
};
