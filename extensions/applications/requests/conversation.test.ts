// Decodes connections that were recorded between real servers and their usual libraries for Node.js. A line of a recording
// has a side and its bytes, with one character for each byte.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { Conversation } from "./conversation.js";
import type { Side } from "./protocols/protocol.js";
import { link, recordingTrace } from "./testing/recording-trace.js";
import type { TracedRequest } from "./events.js";

type Chunk = readonly [Side, string];

function recordingOf(protocol: string): readonly Chunk[] {
  const lines = readFileSync(new URL(`testing/recordings/${protocol}.jsonl`, import.meta.url), "utf8")
    .trim()
    .split("\n");
  return lines.map((line) => JSON.parse(line) as Chunk);
}

function decoded(chunks: readonly Chunk[]) {
  const recorded = recordingTrace();
  const conversation = new Conversation(recorded.trace, link);
  for (const [side, bytes] of chunks) conversation.read(side, Buffer.from(bytes, "latin1"));
  conversation.giveUpUnanswered();
  return recorded;
}

function lineOf({ kind, answer, pushed, ids, transaction }: TracedRequest): string {
  const notes = [
    pushed && "pushed",
    answer?.summary,
    ids.length > 0 && "with the id",
    transaction !== undefined && "in a transaction",
  ];
  return [kind, ...notes.filter(Boolean)].join(" | ");
}

const protocols = ["postgresql", "mysql", "redis", "amqp", "mongodb", "nats", "http"];

test.each(protocols)("the requests of %s get their kinds, their answers and their ids", async (protocol) => {
  const lines = decoded(recordingOf(protocol)).requests.map(lineOf);

  await expect(`${lines.join("\n")}\n`).toMatchFileSnapshot(`testing/recordings/${protocol}.txt`);
});

test.each(protocols)("after its first bytes, %s may arrive in pieces of any size", (protocol) => {
  const chunks = recordingOf(protocol);
  const singleBytes = chunks.slice(1).flatMap(([side, bytes]) => bytes.split("").map((byte): Chunk => [side, byte]));

  expect(decoded([...chunks.slice(0, 1), ...singleBytes]).requests).toEqual(decoded(chunks).requests);
});

const tlsHandshake: Chunk = ["caller", "\x16\x03\x01\0\x01\x01"];

test.each<[string, string, readonly Chunk[]]>([
  ["begins with TLS", "encrypted", [tlsHandshake]],
  ["asks PostgreSQL for TLS", "encrypted", [["caller", "\0\0\0\x08\x04\xd2\x16\x2f"], ["server", "S"], tlsHandshake]],
  ["speaks HTTP/2", "unknown", [["caller", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"]]],
])("a connection that %s is %s, and its requests go by their order", (_, unreadable, chunks) => {
  expect(decoded(chunks).kinds).toEqual([
    { link: "worker>db", kind: `${unreadable} request 1`, moment: "request", unreadable },
  ]);
});

test("the chunks of an answer that goes on and on are pushed messages", () => {
  const { trace, requests } = recordingTrace();
  const conversation = new Conversation(trace, link);

  conversation.read("caller", Buffer.from("GET /watch HTTP/1.1\r\n\r\n"), 2_000);
  conversation.read("server", Buffer.from("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"), 2_000);
  conversation.read("server", Buffer.from("2\r\n{}\r\n"));

  expect(requests.map(lineOf)).toEqual(["GET /watch | 200", "event of GET /watch | pushed"]);
});
