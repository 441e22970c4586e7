// Shows that Docker is all that a compose test needs. An ordinary user without Python, Perl and iptables has the packed
// Minos, and an engine with its own network and mounts that shares only the project's folder and its socket.
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { beforeAll, describe, expect, test, vi } from "vitest";
import { systemFolders } from "../cluster/index.js";
import { imageNameOf } from "../docker/compose/beside/image.js";
import {
  asOrdinaryUser,
  dockerGroup,
  ordinaryUser,
  startDistantEngine,
  type DistantEngine,
} from "../docker/compose/beside/testing/distant-engine.js";
import { outputOf, whatSwarmLacks } from "../docker/testing/swarm.js";
import type { HistoryEvent } from "../history/index.js";
import { buildMinosImage } from "../tools/minos-image.js";
import { documentOf, lenientRequirements, startMinos, type Started } from "./testing/minos.js";
import { usePackedProject } from "./testing/packed-project.js";

const prefix = "minos.local/stand-in/";
const payments = ["--compose", "compose.yaml", "--client", "python3 client.py"];
const inProject = usePackedProject();
const folder = (...path: readonly string[]): string => inProject("examples/compose/payments", ...path);
let engine: DistantEngine;

const environment = () => ({
  PATH: [dirname(process.execPath), ...systemFolders].join(":"),
  HOME: inProject("home"),
  XDG_CACHE_HOME: inProject("home/.cache"),
  TMPDIR: inProject("home/tmp"),
  DOCKER_HOST: engine.host,
  IMAGE_PREFIX: prefix,
});

/** Runs a line of a page in the user's shell. */
function type(line: string, cwd = folder()) {
  const [program, ...args] = [...asOrdinaryUser(), "sh", "-c", line];
  const { status, stdout, stderr } = spawnSync(program, args, {
    cwd,
    env: environment(),
    encoding: "utf8",
    timeout: 900_000,
  });
  return { code: status, out: stdout, err: stderr };
}

function expectExit(line: string | undefined, code: number, cwd = folder()) {
  const ended = type(line ?? "exit 99", cwd);
  expect(ended.code, `${line}\n${ended.err}${ended.out}`).toBe(code);
  return ended;
}

const start = (...args: readonly string[]): Started =>
  startMinos(args, {
    cwd: folder(),
    environment: environment(),
    program: inProject("node_modules/.bin/minos"),
    wrapper: asOrdinaryUser(),
  });

const containers = (...filter: readonly string[]) => engine.docker("ps", "--all", "--quiet", ...filter);
const nodes = () => containers("--filter=name=service-");
const containerOfMinos = () => containers("--filter=label=minos.launched-by");
const filesOfOthers = () => outputOf("find", folder(), "!", "-uid", String(ordinaryUser));

function confirmedKindsOfLatestRun(): readonly string[] {
  const lines = readFileSync(folder("results/latest/history.jsonl"), "utf8").trim().split("\n");
  const events = lines.map((line) => JSON.parse(line) as HistoryEvent);
  return events.flatMap((event) => (event.type === "fault" && event.stage === "confirmed-on" ? [event.kind] : []));
}

/** Starts a run that would take ten minutes, and waits for its nodes. */
async function startLongRun(): Promise<Started> {
  const run = start("run", ...payments, "--nemesis", "none", "--time-limit", "10m", "--rate", "5", "--json");
  await expect
    .poll(() => containers("--filter=name=service-relay-2", "--filter=status=running"), {
      interval: 500,
      timeout: 200_000,
    })
    .not.toBe("");
  return run;
}

// Only root can become another user.
const canRun = process.getuid?.() === 0 && whatSwarmLacks() === null;

