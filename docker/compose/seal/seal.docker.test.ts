// Shows with the built command that a mock outside a project hears nothing of it, unless the user consents. By day there
// is one run. The night adds the other commands, a killed Minos, and a failed download.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { useOwnRegistry } from "../../../cluster/local/testing/own-registry.js";
import { until } from "../../../cluster/testing/until.js";
import { isNightly } from "../../../test/testing/cases.js";
import { documentOf, lenientPlan, minos, startMinos, type Ended } from "../../../test/testing/minos.js";
import { unwrapped } from "../../../test/testing/unwrapped.js";
import { connectEngine, label, removeCluster } from "../../index.js";
import { leftoversOf } from "../../testing/leftovers.js";
import { describeWithCompose } from "../testing/tiny-project.js";
import { shopProject, tryingOnce } from "./testing/shop-project.js";

const named = /run (\S+) in (\S+)/;
const roles = { serve: ["shop"], nodes: ["shop"], recovery_bound: "20s" };
const afterJob = { depends_on: { job: { condition: "service_completed_successfully" } } };

const runArgs = (client: string, timeLimit = "3s"): string[] => [
  ...`run --compose compose.yaml --concurrency 1 --keys 1 --rate 10 --time-limit ${timeLimit}`.split(" "),
  `--client=${client}`,
  ...lenientPlan({ nemesis: "none" }),
];
const outputOf = ({ out, err }: Ended): string => unwrapped(out + err);

