// A relay stands on the gateway of an internal network, and must open no other way to this machine.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { describeWithCompose, nodeImage } from "../../docker/compose/testing/tiny-project.js";
import { lenientPlan, minos, temporaryFolder } from "../testing/minos.js";

await describeWithCompose("services in an internal network", () => {
  test("their requests are broken, and the seal stays closed meanwhile", async () => {
    let connectionCount = 0;
    const mock = createServer((socket) => {
      connectionCount += 1;
      socket.destroy();
    });
    await once(mock.listen(0), "listening");
    onTestFinished(() => void mock.close());
    const { port } = mock.address() as AddressInfo;

    const results = temporaryFolder();
    const target = { by: "name", nodes: ["queue"] };
    const fault = { kind: "error-answers", of: "services", target, at_ms: 500, for_ms: 3_000 };
    const plan = lenientPlan({ faults: [fault], time_limit_ms: 4_000, rate_per_s: 20 });
    const system = ["--compose", "compose.yaml,internal.yaml", "--client", "python3 ../applications/client.py"];
    const environment = { NODE_IMAGE: await nodeImage(), MOCK_PORT: String(port) };

    const args = ["run", ...system, ...plan, "--results", results];
    const { code, out, err } = await minos(args, { cwd: import.meta.dirname, environment });

    expect(code, out + err).toBe(0);
    const history = readFileSync(join(results, "latest", "history.jsonl"), "utf8");
    expect(history).toMatch(/"what":"broken-request".*"how":"error-answer"/);
    expect(history).toMatch(new RegExp(`"what":"refused-connection".*"from":"worker".*"port":${port}`));
    expect(connectionCount).toBe(0);
  });
});
