// Shows that a partition does not count as tested if the nodes have a way around it that is no TCP connection to a service.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { nodeNames } from "../../cluster/index.js";
import { runnerEvents, type HistoryEvent } from "../../history/index.js";
import { lenientPlan, minos, temporaryFolder } from "../../test/testing/minos.js";
import { tinySystem } from "../../test/tiny-system/description.js";
import type { Service } from "./file/model.js";
import { describeWithCompose, nodeImage, writeProject } from "./testing/tiny-project.js";

const client = resolve("docker/compose/testing/client.mjs");
const nodes = nodeNames(2);

/** Cuts two nodes apart, while each also runs `script` ten times a second. Returns what their detours lead through. */
async function detoursWith(script: string, others: Record<string, Service>, ...args: readonly string[]) {
  const cwd = temporaryFolder();
  const file = await writeProject(cwd, tinySystem(), nodes);
  const plain = (JSON.parse(readFileSync(file, "utf8")) as { services: Record<string, Service> }).services;

  const withScript = ({ command, volumes = [] }: Service = {}): Service => ({
    command: ["sh", "-c", 'node -e "$$0" & exec "$$@"', `setInterval(() => { ${script} }, 100)`, ...(command ?? [])],
    volumes: [...volumes, { type: "volume", source: "shared", target: "/shared" }],
    extra_hosts: ["broker.example:host-gateway"],
  });
  await writeProject(cwd, tinySystem(), nodes, {
    services: { ...others, n1: withScript(plain["n1"]), n2: withScript(plain["n2"]) },
    volumes: { "n1-data": {}, "n2-data": {}, shared: {} },
    "x-minos": { nodes, serve: nodes, election_timeout: "200ms", recovery_bound: "60s" },
  });

  const faults = [
    {
      kind: "partition",
      shape: "custom",
      mode: "drop",
      links: ["n1>n2", "n2>n1"],
      at_ms: 0,
      for_ms: 3_000,
      paced: true,
    },
  ];
  const options = "run --compose compose.json --concurrency 1n --keys 1 --rate 20 --time-limit 6s".split(" ");
  const { out, err } = await minos([...options, `--client=node ${client}`, ...lenientPlan({ faults }), ...args], {
    cwd,
  });

  const history = readFileSync(join(/run \S+ in (\S+)/.exec(err)?.[1] ?? "", "history.jsonl"), "utf8");
  expect(history, out + err).toContain('"confirmed-on"');
  const events = history
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line) as HistoryEvent);
  return new Set(runnerEvents(events, "detour").flatMap(({ detail }) => detail.through));
}

await describeWithCompose("a way around a partition", () => {
  test("datagrams through a relay are a detour, and a shared volume that nobody changes is none", async () => {
    const forward = `for (const node of ["n1", "n2"]) socket.send(text, 9001, node)`;
    const program = `const socket = dgram.createSocket("udp4", (text) => { ${forward} }).on("error", () => {}); socket.bind(9000)`;
    const relay = { image: await nodeImage(), command: ["node", "-e", program], init: true };
    const send = `(globalThis.socket ??= dgram.createSocket("udp4")).send("x".repeat(500), 9000, "relay", () => {})`;

    expect(await detoursWith(send, { relay })).toEqual(new Set(["relay"]));
  });

  test("a shared volume that changes is a detour, and so is an allowed host that both nodes call", async () => {
    const broker = createServer((socket) => socket.on("error", () => undefined).end());
    await once(broker.listen(0, "0.0.0.0"), "listening");
    onTestFinished(() => void broker.close());
    const { port } = broker.address() as AddressInfo;
    const script = `fs.writeFileSync("/shared/note", ""); net.connect(${port}, "broker.example").on("error", () => {}).end()`;

    const detours = await detoursWith(script, {}, `--allow=host:broker.example:${port}`);

    expect(detours).toEqual(new Set(["broker.example", "the volume at /shared"]));
  });
});
