// The client protocol of NATS. A kind is a verb with the fixed words of its subject, such as "PUB orders.?".
//
// The protocol has no answers. A reply, also one of JetStream, is a message that the server pushes to an inbox.
import {
  beginsTls,
  ignored,
  lineAt,
  login,
  nameWithoutValues,
  type Frame,
  type Message,
  type Protocol,
} from "./protocol.js";

function messageOf(verb: string, subject: string): Message {
  const name = subject.startsWith("_INBOX.") ? "_INBOX.?" : nameWithoutValues(subject.replace(/^\$/, ""));
  if (verb === "CONNECT") return { type: "request", kind: login, isOneWay: true };
  if (verb === "PUB" || verb === "SUB") return { type: "request", kind: `${verb} ${name}`, isOneWay: true };
  return verb === "MSG" ? { type: "push", kind: `MSG ${name}` } : ignored;
}

function frameOf(bytes: Buffer): Frame | null {
  if (beginsTls(bytes)) throw new Error("the connection is encrypted from here on");
  const line = lineAt(bytes, 0);
  if (line === null) return null;

  // HPUB and HMSG differ from PUB and MSG only by their headers, which the last number of the line includes.
  const [word = "", subject = "", ...rest] = line.text.trim().split(/\s+/);
  const verb = word.toUpperCase().replace(/^H/, "");
  const length = verb === "PUB" || verb === "MSG" ? line.end + Number(rest.at(-1)) + 2 : line.end;
  return bytes.length < length ? null : { length, message: messageOf(verb, subject) };
}

export const nats: Protocol = {
  recognises: (bytes, side) => side === "server" && bytes.toString("latin1", 0, 6) === "INFO {",
  createDecoder: () => ({ caller: frameOf, server: frameOf }),
};
