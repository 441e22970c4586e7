// The pods of a run reach nothing outside their namespace without a consent. The two servers that they try to reach keep
// their own records, so the test does not rest on what Minos reports.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { lenientPlan } from "../../../test/testing/minos.js";
import { gateName } from "../agent/program/protocol.js";
import { Command, createObjects, only, patiently, webOptions } from "../testing/command.js";
import { outsideServer } from "../testing/configuration.js";
import { controllerOf, objectOf, podWith, webAsDeployment, webAsStatefulSet, webWithOperator } from "../testing/web.js";
import { agentImage, describeWithKubernetes } from "../testing/with-kubernetes.js";

const { port } = outsideServer;
const neighbours = `neighbours-${process.pid}`;
const neighbour = `queue.${neighbours}.svc.cluster.local`;
/** The test cluster routes only IPv4, but each pod also has IPv6 on the link to its machine. */
const onLink = "fe80::1%eth0";

const serverProgram = `
  net.createServer((socket) => {
    let sent = "";
    socket.on("data", (data) => (sent += data)).on("error", () => {}).on("close", () => console.log("tcp", sent.trim()));
  }).listen(${port});
  dgram.createSocket("udp4", (data) => console.log("udp", String(data).trim())).bind(${port});`;

const callerProgram = readFileSync(join(import.meta.dirname, "../testing/scripts/caller.mjs"), "utf8");

/** Only the pod decodes the names of the hosts, so that no reading of the manifests can stop the calls. */
function caller(name: string, afterwards = "true") {
  const hosts = [neighbour, outsideServer.name, onLink].join(" ");
  const line = `node /caller/caller.mjs ${name} ${port} $(echo ${btoa(hosts)} | base64 -d); ${afterwards}`;
  return {
    name,
    image: agentImage,
    command: ["sh", "-c", line],
    volumeMounts: [{ name: "caller", mountPath: "/caller" }],
  };
}

const callerVolume = { name: "caller", configMap: { name: "caller" } };
const callerFiles = objectOf("v1", "ConfigMap", "caller", { data: { "caller.mjs": callerProgram } });
/** The server outside has no name in the reverse DNS, so Minos knows its name only from a setting such as this. */
const setting = objectOf("v1", "ConfigMap", "setting", { data: { DB_HOST: outsideServer.name } });

const barePod = objectOf("v1", "Pod", "bare", {
  spec: podWith(caller("pod", "sleep 1000d"), { volumes: [callerVolume] }),
});

/** The operator makes the pod web-0, and makes it again after the fault. So its init container calls twice. */
const system = [
  callerFiles,
  barePod,
  objectOf("batch/v1", "Job", "migration", {
    spec: { template: { spec: podWith(caller("job"), { restartPolicy: "Never", volumes: [callerVolume] }) } },
  }),
  ...webWithOperator(`firewall-${process.pid}.minos.test`, {
    initContainers: [caller("init")],
    volumes: [callerVolume],
  }),
];
const settings = { nodes: ["web"], serve: ["web-0"], operator: "manager", pods: { web: { names: ["web-0"] } } };
const allCalls = ["tcp", "udp"].flatMap((protocol) =>
  ["init", "init", "job", "pod"].map((name) => `${protocol} ${name}`),
);

