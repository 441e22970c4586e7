// An application calls its provider by a fixed name over HTTPS, and neither it nor its compose file knows of Minos.
import { globSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { rootCertificates } from "node:tls";
import { expect, test } from "vitest";
import { callsOfLatestRun, faultOfService } from "../../../test/providers/calls.js";
import { isNightly } from "../../../test/testing/cases.js";
import { lenientPlan, minos } from "../../../test/testing/minos.js";
import { unwrapped } from "../../../test/testing/unwrapped.js";
import { shopProject, tryingOnce } from "../seal/testing/shop-project.js";
import { describeWithCompose } from "../testing/tiny-project.js";

async function runMailer(prelude = "") {
  const { cwd, seen, write } = await shopProject();
  const ownBundle = rootCertificates.slice(0, 2).join("\n");
  writeFileSync(join(cwd, "own.pem"), ownBundle);

  const mailer = `${prelude}; process.env.MINOS_SERVICE_URL = "https://api.pay.example"; import("/app/server.mjs")`;
  const shop = {
    command: ["node", "-e", mailer],
    environment: { HOST: "0.0.0.0", PORT: 8000, NODE_EXTRA_CA_CERTS: "/own.pem" },
    volumes: [
      { type: "bind", source: resolve("test/mailer"), target: "/app", read_only: true },
      { type: "bind", source: "./own.pem", target: "/own.pem", read_only: true },
    ],
  };
  const section = { outside: ["https://api.pay.example"], nodes: ["shop"], exclude: ["job"], recovery_bound: "5s" };
  write({ shop, job: { command: tryingOnce("job") } }, { ...section, serve: ["shop"] });

  const client = `python3 ${resolve("test/providers/client.py")} exactly-once`;
  const faults = [faultOfService("lose-answer", 200)];
  const plan = lenientPlan({ faults, time_limit_ms: 1_000, concurrency: 2, keys: 1 });
  const { code, out, err } = await minos(["run", "--compose", "compose.yaml", "--client", client, ...plan], { cwd });
  return { cwd, seen, ownBundle, code, said: unwrapped(out + err) };
}

await describeWithCompose("a provider over HTTPS", () => {
  test("its calls are recorded and disturbed, and nothing leaves the run", async () => {
    const { cwd, seen, ownBundle, code, said } = await runMailer();

    expect(code, said).toBe(0);
    const calls = callsOfLatestRun(cwd);
    expect(new Set(calls.map(({ route }) => route))).toEqual(new Set(["POST /mails at api.pay.example"]));
    expect(calls.map(({ trouble }) => trouble)).toContain("lose-answer");
    expect(said).not.toMatch(/seems not to trust|no service connected/);

    expect(seen).toEqual(new Set());
    expect(readFileSync(join(cwd, "own.pem"), "utf8")).toBe(ownBundle);
    const results = globSync(join(cwd, "**")).filter((path) => statSync(path).isFile());
    expect(results.filter((path) => readFileSync(path).includes("PRIVATE KEY"))).toEqual([]);
  });

  if (!isNightly) return;

  test("a caller with authorities of its own makes the run unknown, and the verdict says so", async () => {
    const { code, said } = await runMailer("tls.setDefaultCACertificates(tls.rootCertificates)");

    expect(code, said).toBe(2);
    expect(said).toContain("shop broke off its TLS connection to api.pay.example before any request");
  });

  test("a caller that never dials its provider is told of the reserved address", async () => {
    const { code, said } = await runMailer("fetch = () => Promise.reject(new Error('no public address'))");

    expect(code, said).toBe(2);
    expect(said).toContain("let it accept 192.0.2.1");
  });
});
