// The systems of docs/kubernetes.md#test-a-system-on-kubernetes get the verdicts that the page promises.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { lenientPlan, minos, temporaryFolder } from "../../test/testing/minos.js";
import { Command } from "./testing/command.js";
import { describeWithKubernetes, examples } from "./testing/with-kubernetes.js";

const etcd = ["--kubernetes", join(examples, "etcd"), "--system", "etcd"];
/** The first build of the operator takes about six minutes, and a run of it about three. */
const long = { timeout: 1_800_000 };

describeWithKubernetes("the examples for Kubernetes", (kubernetes) => {
  test("a hunt finds nothing in etcd, also when machines are lost", long, async () => {
    // Debian's etcd has published bugs in its leases and watches, which other workloads would find.
    const options = ["--workload", "register,set", "--allow", "machines", "--runs", "1", "--seed", "1"];
    const command = new Command(kubernetes(), ["hunt", ...etcd, ...options]);

    const { code, out } = await command.started.ended;

    expect(code, out).toBe(0);
    expect(command.read("faults.jsonl")).toContain("isolate-machine");
  });

  test("etcd with serializable reads gives stale reads", async () => {
    const links = ["role-1-of-0", "role-2-of-0"].flatMap((peer) => [`${peer}>role-3-of-0`, `role-3-of-0>${peer}`]);
    const cutFollower = { kind: "partition", shape: "custom", mode: "drop", links, for_ms: 10_000 };
    const faults = [{ family: "listed", required: true, sequences: [{ exact: true, steps: [cutFollower] }] }];
    const load = ["--time-limit", "15s", "--rate", "50", "--keys", "1"];
    const options = ["--set", "reads=serializable", ...load, ...lenientPlan({ faults })];
    const command = new Command(kubernetes(), ["run", ...etcd, ...options]);

    const { code, out } = await command.started.ended;

    expect(code, out).toBe(1);
    expect(command.read("verdict.json")).toContain('"stale read"');
  });

  test("the regression of CloudNativePG 1.25.1 still shows its split brain", long, async () => {
    const cluster = kubernetes();
    const results = temporaryFolder();
    const operator = join(temporaryFolder(), "operator.yaml");
    const images = ["cloudnative-pg:1.25.1", "postgresql:15"];
    const script = join(examples, "stand-ins/cloudnative-pg.sh");
    await promisify(execFile)("bash", ["-c", 'bash "$0" 1.25.1 >"$1"', script, operator], long);
    await cluster.loadImage(...images.map((image) => `minos.local/stand-in/cloudnative-pg/${image}`));
    await cluster.kubectl("apply", "--server-side", "--filename", operator);

    const cwd = join(examples, "cloudnative-pg");
    const { code, out, err } = await minos(["ci", "--context", cluster.context, "--results", results], { cwd });

    expect(code, out + err).toBe(1);
    expect(await cluster.sh(`find ${results} -name verdict.json -exec grep -o '"splitBrain"' {} +`)).toContain(
      '"splitBrain"',
    );
  });
});