await describeWithCompose("the seal of a compose project", () => {
  test("a consent opens one port of one host, and the verdict names each host that was refused", async () => {
    const { cwd, seen, port, bridge, write, client } = await shopProject();
    write({ job: { command: tryingOnce("job") }, shop: afterJob }, { ...roles, exclude: ["job"] });

    const ended = await minos([...runArgs(client), "--json", "--allow", `host:api.mail.example:${port}`], { cwd });

    expect(ended.code, outputOf(ended)).toBe(0);
    // The allowed name stands for the address of the default bridge, so that address is open at the same port.
    const allowed = ["tcp shop receipt", "tcp job bridge", "udp job bridge", "tcp shop bridge", "udp shop bridge"];
    expect(seen).toEqual(new Set(["connection", ...allowed]));
    const verdict = JSON.stringify(documentOf(ended));
    for (const host of ["api.pay.example", "api.sms.example", "host-gateway", "broadcast"])
      expect(verdict).toContain(`host:${host}:${port}`);
    for (const host of ["api.mail.example", bridge]) expect(verdict).not.toContain(`host:${host}:${port}`);
    expect(await leftoversOf(named.exec(ended.err)?.[1] ?? "")).toEqual([]);
  });

  if (!isNightly) return;

  test("no kind of container reaches the mock, and the history names each that has tried", async () => {
    const { cwd, seen, write, client } = await shopProject();
    const services = {
      job: { command: tryingOnce("job") },
      sidecar: { command: tryingOnce("sidecar"), network_mode: "service:job" },
      tests: { profiles: ["tests"] },
      shop: { ...afterJob, pre_start: [{ command: tryingOnce("step") }] },
    };
    write(services, { ...roles, client: "tests", exclude: ["job", "sidecar"] });

    const ended = await minos(runArgs(client), { cwd });

    expect(ended.code, outputOf(ended)).toBe(0);
    expect(seen).toEqual(new Set());
    const directory = named.exec(ended.err)?.[2] ?? "";
    const history = readFileSync(join(directory, "history.jsonl"), "utf8");
    for (const from of ["job", "shop", "shop-pre_start-0", "tests"])
      expect(history).toContain(`"from":"${from}","host":"api.sms.example"`);
    expect(readFileSync(join(directory, "services/sidecar/log.txt"), "utf8")).toContain("has tried all ways out");
  });

  test("this machine is closed over IPv6 too, and consents open one of its ports at each address", async () => {
    const { cwd, seen, port, write, client } = await shopProject();
    // A network with IPv6 would make the engine change settings of this machine, so the shop only gets a link-local address.
    write({ shop: { sysctls: { "net.ipv6.conf.all.disable_ipv6": 0 } } }, roles);

    const sealed = await minos(runArgs(client), { cwd });
    expect(sealed.code, outputOf(sealed)).toBe(0);
    expect(seen).toEqual(new Set());

    const consents = ["host-gateway", "broadcast", "[ff02::1]"].map((host) => `host:${host}:${port}`);
    const opened = await minos([...runArgs(client), `--allow=${consents.join()}`], { cwd });
    expect(opened.code, outputOf(opened)).toBe(0);
    expect([...seen]).toEqual(
      expect.arrayContaining(["udp shop ipv6", "udp shop broadcast", "tcp shop gateway", "tcp shop name"]),
    );
    expect(seen).not.toContain("tcp shop other-port");
  });

  test("the mock hears nothing during init, check-system, run, hunt and ci, and each names what it has refused", async () => {
    const { cwd, seen, port, write, client } = await shopProject();
    write({ job: { command: tryingOnce("job") }, shop: afterJob });
    const command = async (code: number, ...args: readonly string[]): Promise<string> => {
      const ended = await minos(args, { cwd });
      expect(ended.code, outputOf(ended)).toBe(code);
      expect(seen, args[0]).toEqual(new Set());
      return outputOf(ended);
    };
    const refused = `api.mail.example:${port}`;

    expect(await command(0, "init", "--test", "effects", "--language", "javascript")).toContain(refused);
    writeFileSync(join(cwd, "minos.yaml"), JSON.stringify({ compose: "compose.yaml", client }));
    expect(await command(0, "check-system")).toContain(refused);
    expect(await command(0, ...runArgs(client))).toContain(refused);
    expect(await command(1, "hunt", "--set=CHARGES=2", "--seed=1", "--no-keep-going", "--json")).toContain(refused);
    // The hunt has measured its find, so `ci add` starts no container.
    await command(0, "ci", "add", "--budget=1m");
    expect(await command(1, "ci")).toContain(refused);
  }, 900_000);

  test("the mock hears nothing after Minos was killed, although the shop goes on trying", async () => {
    useOwnRegistry();
    const { cwd, seen, write, client } = await shopProject();
    write({}, roles);
    const started = startMinos(runArgs(client, "60s"), { cwd });
    const [, runId = ""] = await started.errMatches(named);
    await started.errMatches(/Minos refused a connection from shop/);

    const docker = connectEngine();
    const filters = { label: [`${label.run}=${runId}`, `${label.role}=node`] };
    const [shop] = await docker.listContainers({ filters });
    onTestFinished(async () => {
      await removeCluster(docker, shop?.Labels[label.cluster] ?? "");
    });
    const countRounds = async () => {
      const log = await docker.getContainer(shop?.Id ?? "").logs({ stderr: true, follow: false });
      return log.toString().split("has tried all ways out").length;
    };

    started.child.kill("SIGKILL");
    await started.ended;
    const before = await countRounds();
    await until("two more rounds of the shop", async () => (await countRounds()) >= before + 2, { withinMs: 60_000 });

    expect(seen).toEqual(new Set());
  });

  test("a service that fails after a refused download gets the line to add, and starts with it", async () => {
    const { cwd, seen, port, write, client } = await shopProject();
    const download = `require("net").connect(${port}, "api.pay.example").end("job download")`;
    const services = { job: { command: ["node", "-e", download] }, shop: afterJob };
    const consent = `host:api.pay.example:${port}`;

    write(services, { ...roles, exclude: ["job"] });
    const refused = await minos(runArgs(client), { cwd });
    expect(refused.code, outputOf(refused)).toBe(2);
    expect(outputOf(refused)).toContain(`allow: ["${consent}"]`);
    expect(seen).toEqual(new Set());

    write(services, { ...roles, exclude: ["job"], allow: [consent] });
    const allowed = await minos(runArgs(client), { cwd });
    expect(allowed.code, outputOf(allowed)).toBe(0);
    expect(seen).toContain("tcp job download");
    expect(seen).not.toContain("tcp shop receipt");
  });
});
