// The clients that `minos init --compose` writes. They fake no store, and once filled in, their outcomes are honest.
import { spawnSync } from "node:child_process";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { isNightly } from "./testing/cases.js";
import { temporaryFolder } from "./testing/minos.js";

interface Scaffold {
  readonly language: string;
  readonly source: string;
  readonly command: string;
  /** The bodies of `connect`, `get` and `put`. The second `connect` fails, and so does each `put` of the key `lost`. */
  readonly bodies: readonly string[];
  readonly state: string;
}

const python: Scaffold = {
  language: "python",
  source: "minos_client.py",
  command: "python3 minos_client.py",
  state: "stored, tries = {}, []",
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
  state: 'import "errors"\nvar stored, tries = map[string][]byte{}, 0',
  bodies: [
    'if tries++; tries == 2 { return errors.New("down") }',
    "if true { return stored[key], nil }",
    'if key == "lost" { return errors.New("reset") }; stored[key] = value',
  ],
};

const requests = [
  { f: "describe" },
  { f: "open", node: "a", nodes: { a: "127.0.0.1" }, ports: {}, timeout_ms: 1000 },
  { f: "get", key: "k", input: null },
  { f: "put", key: "lost", input: 1 },
  { f: "put", key: "k", input: 2 },
  { f: "put", key: "k", input: 3 },
  { f: "get", key: "k", input: null },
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

const scaffolds = isNightly ? [python, go] : [python];
const described = { id: 0, ok: { protocol: 2, functions: ["get", "put"], routes: false, settings: [] } };

test.each(scaffolds)("the client in $language names what to fill in, and answers no operation before", (scaffold) => {
  const { answers, stderr } = talk(scaffold, (text) => text);
  expect(stderr).toContain(`fill in connect() in ${scaffold.source}`);
  expect(answers).toEqual([described]);
});

test.each(scaffolds)("the client in $language fails a write only if it found no connection", (scaffold) => {
  const bodies = [...scaffold.bodies];
  const { answers, stderr } = talk(scaffold, (text) =>
    text
      .replaceAll(/(?:sys\.exit|fillIn)\(".*/g, () => bodies.shift() ?? "")
      .replace(/^(?:def|func) connect/m, (head) => `${scaffold.state}\n${head}`),
  );
  expect(answers, stderr).toEqual([
    described,
    { id: 1, ok: null },
    { id: 2, ok: null },
    { id: 3, info: expect.any(String) as unknown },
    { id: 4, fail: expect.stringContaining("not sent") as unknown },
    { id: 5, ok: null },
    { id: 6, ok: 3 },
  ]);
});
