// `minos init`, `--dry-run` and the errors of a boot, with the real Docker Compose.
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { nodeNames } from "../../cluster/index.js";
import { documentOf, minos, temporaryFolder } from "../../test/testing/minos.js";
import { tinySystem } from "../../test/tiny-system/description.js";
import { describeWithCompose, nodeImage, writeProject } from "./testing/tiny-project.js";

const given = ["--compose", "compose.json", "--client", `node ${resolve("docker/compose/testing/client.mjs")}`];
const script = async (text: string) => ({ image: await nodeImage(), command: ["node", "-e", text], init: true });
const idle = "require('net').createServer((socket) => socket.end()).listen(80)";

await describeWithCompose("the roles of a compose file", () => {
  test("without images, init and a dry run leave a dashboard alone, and a second init changes nothing", async () => {
    const cwd = temporaryFolder();
    const db = { image: "minos.local/absent" };
    const services = { db1: db, db2: db, db3: db, console: { image: "minos.local/viewer", depends_on: ["db1"] } };
    writeFileSync(join(cwd, "compose.yml"), JSON.stringify({ services }));
    const dry = async () =>
      documentOf(await minos(["run", "--compose", "compose.yml", "--dry-run", "--json"], { cwd }));
    const names = ["db1", "db2", "db3"];
    const expected = {
      nodes: names,
      servers: names,
      faults: { partition: null, "power-cut": expect.any(String) as unknown },
    };
    expect(await dry()).toMatchObject(expected);
    expect((await minos(["init"], { cwd })).err).toContain("guessed the roles from the file alone");
    expect(await dry()).toMatchObject(expected);
    const file = join(cwd, "compose.minos.yml");
    expect(readFileSync(file, "utf8")).toContain('- "console" # named like a dashboard');
    writeFileSync(file, "services: { console: { volumes: !reset [] } }");
    expect((await minos(["init"], { cwd })).out).toContain("added    the roles to compose.minos.yml");
    expect(readFileSync(file, "utf8")).toMatch(/volumes: !reset \[\][^]*- "console" # named like a dashboard/);
    const stated = "x-minos: { nodes: [db1] }";
    writeFileSync(file, stated);
    expect((await minos(["init"], { cwd })).code).toBe(0);
    expect([readFileSync(file, "utf8"), existsSync(join(cwd, "results"))]).toEqual([stated, false]);
  });

  test("for a test of effects, init leads the provider of replicas to Minos, in a file that Compose accepts", async () => {
    const cwd = temporaryFolder();
    const environment = ["PAY_URL=https://pay.example.com/v1"];
    const services = { api: { image: "minos.local/absent", environment, deploy: { replicas: 2 } } };
    writeFileSync(join(cwd, "compose.yml"), JSON.stringify({ services }));

    await minos(["init", "--test", "effects"], { cwd });
    const second = await minos(["init"], { cwd });

    expect(readFileSync(join(cwd, "compose.minos.yml"), "utf8")).toContain(
      "services:\n  api:\n    environment:\n      PAY_URL: ${MINOS_SERVICE_URL}/v1\n",
    );
    expect([second.code, second.out], second.err).toEqual([0, expect.not.stringContaining("provider")]);
  });

  test("a boot shows which service ends, and which ones talk, keep data and answer the client", async () => {
    const cwd = temporaryFolder();
    const services = { once: await script("0"), api: { ...(await script(idle)), ports: [{ target: 80 }] } };
    await writeProject(cwd, tinySystem(), nodeNames(2), { services });
    const ended = await minos(["init", ...given], { cwd });
    expect(ended.out, ended.err).toContain("gets requests and faults  n1, n2 (answered the client)");
    const text = readFileSync(join(cwd, "compose.minos.yml"), "utf8");
    expect(text).toMatch(/"n2" # answered the client; listens on .*; talks to n1; has a volume at \/data\n/);
    expect(text).toContain('"once" # ended with code 0');
  });

  test("init fails and writes nothing if Compose refuses the file", async () => {
    const cwd = temporaryFolder();
    writeFileSync(join(cwd, "compose.yml"), "services: { db: { imgae: db } }");

    const { code, err } = await minos(["init", "--test", "effects"], { cwd });

    expect(code, err).toBe(254);
    expect(readdirSync(cwd)).toEqual(["compose.yml"]);
  });

  test("init keeps the log of a service that dies while it is watched", async () => {
    const cwd = temporaryFolder();
    const worker = await script("setTimeout(() => { console.log('no licence'); process.exit(3) }, 6000)");
    writeFileSync(join(cwd, "compose.yml"), JSON.stringify({ services: { api: await script(idle), worker } }));

    const { err } = await minos(["init"], { cwd, environment: { TMPDIR: temporaryFolder() } });

    const [, log = err] = /its log is (\S+\.txt)/.exec(err) ?? [];
    expect(readFileSync(log, "utf8")).toContain("no licence");
  });

  test("a helper that fails during the boot is named with its log, after the roles", async () => {
    const cwd = temporaryFolder();
    const setup = await script("setTimeout(() => { console.log('no licence'); process.exit(3) }, 2000)");
    await writeProject(cwd, tinySystem(), nodeNames(1), {
      services: { setup, n1: await script(idle) },
      "x-minos": { boot_timeout: "45s" },
    });
    const { code, err } = await minos(["run", ...given], { cwd });
    expect(code, err).toBe(2);
    expect(err).toMatch(
      /left alone +setup[^]*setup ended while it booted \(code 3\)\nits log is \S+setup\/log\.txt[^]*no licence/,
    );
  });
});
