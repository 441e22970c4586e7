// Measures what a node finds of its earlier life, and compares that with the table in README.md.
//
// probe.py leaves state behind, and lists after its next start what is still there. The test restarts it by a kill and
// by a power cut on each backend, and under plain `docker kill` and `docker start`, which is the reference for
// containers. The services get NET_ADMIN and a writable /proc/sys, so that the probe can leave every kind of state.
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, onTestFinished, test } from "vitest";
import { completeSystem, nodeName, partOf, type Address } from "../../cluster/index.js";
import { createLocalCluster } from "../../cluster/local/index.js";
import { describeWithPowerCuts } from "../../cluster/local/testing/require-power-cuts.js";
import { BenchCluster, type CreateCluster } from "../../cluster/testing/bench-cluster.js";
import { until } from "../../cluster/testing/until.js";
import { ComposeCluster } from "../../docker/compose/cluster.js";
import { readProject } from "../../docker/compose/file/project.js";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { createDockerCluster } from "../../docker/index.js";
import { describeWithDocker } from "../../docker/testing/require-docker.js";
import { networkImage, python, smallStoreFile, standardLibrary } from "./small-stores.js";

/** What the probe has found of each kind of state: `kept`, `reset` or `not-left`. */
type Findings = Readonly<Record<string, string>>;

const n1 = nodeName("n1");
const port = 7001;
const probeInContainer = [python, "-B", "/app/probe.py", "/data", `:${port}`];

/** Reads one column of the table in README.md. The first cell of a row lists its kinds of state. */
function documented(column: string): Findings {
  const page = readFileSync("test/small-stores/README.md", "utf8");
  const [table = ""] = page.slice(page.indexOf("| state, as the probe names it |")).split("\n\n");
  const [titles = [], , ...rows] = table.split("\n").map((line) => line.split("|").map((cell) => cell.trim()));

  const findings: Record<string, string> = {};
  for (const cells of rows) {
    const cell = cells[titles.indexOf(column)] ?? "";
    for (const [, kind = ""] of (cells[1] ?? "").matchAll(/`(.+?)`/g))
      findings[kind] = cell === "–" ? "not-left" : cell;
  }
  return findings;
}

/** Opens a connection that stays open until the test ends, even if the node closes its side. */
async function dial(address: Address): Promise<Socket> {
  const socket = connect({ ...address, allowHalfOpen: true }).on("error", () => undefined);
  onTestFinished(() => void socket.destroy());
  await once(socket, "connect");
  return socket;
}

async function ask(socket: Socket, request: string): Promise<string> {
  socket.write(`${request}\n`);
  for await (const line of createInterface({ input: socket })) return line.slice("ok ".length);
  throw new Error("the connection has ended");
}

/** Restarts the probe while it has an idle client and one that does not read, and returns what it finds afterwards. */
async function findingsAfter(restart: () => Promise<void> | void, address: () => Address): Promise<Findings> {
  const idle = await dial(address());
  await ask(idle, "ping");
  const flooded = await dial(address());
  flooded.write("get flood\n");
  await once(flooded, "readable");

  await restart();

  const answer = await until("the probe answers", async () => ask(await dial(address()), "get probe"));
  return JSON.parse(answer) as Findings;
}

const system = completeSystem({
  name: "probe",
  version: "1",
  functions: ["get", "put"],
  ports: { client: port, admin: port, peer: 7002 },
  timing: { electionTimeoutMs: 300 },
  launch: ({ listen: { client }, dataDirectory }) => ({
    program: {
      kind: "executable",
      path: python,
      needs: [standardLibrary(), smallStoreFile("probe.py"), smallStoreFile("store.py")],
    },
    args: ["-B", smallStoreFile("probe.py"), dataDirectory, `${client.host}:${client.port}`],
  }),
  async status(admin) {
    const socket = await dial(admin);
    await ask(socket, "ping").finally(() => socket.destroy());
    return { ready: true };
  },
  connect: () => Promise.reject(new Error("the test talks to the probe itself")),
});

/** Boots the probe as the only node of a cluster, and expects the table's two columns for that backend. */
async function expectTable(backend: string, create: CreateCluster): Promise<void> {
  const size = { nodes: 1, replication: 1 };
  const bench = await BenchCluster.create((options) => create({ ...options, prepare: ["power-cut"] }), system, size);
  const { cluster } = bench;
  onTestFinished(async () => {
    await cluster.teardown();
    // A local node leaves its files and its shared memory on this machine.
    const data = join(bench.options.directory, "nodes", n1, "data");
    if (backend === "local") execFileSync(python, ["-B", smallStoreFile("probe.py"), data, "--remove"]);
    await bench.removeDirectory();
  });
  await cluster.boot(AbortSignal.timeout(60_000));

  const restartAfter = (end: () => Promise<unknown>) => async () => {
    await end();
    await bench.untilState(n1, "exited");
    await cluster.processes.start(n1);
  };
  const kill = restartAfter(() => cluster.processes.kill(n1));
  const powerCut = restartAfter(() => partOf(cluster, "power").cut(n1, { hangMs: 0, flush: false }));
  const address = () => cluster.clientAddress(n1);

  expect.soft(await findingsAfter(kill, address), "after a kill").toEqual(documented(`${backend}, kill`));
  expect.soft(await findingsAfter(powerCut, address), "after a power cut").toEqual(documented(`${backend}, power cut`));
}

describeWithPowerCuts("a restart of a local node", () => {
  test("resets what the table says", () => expectTable("local", createLocalCluster));
});

await describeWithDocker("a restart of a container", () => {
  test("under plain Docker resets what the table says", async () => {
    const docker = (...args: readonly string[]): string => execFileSync("docker", args, { encoding: "utf8" }).trim();
    const name = `minos-probe-${randomUUID()}`;
    const rights = ["--cap-add", "NET_ADMIN", "--security-opt", "systempaths=unconfined"];
    const options = [...rights, "--env", "PROBE_CHANGES_NETWORK=1", "--volume", `${smallStoreFile(".")}:/app:ro`];
    const image = await networkImage();
    onTestFinished(() => {
      docker("rm", "--force", name);
      docker("network", "rm", name);
    });
    // Compose, too, gives its services a network of their own. Only there does the kernel track their connections.
    docker("network", "create", name);
    docker("run", "--detach", "--name", name, "--network", name, ...options, image, ...probeInContainer);
    const hostOf = (): string =>
      docker("inspect", "--format", "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}", name);
    const address = () => ({ host: hostOf(), port });
    await until("the probe serves", async () => ask(await dial(address()), "ping"));

    const findings = await findingsAfter(() => {
      docker("kill", name);
      docker("start", name);
    }, address);

    expect(findings).toEqual(documented("`docker kill`"));
  });

  test("on docker resets what the table says", () => expectTable("docker", createDockerCluster));
});

await describeWithCompose("a restart of a service", () => {
  test("resets what the table says", async () => {
    const service = {
      image: await networkImage(),
      command: probeInContainer,
      cap_add: ["NET_ADMIN"],
      security_opt: ["systempaths=unconfined"],
      environment: { PROBE_CHANGES_NETWORK: "1" },
      expose: [port],
      volumes: ["data:/data", `${smallStoreFile(".")}:/app:ro`],
    };

    await expectTable("compose", async (options) => {
      const file = join(options.directory, "compose.json");
      writeFileSync(file, JSON.stringify({ services: { [n1]: service }, volumes: { data: {} } }));
      return new ComposeCluster({ ...options, project: await readProject(file, { allow: ["host-access"] }) });
    });
  });
});
