// An application calls its provider by a fixed name over HTTPS, and neither it nor its compose file knows of Minos.
import { execFileSync } from "node:child_process";
import { globSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { certify } from "../../../extensions/applications/outside-service/tls/authority.js";
import { callsOfLatestRun, faultOfService } from "../../../test/providers/calls.js";
import { isNightly } from "../../../test/testing/cases.js";
import { lenientPlan, minos } from "../../../test/testing/minos.js";
import { unwrapped } from "../../../test/testing/unwrapped.js";
import type { Service } from "../file/model.js";
import { shopProject, tryingOnce } from "../seal/testing/shop-project.js";
import { describeWithCompose, nodeImage } from "../testing/tiny-project.js";

const systemBundle = "/etc/ssl/certs/ca-certificates.crt";
const systemStore = [systemBundle, "/etc/ca-certificates.conf", "/usr/share/ca-certificates"];
const programsOfUpdate = "update-ca-certificates basename cat chmod find ln mktemp mv openssl readlink rm sed sort wc";

const filesIn = (...paths: readonly string[]): readonly string[] =>
  globSync(paths.flatMap((path) => [path, join(path, "**")])).filter((path) => statSync(path).isFile());
const trustOfMachine = () => filesIn(...systemStore).map((path) => [path, readFileSync(path, "utf8")]);
const filesWithKeyIn = (folder: string): readonly string[] =>
  filesIn(folder).filter((path) => /PRIVATE KEY-----(?:\s|\\[rn])+[\w+/]{20}/.test(readFileSync(path, "latin1")));

/** `prelude` runs in the mailer's process before its own code. `changes` replace fields of its service. */
async function runMailer(prelude = "", changes: Service = {}) {
  const { cwd, seen, write } = await shopProject();
  const { authority: ownBundle } = await certify(["own.example"]);
  writeFileSync(join(cwd, "own.pem"), ownBundle);

  const mailer = `${prelude}; process.env.MINOS_SERVICE_URL = "https://api.pay.example"; import("/app/server.mjs")`;
  const shop = {
    command: ["node", "-e", mailer],
    ...changes,
    environment: { HOST: "0.0.0.0", PORT: 8000, NODE_EXTRA_CA_CERTS: "/own.pem", ...changes.environment },
    volumes: [
      { type: "bind", source: resolve("test/mailer"), target: "/app", read_only: true },
      { type: "bind", source: "./own.pem", target: "/own.pem", read_only: true },
      ...(changes.volumes ?? []),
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
    expect(filesWithKeyIn(cwd)).toEqual([]);
  });

  test("a service that rebuilds its system's bundle at its start trusts the run's authority and its own", async () => {
    const before = trustOfMachine();
    const trustsOnlyBundle = `const bundle = fs.readFileSync(process.env.SSL_CERT_FILE, "utf8");
      assert(bundle.includes(fs.readFileSync("/own.pem", "utf8")));
      tls.setDefaultCACertificates([bundle])`;

    const { code, said } = await runMailer(trustsOnlyBundle, {
      image: await nodeImage([...programsOfUpdate.split(" "), ...systemStore]),
      entrypoint: ["sh", "-ec", 'update-ca-certificates; exec "$$@"', "sh"],
      volumes: [
        { type: "bind", source: "./own.pem", target: "/usr/local/share/ca-certificates/own.crt", read_only: true },
      ],
    });

    expect(code, said).toBe(0);
    expect(trustOfMachine()).toEqual(before);
  });

  if (!isNightly) return;

  test("a service whose files cannot be written trusts the run's authority too", async () => {
    const trustsOnlyBundle = `tls.setDefaultCACertificates([fs.readFileSync("${systemBundle}", "utf8")])`;

    const { code, said } = await runMailer(trustsOnlyBundle, { image: await nodeImage(systemStore), read_only: true });

    expect(code, said).toBe(0);
  });

  test("the bug report of a duplicate holds no private key", async () => {
    const { cwd, code, said } = await runMailer("", { environment: { RETRY: "no-key" } });
    const reported = await minos(["report", "--issue"], { cwd });
    expect([code, reported.code], said + reported.err).toEqual([1, 0]);

    execFileSync("tar", ["-xzf", "results/latest/report.tar.gz", "-C", "results"], { cwd });
    expect(filesWithKeyIn(cwd)).toEqual([]);
  });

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
