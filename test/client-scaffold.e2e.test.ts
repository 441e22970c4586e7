// The clients that `minos init --compose` writes. They fake no store, and once filled in, their outcomes are honest.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text as readAll } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { isNightly } from "./testing/cases.js";
import { temporaryFolder } from "./testing/minos.js";

interface Scaffold {
  readonly language: string;
  readonly source: string;
  readonly command: string;
  /** The bodies of `connect`, `get` and `put`. The second `connect` fails, and so does each `put` of the key `lost`. */
  readonly bodies: readonly string[];
  /** The store, which has the damaged keys `zeros`, `empty` and `huge`. Closing a connection prints "closed". */
  readonly state: string;
}

const python: Scaffold = {
  language: "python",
  source: "minos_client.py",
  command: "python3 minos_client.py",
  state: [
    "class Db(dict):\n    def close(self): print('closed')",
    String.raw`stored, tries = Db(zeros=b"\0\0\0", empty="", huge="1e999"), []`,
  ].join("\n"),
  bodies: [
    "tries.append(server); assert len(tries) != 2; return stored",
    "return db.get(key)",
    'assert key != "lost"; db[key] = text',
  ],
};

const go: Scaffold = {
  language: "go",
  source: "minos-client/main.go",
  command: "go -C minos-client run .",
  state:
    'import "errors"\nvar stored, tries = map[string][]byte{"zeros": {0, 0, 0}, "empty": {}, "huge": []byte("1e999")}, 0',
  bodies: [
    'if tries++; tries == 2 { return errors.New("down") }',
    "if true { return stored[key], nil }",
    'if key == "lost" { return errors.New("reset") }; stored[key] = value',
  ],
};

const javascript: Scaffold = {
  language: "javascript",
  source: "minos-client.mjs",
  command: "node minos-client.mjs",
  state:
    'let tries = 0; const stored = { zeros: Buffer.alloc(3), empty: "", huge: "1e999", end: () => console.log("closed") };',
  bodies: [
    'if (++tries === 2) throw new Error("down"); return stored;',
    "return _db[_key];",
    'if (_key === "lost") throw new Error("reset"); _db[_key] = _text;',
  ],
};

const damagedKeys = ["zeros", "empty", "huge"];
const requests = [
  { f: "describe" },
  { f: "open", node: "a", nodes: { a: "127.0.0.1" }, ports: {}, timeout_ms: 1000 },
  { f: "get", key: "k", input: null },
  { f: "put", key: "lost", input: 1 },
  { f: "put", key: "k", input: 2 },
  { f: "put", key: "k", input: 3 },
  ...["k", ...damagedKeys].map((key) => ({ f: "get", key, input: null })),
];

function talk({ language, source, command }: Scaffold, change: (text: string) => string) {
  const cwd = temporaryFolder();
  for (const part of ["library", "store"])
    cpSync(join("examples/client-scaffold", part, language), cwd, { recursive: true });

  writeFileSync(join(cwd, source), change(readFileSync(join(cwd, source), "utf8")));
  const input = requests.map((request, id) => `${JSON.stringify({ id, ...request })}\n`).join("");
  const { stdout, stderr } = spawnSync("sh", ["-c", command], { cwd, input, encoding: "utf8" });
  const lines = stdout.split("\n").filter((line) => line !== "");
  return { answers: lines.map((line): unknown => JSON.parse(line)), stderr };
}

const scaffolds = isNightly ? [python, javascript, go] : [python, javascript];
const described = { id: 0, ok: { protocol: 2, functions: ["get", "put"], routes: false, settings: [] } };

test.each(scaffolds)("the client in $language names what to fill in, and answers no operation before", (scaffold) => {
  const { answers, stderr } = talk(scaffold, (text) => text);
  expect(stderr).toContain(`fill in connect() in ${scaffold.source}`);
  expect(answers).toEqual([described]);
});

test.each(scaffolds)(
  "the client in $language fails only what it has not sent, closes what it drops, and passes damage on",
  (scaffold) => {
    const bodies = [...scaffold.bodies];
    const { answers, stderr } = talk(scaffold, (text) =>
      text
        .replaceAll(/(?:sys\.exit|fillIn)\(".*/g, () => bodies.shift() ?? "")
        .replace(/^(?:def|func|async function) connect/m, (head) => `${scaffold.state}\n${head}`)
        .replace("func disconnect() {", '$& println("closed")'),
    );
    expect(answers, stderr).toEqual([
      described,
      { id: 1, ok: null },
      { id: 2, ok: null },
      { id: 3, info: expect.any(String) as unknown },
      { id: 4, fail: expect.stringContaining("not sent") as unknown },
      { id: 5, ok: null },
      { id: 6, ok: 3 },
      ...damagedKeys.map((_, index) => ({ id: 7 + index, ok: expect.stringMatching(/^no JSON: /) as unknown })),
    ]);
    expect(stderr).toBe("closed\n");
  },
);

/** The template for effects, with the `submit` of the tutorial. */
function clientOfTutorial(): string {
  const [submit] = /^def submit[^`]*/m.exec(readFileSync("docs/applications.md", "utf8")) ?? [""];
  const template = readFileSync("examples/client-scaffold/effects/python/minos_client.py", "utf8");
  return template.replace("minos.serve(", (call) => `${submit}\n${call}`);
}

test.each([
  ["the tutorial", "submit", clientOfTutorial()],
  ["payments", "submit", readFileSync("examples/compose/payments/client.py", "utf8")],
  ["app-postgres", "get", readFileSync("examples/compose/app-postgres/client.py", "utf8")],
])("the client of %s follows no redirect, and fails only if its own connection is refused", async (_, f, source) => {
  // The server accepts one request, and points to its own port, which is closed by then.
  const server = createServer((_request, response) => {
    server.close();
    response.writeHead(303, { location: "/accepted", connection: "close" }).end();
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");

  const cwd = temporaryFolder();
  cpSync("examples/client-scaffold/library/python", cwd, { recursive: true });
  writeFileSync(join(cwd, "client.py"), source.replaceAll("8000", String((server.address() as AddressInfo).port)));
  const operation = { f, key: "k", input: 1 };
  const { stdin, stdout } = spawn("python3", ["client.py"], { cwd });
  stdin.end(
    [requests[1], operation, operation].map((request) => `${JSON.stringify({ id: 1, ...request })}\n`).join(""),
  );

  const answers = (await readAll(stdout)).trim().split("\n");
  expect(answers.map((line): unknown => JSON.parse(line))).toEqual([
    { id: 1, ok: null },
    { id: 1, info: expect.stringContaining("303") as unknown },
    { id: 1, fail: expect.stringContaining("refused") as unknown },
  ]);
});
