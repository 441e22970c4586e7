// Answers the DNS queries that the engine cannot answer from the project's own names. It forwards none of them.
// RFC 1035, section 4.1, describes the messages.
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { messageOf } from "../../../common/index.js";
import { ClusterError } from "../../../cluster/index.js";

export interface Question {
  /** The name in lower case, without a final dot. */
  readonly name: string;
  /** "service" stands for the records MX and SRV, which lead to further hosts. */
  readonly asksFor: "address" | "service" | "other";
}

/** Returns the IPv4 addresses of a name, or null if there is no such name. */
export type Resolver = (question: Question) => readonly string[] | null;

const headerBytes = 12;
const kindsOfTypes: Readonly<Record<number, Question["asksFor"]>> = { 1: "address", 15: "service", 33: "service" };
/** The flags of an answer to a recursive query, and the code for a name that does not exist. */
const answerFlags = 0x8180;
const nameError = 3;
/** An answer of at most 512 bytes has room for this many addresses. */
const maxAddresses = 14;

/** Returns the answer to a query, or null if the message is none. */
export function answerTo(query: Buffer, resolve: Resolver): Buffer | null {
  if (query.length < headerBytes || query.readInt8(2) < 0 || query.readUInt16BE(4) !== 1) return null;

  const labels: string[] = [];
  let offset = headerBytes;
  for (let length = query[offset] ?? 0; length > 0; length = query[offset] ?? 0) {
    labels.push(query.toString("latin1", offset + 1, offset + 1 + length));
    offset += 1 + length;
  }
  // The name ends with a zero, after which come the type and the class.
  const questionEnd = offset + 5;
  if (questionEnd > query.length) return null;

  const asksFor = kindsOfTypes[query.readUInt16BE(offset + 1)] ?? "other";
  const isHostName = labels.every((label) => /^[\w-]{1,63}$/.test(label));
  const addresses = isHostName ? resolve({ name: labels.join(".").toLowerCase(), asksFor }) : null;
  const records = asksFor === "address" ? (addresses ?? []).slice(0, maxAddresses).map(addressRecord) : [];

  const header = Buffer.alloc(headerBytes);
  query.copy(header, 0, 0, 2);
  header.writeUInt16BE(answerFlags | (addresses === null ? nameError : 0), 2);
  header.writeUInt16BE(1, 4);
  header.writeUInt16BE(records.length, 6);
  return Buffer.concat([header, query.subarray(headerBytes, questionEnd), ...records]);
}

/** The fields are a pointer to the question's name, the type A, the class IN, a lifetime of 60 s, and the length. */
const addressRecord = (address: string): Buffer =>
  Buffer.from([0xc0, headerBytes, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, ...address.split(".").map(Number)]);

/** Listens on a free port of `host`. `resolverFor` gets the sender's address, and returns null for a stranger. */
export async function startNameServer(host: string, resolverFor: (sender: string) => Resolver | null): Promise<Socket> {
  const socket = createSocket("udp4").unref();
  socket.on("message", (query, { address, port }) => {
    const resolve = resolverFor(address);
    const answer = resolve === null ? null : answerTo(query, resolve);
    if (answer !== null) socket.send(answer, port, address);
  });

  await once(socket.bind(0, host), "listening").catch((error: unknown) => {
    socket.close();
    throw new ClusterError(
      `Minos cannot listen on ${host} for the containers' DNS queries: ${messageOf(error)}`,
      "`minos doctor` says what this machine lacks",
    );
  });
  // An answer that cannot be sent is a lost datagram, after which the container asks again.
  return socket.on("error", () => undefined);
}
