// Held threads, late messages and failed reads in the services of a compose file. As in many images, each server of etcd
// starts as root and then becomes another user.
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { nodeContext, nodeName } from "../../cluster/index.js";
import type { HistoryEvent } from "../../history/index.js";
import { systemNamed } from "../../plan/index.js";
import { entry as etcd } from "../../system/etcd/index.js";
import { describeInstalled } from "../../system/testing/installed.js";
import { lenientPlan, minos, temporaryFolder } from "../../test/testing/minos.js";
import { connectEngine, imageLabelsOf, Images, newIdentity, readEngine } from "../index.js";
import { escapeDollars, type Service } from "./file/model.js";
import { describeWithCompose, nodeImage } from "./testing/tiny-project.js";

const nodes = ["n1", "n2", "n3"];
const mounted = (source: string, target: string) => ({ type: "bind", source, target, read_only: true });
const paced = (fault: object) => ({ at_ms: 0, for_ms: 1_500, paced: true, glitch: true, ...fault });

async function run(serviceOf: (node: string) => Service, system: readonly string[], faults: readonly object[]) {
  const cwd = temporaryFolder();
  const services = Object.fromEntries(nodes.map((node) => [node, serviceOf(node)]));
  writeFileSync(join(cwd, "compose.json"), JSON.stringify({ services, "x-minos": { nodes, serve: nodes } }));

  const plan = lenientPlan({ faults, checker: { time_ms: 10_000 } });
  const load = ["--rate", "60", "--time-limit", "5s"];
  const { code, out, err } = await minos(["run", "--compose", "compose.json", ...system, ...load, ...plan], { cwd });

  const read = (path: string): string => readFileSync(join(cwd, "results/latest", path), "utf8");
  const evidenceOf = (kind: string) =>
    read("history.jsonl")
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as HistoryEvent)
      .flatMap((event) => (event.type === "fault" && event.kind === kind ? [event.evidence] : []));
  return { code, said: `${out}${err}`.replaceAll(/\s+/g, " "), read, evidenceOf };
}

async function runEtcd(faults: readonly object[], changes: Readonly<Record<string, Service>> = {}) {
  const docker = connectEngine();
  const labels = imageLabelsOf(newIdentity("tests"));
  const images = new Images(docker, await readEngine(docker), labels, null, new AbortController().signal);
  const image = await images.withOnly("peers", ["sh", "chown", "grep", "setpriv"]);

  const system = await systemNamed("etcd");
  const addresses = {
    listen: (_: string, port: number) => ({ host: "0.0.0.0", port }),
    dial: (_: string, host: string, port: number) => ({ host, port }),
  };
  const script = `echo "process $$"; grep CapBnd /proc/self/status; chown 999 /data
    exec setpriv --reuid 999 --regid 999 --clear-groups /etcd "$@"`;

  function serviceOf(node: string): Service {
    const settings = { nodes: nodes.map(nodeName), dataDirectory: "/data", replication: 3, clusterId: "peers" };
    const { program, args } = system.launch(nodeContext(system, addresses, { ...settings, node: nodeName(node) }));
    const installed = program.kind === "image" ? program.otherwise : program;
    if (installed?.kind !== "executable") throw new Error("etcd is not installed as a program");

    const volumes = [mounted(installed.path, "/etcd"), { type: "volume", target: "/data" }];
    return { image, entrypoint: ["sh", "-c", escapeDollars(script), "sh"], command: args, volumes, ...changes[node] };
  }
  return run(serviceOf, ["--system", "etcd"], faults);
}

/** test/late-messages/server.mjs explains the planted bug. */
async function runGateways(ignores: "older" | "last") {
  const image = await nodeImage();
  const folder = resolve("test/late-messages");
  function serviceOf(node: string): Service {
    const keeper = node === "n1" ? null : { host: "n1", port: 7002 };
    const listen = [7001, 7002, 7003].map((port) => ({ port }));
    const command = ["node", "/app/server.mjs", JSON.stringify({ ignores, keeper, listen, logFile: "/log" })];
    return { image, command, volumes: [mounted(folder, "/app")] };
  }

  const late = paced({ kind: "late-messages", links: ["n2>n1", "n3>n1"], collect_ms: 300 });
  return run(serviceOf, ["--system", join(folder, "system.mjs")], [late, late, late]);
}

await describeWithCompose("late messages between services", () => {
  test("a node that trusts an old connection adds twice", async () => {
    const { code, said } = await runGateways("last");

    expect(code, said).toBe(1);
    expect(said).toMatch(/\([1-9]\d* bytes arrived late/);
  });

  test("a node that ignores all old numbers is valid, and late messages count as tested", async () => {
    const { code, said, read } = await runGateways("older");

    expect(code, said).toBe(0);
    expect(read("verdict.json")).toContain("(late-messages) took effect on n1");
  });
});

await describeWithCompose("peers", () =>
  describeInstalled(etcd, "etcd", () => {
    test("threads are held after a change of the user, no node keeps SYS_PTRACE, and one that minds is left alone", async () => {
      const hold = paced({ kind: "hold-threads", target: { by: "all" }, hold_ms: 15, seed: 1, for_ms: 3_000 });
      const stop = paced({ kind: "terminate", target: { by: "name", nodes: ["n1"] } });

      const { code, said, read, evidenceOf } = await runEtcd([stop, hold], { n3: { cap_drop: ["SYS_PTRACE"] } });

      expect(code, said).toBe(0);
      const rightsOf = (node: string) => /CapBnd.*/.exec(read(`nodes/${node}/log.txt`))?.[0] ?? node;
      for (const node of ["n1", "n2"]) {
        expect(evidenceOf("hold-threads").flatMap((seen) => seen.nodes?.[node]?.holds ?? [])).not.toEqual([]);
        expect(rightsOf(node)).toBe(rightsOf("n3"));
      }
      expect(read("nodes/n3/log.txt")).toContain("process 1\n");
      expect(read("verdict.json")).toContain("because n3 lists SYS_PTRACE in its cap_drop");
    });

    test("a leader's messages are held through a cut, and etcd stays valid", async () => {
      const links = ["role-1-of-0>role-2-of-0", "role-2-of-0>role-1-of-0"];
      const steps = [
        { kind: "late-messages", links, collect_ms: 100, for_ms: 3_000 },
        { kind: "partition", shape: "custom", mode: "reset", links, start_ms: 800, for_ms: 500 },
      ];

      const { code, said, evidenceOf } = await runEtcd([{ family: "late", sequences: [{ exact: true, steps }] }]);

      expect(code, said).toBe(0);
      const seen = evidenceOf("late-messages").flatMap((evidence) => Object.values(evidence.links ?? {}));
      expect(seen.filter(({ late_bytes: bytes = 0 }) => bytes > 0)).not.toEqual([]);
    });

    test("a read, an open and a listing fail during a start, and etcd stays valid", async () => {
      const calls = ["read", "open", "list"];
      const error = { kind: "crash-point", how: "EIO", starting: true, target: { by: "name", nodes: ["n1"] } };

      const { code, said, evidenceOf } = await runEtcd(calls.map((call) => paced({ ...error, point: `${call} *` })));

      expect(code, said).toBe(0);
      for (const call of calls) expect(JSON.stringify(evidenceOf("crash-point"))).toContain(`"${call} etcd`);
    });
  }),
);
