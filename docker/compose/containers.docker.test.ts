// One real run of a file with a build, steps of `pre_start`, and a mounted folder that holds a socket of the user's.
import { once } from "node:events";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { nodeNames } from "../../cluster/index.js";
import { isNightly } from "../../test/testing/cases.js";
import { lenientPlan, runDirectoryOf, startMinos, temporaryFolder } from "../../test/testing/minos.js";
import { tinySystem } from "../../test/tiny-system/description.js";
import { leftoversOf } from "../testing/leftovers.js";
import { describeWithCompose, nodeImage, writeProject } from "./testing/tiny-project.js";

const nodes = nodeNames(2);
const client = `node ${resolve("docker/compose/testing/client.mjs")}`;
const script = (text: string) => ["node", "-e", `const fs = require("fs"); ${text}`];

/** Runs the project in a folder, and checks that nothing of the run is left. */
async function runIn(cwd: string, options: string, wrapper: readonly string[] = []) {
  const load = `run --compose compose.json --concurrency 1n --keys 1 --rate 40 --operation-timeout 5s ${options}`;
  const started = startMinos([...load.split(" "), "--client", client, ...lenientPlan({})], { cwd, wrapper });
  const [, runId = ""] = await started.errMatches(/run (\S+) in /);
  const directory = resolve(cwd, await runDirectoryOf(started));

  const { code, out, err } = await started.ended;
  expect(await leftoversOf(runId)).toEqual([]);
  return { code, text: out + err, read: (path: string) => readFileSync(join(directory, path), "utf8") };
}

await describeWithCompose("the containers of a compose file", () => {
  test("a step runs once, and reaches neither the user's folder, nor a socket, nor the results", async () => {
    const cwd = temporaryFolder();
    for (const name of ["mine", "sockets/deep"]) mkdirSync(join(cwd, name), { recursive: true });
    writeFileSync(join(cwd, "Dockerfile"), `FROM ${await nodeImage()}\nCOPY . /project\n`);
    let calls = 0;
    const server = createServer((socket) => {
      calls += 1;
      socket.destroy();
    }).listen(join(cwd, "sockets/deep/db.sock"));
    onTestFinished(() => void server.close());
    await once(server, "listening");

    // A second run of the step would fail to make the folder.
    const step = `fs.mkdirSync("/seed/once"); console.log("built from", ...fs.readdirSync("/project"));
      require("net").connect("/sockets/deep/db.sock").on("error", (error) => console.log(error.code))`;
    const web = {
      build: { context: "." },
      scale: 2,
      command: script(`fs.statSync("/seed/once"); setInterval(() => {}, 1e6)`),
      volumes: [
        { type: "bind", source: "./mine", target: "/seed" },
        { type: "bind", source: "./sockets", target: "/sockets", read_only: true },
      ],
      pre_start: [{ command: script(step) }],
    };
    const roles = { nodes: [...nodes, "web"], serve: nodes };
    await writeProject(cwd, tinySystem(), nodes, { services: { web }, "x-minos": roles });

    const { code, text, read } = await runIn(cwd, "--nemesis none --time-limit 1s");

    expect(code, text).toBe(0);
    const log = read("services/web-pre_start-0/log.txt");
    expect(log).toContain("built from Dockerfile compose.json mine sockets\n");
    expect(log).toContain("ECONNREFUSED");
    expect(calls).toBe(0);
    expect(readdirSync(join(cwd, "mine"))).toEqual([]);
    expect(existsSync(join(cwd, ".dockerignore"))).toBe(false);
  });

  if (!isNightly) return;

  test("a step that fails is named with its output, and leaves nothing", async () => {
    const cwd = temporaryFolder();
    const services = { n1: { pre_start: [{ command: script(`console.log("no schema"); process.exit(3)`) }] } };
    await writeProject(cwd, tinySystem(), nodes, { services });

    const { code, text } = await runIn(cwd, "--nemesis none --time-limit 1s");

    expect(code).not.toBe(0);
    expect(text).toContain("n1-pre_start-0 ended while it booted (code 3)");
    expect(text).toContain("no schema");
  });

  test("connections to port 80 are broken without the right to listen there", async () => {
    const cwd = temporaryFolder();
    const system = tinySystem();
    await writeProject(cwd, { ...system, ports: { ...system.ports, client: 80 } }, nodes);
    const withoutRight = process.getuid?.() === 0 ? ["setpriv", "--bounding-set", "-net_bind_service"] : [];

    const { code, text, read } = await runIn(cwd, "--nemesis connections --seed 1 --time-limit 12s", withoutRight);

    expect(code, text).toBe(0);
    expect(read("faults.jsonl")).toContain('"confirmed-on"');
  });
});
