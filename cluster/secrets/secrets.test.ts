// A run learns the secrets of its project, judges originals, and stores masked copies. All values are made up.
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { FileSink, hide, masked, Recorder, redacted, redactedValue, withhold } from "../../history/index.js";
import { forgetSecrets } from "../../history/testing/forget-secrets.js";
import { temporaryFolder } from "../../test/testing/minos.js";
import { LogFollower } from "../real/log-follower.js";
import { hideSetting } from "../secret-options.js";
import { MaskedLog, maskedLines, originalLogOf, removeOriginalLogs } from "../real/masked-logs.js";
import { withholdProjectSecrets } from "./project-secrets.js";

beforeEach(forgetSecrets);
afterEach(forgetSecrets);

const fail = (detail: string): void => expect.fail(detail);

function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = temporaryFolder();
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  return folder;
}

test("the search finds the secrets in nested and hidden files, and takes none from earlier runs", () => {
  const folder = folderWith({
    "config/prod/mail.yaml": "password: madeup-otter",
    "vault.ini": "passphrase = made up words ; of the vault",
    ".env.local": "DOOR=sunflower",
    "results/run/history.jsonl": "",
    "results/run/plan.json": '{ "build": "5d41a0c3e7" }',
  });

  withholdProjectSecrets([], [folder]);

  expect(redacted("madeup-otter made up words sunflower 5d41a0c3e7")).toBe("*** *** *** 5d41a0c3e7");
});

test("a setting that names a file of the project stays readable", () => {
  withholdProjectSecrets([], [folderWith({ "g0-gives-up-like-python.py": "" })]);

  hideSetting("WORKER", "g0-gives-up-like-python", false);

  expect(redacted("WORKER=g0-gives-up-like-python")).toBe("WORKER=g0-gives-up-like-python");
});

test("a command keeps a folder that is named like a secret, and the words that are values of variables", () => {
  const folder = folderWith({ "my runs/madeup-walrus/plan.json": "" });
  hide("madeup-walrus", "PASSWORD=");
  withhold({ name: "TASK", value: "shrink" });
  const command = `minos shrink '${folder}/my runs/madeup-walrus/1'`;

  expect(redactedValue({ next: command, advice: command })).toEqual({ next: command, advice: command });
  expect(masked("GET /login/madeup-walrus/1")).toBe("GET /login/***/1");
});

test("a quote that is cut short in a secret loses the beginning of that secret", () => {
  withhold({ name: "PASSWORD", value: "madeup-walrus-tusk" });

  expect(redacted('it said "no login with madeup-wal…"')).toBe('it said "no login with ***…"');
});

test("a secret that a log shows with its name is also masked where it has none", () => {
  const lines = ["{'password': 'madeup-lynx'}\n", "tried madeup-lynx\n"];

  expect(lines.map((line) => maskedLines(Buffer.from(line))).join("")).not.toContain("madeup");
});

test("the stored log never holds a part of a secret, and a crash is seen behind its mask", async () => {
  withhold({ name: "PASSWORD", value: "meltdown" });
  const path = join(temporaryFolder(), "log.txt");
  const log = new MaskedLog(path, fail);
  const original = originalLogOf(path);
  const crashes: unknown[] = [];

  appendFileSync(original, "ready\na melt");
  log.copy();
  expect(readFileSync(path, "utf8")).toBe("ready\n");

  appendFileSync(original, "down");
  log.close();
  await new LogFollower(path, [/meltdown/], (finding) => crashes.push(finding), fail).stop();
  removeOriginalLogs(dirname(path));

  expect(readFileSync(path, "utf8")).toBe("ready\na ********");
  expect(crashes).toMatchObject([{ type: "panic", line: "a meltdown" }]);
  expect(existsSync(original)).toBe(false);
});

test("the stored copy of a flood is cut, and both the file and the run say so", () => {
  withhold({ name: "PASSWORD", value: "meltdown" });
  const path = join(temporaryFolder(), "log.txt");
  const problems: string[] = [];
  const log = new MaskedLog(path, (problem) => problems.push(problem));

  appendFileSync(originalLogOf(path), "the same line again\n".repeat(20_000));
  log.close(1_000);
  removeOriginalLogs(dirname(path));

  expect(readFileSync(path, "utf8")).toMatch(/^(?:the same line again\n){1,19999}\nMinos has cut this log here/);
  expect(problems).toEqual([expect.stringContaining("is cut short")]);
});

test("the checkers get an error as it was, and the file gets it masked, with the code at its beginning", () => {
  for (const value of ["exited", "sunflower"]) withhold({ name: "DOOR", value });
  const path = join(temporaryFolder(), "history.jsonl");
  const recorder = new Recorder({ clock: () => 0, sink: new FileSink(path), header: {} as never });
  const operation = { process: 0, function: "get", key: "sunflower" };

  recorder.call({ ...operation, input: null, thread: 0, node: "n1" });
  recorder.complete({ ...operation, type: "info", output: null, error: "the client exited: sunflower" });
  recorder.close();

  expect(recorder.history.at(0)?.error).toBe("the client exited: sunflower");
  expect(readFileSync(path, "utf8")).toContain('"key":"sunflower","output":null,"error":"the client exited: ***"');
});
