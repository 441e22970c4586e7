// Minos stands in front of a mock of a compose file, for an application that has the mock's address in its code.
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { describeWithCompose, nodeImage } from "../../docker/compose/testing/tiny-project.js";
import { lenientPlan, minos, temporaryFolder } from "../testing/minos.js";
import { callsOfLatestRun, faultOfService } from "./calls.js";

const mock = `require("http").createServer((_, response) => response.writeHead(202).end()).listen(80)`;
const mailer = `process.env.MINOS_SERVICE_URL = "http://provider"; import("/app/server.mjs")`;

await describeWithCompose("a mock in the compose file", () => {
  test("its calls are recorded and disturbed, also on an internal network", async () => {
    const cwd = temporaryFolder();
    const image = await nodeImage();
    const shop = {
      image,
      command: ["node", "-e", mailer],
      environment: { HOST: "0.0.0.0", PORT: 8000 },
      volumes: [`${resolve("test/mailer")}:/app:ro`],
      networks: ["default", "backend"],
      expose: [8000],
    };
    const services = { shop, provider: { image, command: ["node", "-e", mock], networks: ["backend"] } };
    const project = { services, networks: { backend: { internal: true } }, "x-minos": { outside: ["provider"] } };
    writeFileSync(join(cwd, "compose.json"), JSON.stringify(project));

    const client = `python3 ${resolve("test/providers/client.py")} exactly-once`;
    const plan = lenientPlan({
      faults: [faultOfService("throttle", 200)],
      time_limit_ms: 1_000,
      concurrency: 2,
      keys: 1,
    });
    const { code, out, err } = await minos(["run", "--compose", "compose.json", "--client", client, ...plan], { cwd });

    expect(code, out + err).toBe(0);
    const seen = callsOfLatestRun(cwd).map(({ caller, route, status }) => `${caller}: ${route}: ${status}`);
    expect(new Set(seen)).toEqual(
      new Set(["shop: POST /mails at provider: 202", "shop: POST /mails at provider: 429"]),
    );
  });
});