describeWithKubernetes("the firewalls of pods", (kubernetes) => {
  beforeAll(async () => {
    const ports = ["TCP", "UDP"].map((protocol) => ({ name: protocol.toLowerCase(), protocol, port }));
    const server = { command: ["node", "-e", serverProgram] };
    await createObjects(kubernetes(), neighbours, [
      objectOf("v1", "Namespace", neighbours),
      objectOf("v1", "Service", "queue", { spec: { selector: { app: "queue" }, ports } }),
      controllerOf("Deployment", "queue", podWith(server)),
    ]);
    await kubernetes().kubectl("rollout", "status", "--namespace", neighbours, "deployment/queue");
  });
  afterAll(() => kubernetes().kubectl("delete", "namespace", neighbours));

  /** Returns a function that lists what each server has seen from now on. */
  async function watchServers() {
    const linesOf = (text: string) => text.split("\n").filter((line) => line !== "");
    const read = async () => ({
      neighbour: linesOf(await kubernetes().kubectl("logs", "--namespace", neighbours, "deployment/queue")),
      outside: linesOf(readFileSync(join(kubernetes().folder, "outside-calls"), "utf8")),
    });
    const before = await read();

    return async () => {
      const now = await read();
      const since = (server: keyof typeof now) => now[server].slice(before[server].length).toSorted();
      return { neighbour: since("neighbour"), outside: since("outside") };
    };
  }

  function run(objects: readonly object[], fields: object, fault: object, ...allowed: readonly string[]): Command {
    const faults = [{ paced: true, glitch: true, at_ms: 0, for_ms: 500, ...fault }];
    // A fault with its own length lasts until the test ends the run.
    const timeLimit = "for_ms" in fault ? "10m" : "10s";
    const plan = [...lenientPlan({ faults }), "--time-limit", timeLimit, "--keys", "1", "--operation-timeout", "5s"];
    const consents = ["cluster-objects", ...allowed].join(",");
    return new Command(kubernetes(), ["run", ...webOptions(objects, fields), ...plan, "--allow", consents]);
  }
  const deletion = { kind: "delete-pod", how: "delete", target: only("web-0") };

  test("neither server sees a pod, a job or an init container, and the run lists what they have tried", async () => {
    const seen = await watchServers();
    const command = run(system, settings, deletion);

    const { code, out } = await command.started.ended;

    expect(code, out).toBe(0);
    expect(await seen()).toEqual({ neighbour: [], outside: [] });
    expect(command.read(".init/log.txt").match(/init to queue\S+ TCP connect ECONNREFUSED \S+ UDP sent/g)).toHaveLength(
      2,
    );

    const refusals = command.read("refused-connections/log.txt");
    for (const from of ["bare", "migration-\\w+", "web-0"])
      for (const host of [neighbour, outsideServer.address, "\\[fe80::1\\]"])
        for (const protocol of ["TCP", "UDP"])
          expect(refusals).toMatch(new RegExp(`from ${from} to ${host}:${port} \\(${protocol}`));
    expect(refusals.trim().split("\n")).toHaveLength(18);
    expect(command.read("history.jsonl").match(/"what":"refused-connection"/g)).toHaveLength(18);
    expect(out.replaceAll(/\s+/g, "")).toContain(`host:${neighbour}:${port}`);
    await command.expectNothingLeft();
  });

  test("with a consent for each host, both servers see all of them", async () => {
    const seen = await watchServers();
    const command = run(system, settings, deletion, `host:${neighbour}:${port}`, `host:${outsideServer.name}`);

    const { code, out } = await command.started.ended;

    expect(code, out).toBe(0);
    expect(await seen()).toEqual({ neighbour: allCalls, outside: allCalls });
    // The third host has no consent.
    expect(new Set(command.read("refused-connections/log.txt").match(/(?<= to )\S+/g))).toEqual(
      new Set([`[fe80::1]:${port}`]),
    );
    await command.expectNothingLeft();
  });

  const behindService = { nodes: ["web"], serve: ["service/front"] };
  const pause = { kind: "pause", target: only("web-1") };

  test("a pod reaches the operator that x-minos names in another namespace, and nothing else", async () => {
    const seen = await watchServers();
    const command = run(
      [...webAsDeployment(), callerFiles, barePod],
      { ...behindService, operator: `${neighbours}/queue` },
      pause,
    );

    const { code, out } = await command.started.ended;

    expect(code, out).toBe(0);
    expect(await seen()).toEqual({ neighbour: ["tcp pod", "udp pod"], outside: [] });
  });

  test("the cut of a machine does not hold up new pods, although its agent has served the webhook", async () => {
    const cut = {
      kind: "isolate-machine",
      target: only("web-1"),
      paced: undefined,
      glitch: undefined,
      at_ms: 1_000,
      for_ms: 400_000,
    };
    const command = run(webAsStatefulSet(), { nodes: ["web"], serve: ["web-0"] }, cut, "machines");
    await command.waitForFaults(1);
    const kubectl = (...args: readonly string[]) => kubernetes().kubectl("--namespace", command.namespace, ...args);
    const servers = () => kubectl("get", "endpoints", "admission-by-minos", "--output", "jsonpath={..addresses[*].ip}");

    await expect.poll(async () => (await servers()).split(" ").length, patiently).toBe(2);

    expect(await kubectl("run", "new", "--image", agentImage, "--dry-run=server", "--output", "yaml")).toContain(
      gateName,
    );
    command.started.child.kill("SIGINT");
    await command.started.ended;
  });

  test("a boot that fails over a refused connection names the consent", async () => {
    // Without a probe, the pod would be ready while it makes its calls, and the boot could end before the pod does.
    const container = { ...caller("needy", "exit 1"), readinessProbe: { exec: { command: ["false"] } } };
    const needy = controllerOf("Deployment", "needy", podWith(container, { volumes: [callerVolume] }));
    const command = run([...webAsDeployment(), callerFiles, setting, needy], behindService, pause);

    const { code, out, err } = await command.started.ended;

    const text = `${out} ${err}`.replaceAll(/\s+/g, " ");
    expect(text).toMatch(/ended while it booted.*Minos refused connections to/);
    expect(text).toContain(`host:${outsideServer.name}:${port}`);
    expect(code, out).toBe(2);
    await command.expectNothingLeft();
  });

  test("after the death of Minos, the firewalls stay and no new pod is made", async () => {
    const seen = await watchServers();
    const command = run(webAsDeployment(), behindService, pause);
    await command.waitForFaults(1);
    const kubectl = (...args: readonly string[]) => kubernetes().kubectl("--namespace", command.namespace, ...args);

    command.started.child.kill("SIGKILL");

    await expect.poll(() => kubectl("get", "pods", "--selector", "minos/agent"), patiently).not.toContain("Running");
    const call = `net.connect(${port}, "${outsideServer.address}").on("error", ({ code }) => console.log(code)).end()`;
    expect(await kubectl("exec", "deployment/web", "--", "node", "-e", call)).toContain("ECONNREFUSED");
    await expect(kubectl("run", "late", "--image", agentImage)).rejects.toThrow("firewall.minos.local");
    expect(await seen()).toEqual({ neighbour: [], outside: [] });

    expect(await command.clean()).toMatchObject({ code: 0 });
    await command.expectNothingLeft();
  });
});
