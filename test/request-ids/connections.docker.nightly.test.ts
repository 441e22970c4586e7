// Faults of the client's connection with a compose file. The client dials a port that the file does not declare.
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { describeWithCompose, nodeImage } from "../../docker/compose/testing/tiny-project.js";
import { lenientPlan, minos, temporaryFolder } from "../testing/minos.js";

const folder = resolve("test/request-ids");

async function run(memory: string, { inContainer = false, host = "" }) {
  const cwd = temporaryFolder();
  const image = await nodeImage();
  const both = { image, init: true, volumes: [`${folder}:/app:ro`] };
  const services = {
    db: { ...both, command: ["node", "/app/server.mjs", memory, "0.0.0.0", "7001"] },
    ...(inContainer ? { tests: { ...both, profiles: ["tests"] } } : {}),
  };
  const roles = { election_timeout: "200ms", ...(inContainer ? { client: "tests" } : {}) };
  writeFileSync(join(cwd, "compose.json"), JSON.stringify({ services, "x-minos": roles }));
  const client = `PORT=7001 ${host === "" ? "" : `HOST=${host} `}node ${inContainer ? "/app" : folder}/client.mjs`;
  const args = "run --compose compose.json --nemesis connections --concurrency 3 --time-limit 10s --client".split(" ");
  const { code, out, err } = await minos([...args, client, ...lenientPlan({ seed: 1 })], { cwd });
  return { code, said: `${out}${err}`.replaceAll(/\s+/g, " ") };
}

await describeWithCompose("--nemesis connections", () => {
  test.each([false, true])(
    "finds the server that forgets ids; the client is in a container: %s",
    async (inContainer) => {
      const { code, said } = await run("last", { inContainer });
      expect(code, said).toBe(1);
      expect(said).toContain("the server got it after that client's next write");
    },
  );

  test("finds nothing in the server that remembers them", async () => {
    const { code, said } = await run("all", {});
    expect(code, said).toBe(0);
  });

  test("is unknown, and says why, if the client goes around its relay", async () => {
    const { code, said } = await run("last", { inContainer: true, host: "db" });
    expect(code, said).toBe(2);
    expect(said).toContain("succeed without the addresses that Minos gave it");
  });
});
