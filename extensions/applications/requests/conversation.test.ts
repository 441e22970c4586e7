// Decodes connections that were recorded between real servers and their usual libraries for Node.js or C. A line of a recording
// has a side and its bytes, with one character for each byte.
import { readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { Conversation } from "./conversation.js";
import type { Side } from "./protocols/protocol.js";
import { link, recordingTrace, resp } from "./testing/recording-trace.js";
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

const protocols = [
  "postgresql",
  "mysql",
  "redis",
  "amqp",
  "mongodb",
  "nats",
  "http",
  "postgresql-copy",
  "postgresql-cursor",
  "mysql-bulk",
  "mysql-cursor",
];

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
  ["speaks SSH", "unknown", [["caller", "SSH-2.0-OpenSSH_10.0\r\n"]]],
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

const get: Chunk = ["caller", "GET /jobs HTTP/1.1\r\n\r\n"];
const inChunks = (body: string, header = ""): string =>
  `HTTP/1.1 200 OK\r\n${header}Transfer-Encoding: chunked\r\n\r\n${body.length.toString(16)}\r\n${body}\r\n0\r\n\r\n`;

test.each<[string, string, boolean]>([
  ["an empty list in chunks has no data", inChunks("[]"), false],
  ["an empty list in a field has no data", inChunks('{"jobs": [], "next": null}\n'), false],
  [
    "a compressed empty list has no data",
    inChunks(gzipSync("[]").toString("latin1"), "Content-Encoding: gzip\r\n"),
    false,
  ],
  ["a short list has data", inChunks("[7]"), true],
  ["a job after early hints has data", `HTTP/1.1 103 Early Hints\r\n\r\n${inChunks('{"job": "a"}')}`, true],
])("of the answers to a poll, %s", (_, answer, hasData) => {
  const conversation = new Conversation(recordingTrace().trace, link);
  const passages: boolean[] = [];

  conversation.read("caller", Buffer.from(get[1]));
  conversation.read("server", Buffer.from(answer, "latin1"), 0, (passage) => passages.push(passage.hasData));

  expect(passages).toEqual([hasData]);
});

const command = (...words: readonly string[]): Chunk => ["caller", resp(...words)];
const confirmation = (what: string, count: number): string =>
  `*3\r\n$${what.length}\r\n${what}\r\n$1\r\na\r\n:${count}\r\n`;

test.each<[string, readonly Chunk[], readonly string[]]>([
  [
    "pipelined requests of HTTP without a body in their answers",
    [
      ["caller", "HEAD /a HTTP/1.1\r\n\r\nDELETE /b HTTP/1.1\r\n\r\nGET /c HTTP/1.1\r\n\r\n"],
      [
        "server",
        "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nHTTP/1.1 204 \r\n\r\nHTTP/1.1 304 \r\nContent-Length: 9\r\n\r\n",
      ],
    ],
    ["HEAD /a | 200", "DELETE /b | 204", "GET /c | 304"],
  ],
  [
    "replies of Redis with attributes and pushes between them",
    [command("GET", "a"), command("DEL", "b"), ["server", "|1\r\n+ttl\r\n:5\r\n_\r\n>2\r\n+invalidate\r\n_\r\n:1\r\n"]],
    ["GET a | nothing", "DEL b | 1"],
  ],
  [
    "replies of Redis that look like messages after the last subscription",
    [
      command("SUBSCRIBE", "a"),
      command("UNSUBSCRIBE", "a"),
      command("BRPOP", "message", "0"),
      ["server", confirmation("subscribe", 1) + confirmation("unsubscribe", 0) + resp("message", "hello")],
    ],
    ["SUBSCRIBE a", "UNSUBSCRIBE a", "BRPOP message | a value"],
  ],
  [
    "scripts of Redis, whose names hold no value,",
    [
      command("EVALSHA", "3f2a1b0c", "1", "mail:17:lock", "17"),
      command("EVAL", "return redis.call('del', 'job:17')", "0"),
      command("EVAL", "return redis.call('del', 'job:18')", "0"),
      ["server", ":1\r\n".repeat(3)],
    ],
    ["EVAL 3f2a1b0 mail:?:lock | 1", "EVAL e06d332 | 1"],
  ],
  [
    "two thousand pipelined commands",
    [
      ["caller", resp("DEL", "a").repeat(2_000) + resp("GET", "b")],
      ["server", `${":1\r\n".repeat(2_000)}_\r\n`],
    ],
    ["DEL a | 1", "GET b | nothing"],
  ],
])("%s are paired rightly", (_, chunks, lines) => {
  expect([...new Set(decoded(chunks).requests.map(lineOf))]).toEqual(lines);
});

test("a script of Redis is shown by its keys, and keeps the kind that regressions have stored", () => {
  const { requests } = decoded([
    command("EVALSHA", "3f2a1b0c", "3", "bull:mail:wait", "bull:mail:active", "bull:mail:17:lock", "token"),
    command("EVALSHA", "3f2a1b0c", "0", "token"),
    ["server", ":1\r\n".repeat(2)],
  ]);

  expect(requests.map(({ kind, shown }) => [kind, shown])).toEqual([
    ["EVAL 3f2a1b0 bull:mail:wait", "EVAL bull:mail:{wait, active, ?:lock}"],
    ["EVAL 3f2a1b0", undefined],
  ]);
});

/** A recording in which the first answer that contains this text is missing. */
function withoutAnswer(protocol: string, text: string): readonly Chunk[] {
  const chunks = recordingOf(protocol);
  return chunks.toSpliced(
    chunks.findIndex(([side, bytes]) => side === "server" && bytes.includes(text)),
    1,
  );
}

test.each<[string, readonly Chunk[]]>([
  ["Redis is told not to reply", [command("CLIENT", "REPLY", "SKIP"), command("DEL", "a")]],
  [
    "a reply comes for which no request waits",
    [command("MONITOR"), ["server", "+OK\r\n+1.0 [0 lua] DEL\r\n"], command("DEL", "a")],
  ],
  ["a pipeline is too long to follow", [["caller", resp("DEL", "a").repeat(10_002)]]],
  [
    "a server of HTTP refuses a body before it has come",
    [
      ["caller", "PUT /a HTTP/1.1\r\nContent-Length: 9\r\n\r\n"],
      ["server", "HTTP/1.1 413 \r\nContent-Length: 0\r\n\r\n"],
      get,
    ],
  ],
  ["an answer of PostgreSQL is missed", withoutAnswer("postgresql", "BEGIN")],
  [
    "a packet of MySQL is out of its sequence",
    [...recordingOf("mysql").slice(0, 4), ["server", "\x01\0\0\x07\x01"], ["caller", "\x01\0\0\0\x0e"]],
  ],
])("if %s, Minos says that it has lost its place, and names no later request", (_, chunks) => {
  const { kinds } = decoded(chunks);
  const later = kinds.slice(kinds.findIndex(({ unreadable }) => unreadable === "lost-place"));

  expect(later.map(({ kind, unreadable }) => `${unreadable}: ${kind}`).join("\n")).toMatch(
    /^(?:lost-place: .*unnamed .*\n?)+$/,
  );
});
