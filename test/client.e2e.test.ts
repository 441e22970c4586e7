// `--client` with real processes, against a system that is a folder.
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { until } from "../cluster/testing/until.js";
import {
  isolateCleaning,
  minos,
  lenientRequirements,
  lenientPlan,
  processesWith,
  startMinos,
  temporaryFolder,
} from "./testing/minos.js";
import { unwrapped } from "./testing/unwrapped.js";

const { operations_per_node: _, ...requirements } = lenientRequirements;

function project() {
  const cwd = temporaryFolder();
  const data = temporaryFolder();
  const client = `${process.execPath} ${resolve("cluster/clients/command/testing/client.mjs")} ${data}`;
  const size = ["--concurrency", "2", "--keys", "1", "--operation-timeout", "10s", "--nemesis", "none"];
  return { cwd, data, client, args: ["run", ...size, ...lenientPlan({ requirements })] };
}

test("a system that already runs is judged on keys of the run's own, also when its plan runs again", async () => {
  const { cwd, data, client, args } = project();
  writeFileSync(join(data, "k0"), '"mine"');
  const first = await minos([...args, "--client", client, "--time-limit", "1s"], { cwd });
  expect(first.code, first.out + first.err).toBe(0);
  expect(first.err).toContain(`with the client "${client}"`);
  const [, ...again] = /^rerun +(.*)/m.exec(first.out)?.[1]?.split(" ") ?? [];
  const second = await minos(again, { cwd });
  expect(second.code, second.out + second.err).toBe(0);
  const keys = [first, second].map(({ err }) => `${/begin with (\S+),/.exec(err)?.[1]}k0`);
  expect(readdirSync(data).toSorted()).toEqual(["k0", ...keys].toSorted());
  expect(readFileSync(join(data, "k0"), "utf8")).toBe('"mine"');
  expect(readFileSync(join(cwd, "results/latest/client/log.txt"), "utf8")).toMatch(/^\[\d] process \d+ is open$/m);
  expect(processesWith(data)).toEqual([]);
});

test("a client that prints to standard output makes the run unknown, and the terminal shows its line", async () => {
  const { cwd, client, args } = project();
  const { code, err } = await minos([...args, "--client", client, "--set", "MODE=prints"], { cwd });
  expect(code).toBe(2);
  expect(err).toMatch(/the run ends early: the client answered `writing minos-\w+-k0`, which is not JSON/);
});

test("a client of a system that Minos starts gets the password of its nodes", async () => {
  const { cwd } = project();
  const describe = `read l; case $l in *describe*) echo '{"id":1,"ok":null}' ;; *) echo "length \${#MINOS_PASSWORD}" ;; esac`;
  const size = ["--nodes", "1", "--replication", "1", "--concurrency", "1", "--nemesis", "none"];
  const { out, err } = await minos(["run", "--system", "store", "--on", "local", ...size, "--client", describe], {
    cwd,
  });
  expect(unwrapped(out) + err).toContain("the client answered `length 32`");
});

test("a command that does not exist is a usage error with the shell's message", async () => {
  const { cwd, args } = project();
  const { code, err } = await minos([...args, "--client", "no-such-client"], { cwd });
  expect([code, err]).toEqual([254, expect.stringMatching(/exited \(code 127\).*no-such-client: .*not found/s)]);
});

test("a client and its children end after a SIGKILL of Minos, even if they ignore their input", async () => {
  isolateCleaning();
  const { cwd, data, client, args } = project();
  const lingering = `sh -c "sleep 600; :" ${data}`;
  const started = startMinos([...args, "--client", `${lingering} & ${client}; wait`], { cwd });
  await started.errMatches(/all keys of this run/);
  expect(processesWith(data).length).toBeGreaterThan(1);
  started.child.kill("SIGKILL");
  await until("no process of the client is left", () => processesWith(data).length === 0);
});