describe.runIf(canRun)("with only Docker (needs root and dockerd)", () => {
  beforeAll(async () => {
    mkdirSync(inProject("home"));
    writeFileSync(folder("lenient.json"), JSON.stringify({ requirements: lenientRequirements, rate_per_s: 20 }));
    await outputOf("chown", "-R", `${ordinaryUser}:${ordinaryUser}`, inProject());
    await outputOf("bash", inProject("examples/compose/build-images.sh"));

    engine = await startDistantEngine(folder());
    await outputOf(
      "sh",
      "-c",
      `docker save ${prefix}postgres:15 ${prefix}python:3.15-slim | docker --host ${engine.host} load`,
    );

    // The launcher would build this image itself, if there were a registry.
    vi.stubEnv("DOCKER_HOST", engine.host);
    await buildMinosImage(process.cwd(), imageNameOf(process.cwd())).finally(() => vi.unstubAllEnvs());
    return () => engine.stop();
  }, 900_000);

  test("the user can start neither Python, Perl nor iptables", () => {
    const working = ["node", "python3", "perl", "iptables", "iptables-nft"].filter(
      (name) => type(`${name} --version`).code === 0,
    );

    expect(working).toEqual(["node"]);
  });

  test("the first tutorial works from its first line to its last", { timeout: 1_500_000 }, async () => {
    const tutorial = readFileSync("docs/start.md", "utf8");
    const steps = tutorial.slice(0, tutorial.indexOf("## Next steps")).match(/(?<=^|`)minos [^`\n]*/gm) ?? [];
    const [doctor, hunt, add, red, green, ...further] = steps.map((step) => `npx --no-install ${step}`);
    const [, wrongLine = "", rightLine = ""] = /^```diff\n-(.*)\n\+(.*)$/m.exec(tutorial) ?? [];
    expect(further).toEqual([]);
    expect(type(`${/^cd .*/m.exec(tutorial)?.[0]} && pwd`, inProject()).out.trim()).toBe(folder());

    expect(expectExit(doctor, 0).err).toContain("Minos runs in its image");
    const { out } = expectExit(hunt, 1);
    expect(out).toContain("duplicate effect");
    expectExit(`test -r ${/[^\s:]+\.html/.exec(out)?.[0]}`, 0);
    expectExit(add, 0);
    expectExit(red, 1);

    const relay = folder("app/relay.py");
    writeFileSync(relay, readFileSync(relay, "utf8").replace(wrongLine, rightLine));

    expectExit(green, 0);
    expect(await filesOfOthers()).toBe("");
    expect(await containers()).toBe("");
  });

  test("a partition and a power cut of the database take effect, and the correct service is valid", async () => {
    const faults = [
      { kind: "partition", shape: "custom", mode: "drop", links: ["relay-1>db"], at_ms: 1_000, for_ms: 2_000 },
      { kind: "power-cut", target: { by: "name", nodes: ["db"] }, at_ms: 11_000, for_ms: 500 },
    ].map((fault) => ({ ...fault, glitch: true }));
    const requirements = { ...lenientRequirements, confirmed_faults: faults.length };
    const plan = { faults, requirements, time_limit_ms: 15_000, rate_per_s: 20, seed: 1 };
    expectExit(`echo '${JSON.stringify(plan)}' >faults.json`, 0);

    const { code, out, err } = await start("run", ...payments, "--plan", "faults.json").ended;

    expect(code, err + out).toBe(0);
    expect(confirmedKindsOfLatestRun()).toEqual(["partition", "power-cut"]);
  });

  test("Ctrl-C ends a run with its document, and leaves no container", async () => {
    const run = await startLongRun();

    run.child.kill("SIGINT");
    const ended = await run.ended;

    expect(ended.code, ended.err).toBe(2);
    expect(documentOf(ended)).not.toEqual({});
    expect(await containers()).toBe("");
  });

  test("a run ends and removes its containers when its launcher is killed", async () => {
    const run = await startLongRun();

    run.child.kill("SIGKILL");

    await expect.poll(() => containers(), { interval: 500 }).toBe("");
  });

  test("minos clean spares a living run, and removes it after its container was killed", async () => {
    const run = await startLongRun();
    const before = await nodes();
    expectExit("npx --no-install minos clean --keep-images", 0);
    expect(await nodes()).toBe(before);

    await engine.docker("kill", await containerOfMinos());
    expect(documentOf(await run.ended)).toMatchObject({ valid: "unknown", error: { code: "machine" } });
    expect(await containers()).not.toBe("");

    expectExit("npx --no-install minos clean --keep-images", 0);
    expect(await containers()).toBe("");
  });

  test("a client runs in a service of its own, with a library that the image of Minos lacks", () => {
    const service = {
      image: `${prefix}python:3.15-slim`,
      working_dir: "/client",
      volumes: ["./client.py:/client/client.py:ro"],
    };
    const override = JSON.stringify({ services: { tests: service }, "x-minos": { client: "tests" } });
    expectExit(`echo '${override}' >client.json`, 0);
    const run = `npx --no-install minos run --client "python3 -c 'import gunicorn, client'" --plan lenient.json --nemesis none --time-limit 3s`;

    expect(expectExit(`${run} --compose compose.yaml`, 254).err).toContain("docs/compose.md#your-client");
    expectExit(`${run} --compose compose.yaml,client.json`, 0);
  });

  test("minos init finds the roles in the image, and prints the user's paths", async () => {
    expectExit("mkdir new && cp -r app schema.sql new && sed '/^x-minos/,$d' compose.yaml >new/compose.yaml", 0);

    const { out } = expectExit("npx --no-install minos init", 0, folder("new"));

    expect(existsSync(folder("new/compose.minos.yml")), out).toBe(true);
    expect(out).toContain(inProject("node_modules/minos-suite/docs"));
    expect(await filesOfOthers()).toBe("");
  });

  test("the line for a team without Node.js runs a test, whose files are the user's", async () => {
    await engine.docker("tag", imageNameOf(process.cwd()), "minos");
    const line = /^docker run [^]*? minos /m.exec(readFileSync("docs/compose.md", "utf8"))?.[0] ?? "";
    // On this machine, /var/run/docker.sock belongs to another engine.
    const command = line.replace(/\$\(stat.*?\)/, String(dockerGroup)).replace("--rm", "--rm -e IMAGE_PREFIX");

    expectExit(
      `${command} run --compose compose.yaml --client "python3 client.py" --plan lenient.json --nemesis none --time-limit 3s`,
      0,
    );

    expect(await filesOfOthers()).toBe("");
  });
});
