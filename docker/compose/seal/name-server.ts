// Answers the DNS queries that the engine cannot answer from the project's own names. It forwards none of them.
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import dns from "dns-packet";
import { messageOf, orElse } from "../../../common/index.js";
import { ClusterError } from "../../../cluster/index.js";

export interface Question {
  /** The name in lower case, without a final dot. */
  readonly name: string;
  /** "service" stands for the records MX and SRV, which lead to further hosts. */
  readonly asksFor: "address" | "service" | "other";
}

/** Returns the IPv4 addresses of a name, or null if there is no such name. */
export type Resolver = (question: Question) => readonly string[] | null;

const kindsOfTypes: Readonly<Record<string, Question["asksFor"]>> = { A: "address", MX: "service", SRV: "service" };
/** The code for a name that does not exist (RFC 1035, section 4.1.1). */
const nameError = 3;
const lifetimeS = 60;
/** A caller may read no more of a datagram. */
const maxAnswerBytes = 512;

/** Returns the answer to a query, or null if the message is none. */
export function answerTo(message: Buffer, resolve: Resolver): Buffer | null {
  const query = orElse(null, () => dns.decode(message));
  const [question, ...others] = query?.questions ?? [];
  if (query?.type !== "query" || question === undefined || others.length > 0) return null;

  const { name, type } = question;
  const asksFor = kindsOfTypes[type] ?? "other";
  const isHostName = name.split(".").every((label) => /^[\w-]+$/.test(label));
  const addresses = isHostName ? resolve({ name: name.toLowerCase(), asksFor }) : null;

  const records = asksFor === "address" ? (addresses ?? []) : [];
  const answers = records.map((data): dns.Answer => ({ type: "A", name, ttl: lifetimeS, data }));
  const flags = dns.RECURSION_DESIRED | dns.RECURSION_AVAILABLE | (addresses === null ? nameError : 0);
  const answer: dns.Packet = { id: query.id, type: "response", flags, questions: [question], answers };
  while (answers.length > 1 && dns.encodingLength(answer) > maxAnswerBytes) answers.pop();
  return dns.encode(answer);
}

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
