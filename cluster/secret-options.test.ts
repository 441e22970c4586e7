// Secrets in settings and commands are masked, harmless values stay readable, and a rerun gets its secrets back.
// All values are made up. Each test has its own, because a process never forgets a secret.
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { serviceUrlPlaceholder } from "../docker/compose/file/model.js";
import { hideVariables } from "../docker/compose/file/secrets.js";
import { masked, maskedValue, redacted, type FaultEvidence } from "../history/index.js";
import { chosenSettings } from "../plan/settings.js";
import { quotedForPosix } from "../run/command-line.js";
import type { Environment } from "../run/environment.js";
import { maskLogs } from "../run/stored-runs/mask-logs.js";
import { runDirectoryAt } from "../run/stored-runs/results-folder.js";
import { hideCommand, hideSetting, keepSecretsOf, unmasked } from "./secret-options.js";

let cache = "";
beforeEach(() => {
  cache = mkdtempSync(join(tmpdir(), "minos-secrets-"));
  vi.stubEnv("XDG_CACHE_HOME", cache);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(cache, { recursive: true });
});

test("the name of a file that exists is no secret", () => {
  for (const value of ["docker/prepare.sh", "docker/absent.sh"]) hideSetting("TOML", value);
  expect(masked("docker/prepare.sh docker/absent.sh")).toMatch(/^docker\/prepare\.sh masked-/);
});

test.each([
  ["TOKEN=amber1 ./client", "amber1"],
  ["ANYTHING=birch8ark ./client", "birch8ark"],
  ["ANYTHING=topsecret ./client", "topsecret"],
  ["env DB_PASS='cedar two' ./client", "cedar two"],
  ["API_KEY=dune,tail ./client", "tail"],
  ["./client --password elm4", "elm4"],
  ["./client --token=fern55", "fern55"],
  ['./client --api-key "gorse 6"', "gorse 6"],
  ["./client postgres://app:hazel7@db/shop", "hazel7"],
  ["./client 'app:iris88@tcp(db)/shop'", "iris88"],
  ["./client -H 'Authorization: Bearer juniper9'", "juniper9"],
  ["./client -H 'X-Consul-Token: kelp10'", "kelp10"],
  ["./client -u app:larch11", "larch11"],
  ["./client -pmoss12", "moss12"],
  ["./client madeup7Kq2Xw9", "madeup7Kq2Xw9"],
  ["./client --password 4711", "4711"],
])("the command %s is masked, also when it is quoted, and can be restored", (command, secret) => {
  hideCommand(command);
  expect(masked(command)).not.toContain(secret);
  expect(masked(quotedForPosix(command))).toBe(quotedForPosix(masked(command)));
  expect(masked(masked(command))).toBe(masked(command));
  expect(unmasked(masked(command), "--client")).toBe(command);
});

test.each([
  "python3 -u client.py --keys 8 -p 5432",
  "PYTHONPATH=lib READS=stale CACHE_SECONDS=1 ./client http://db:8080/items",
  "WORKER=c1-gives-up java Neo4jClient",
  "TOKEN=$FROM_OUTSIDE ./client",
  "STORAGE=rocksdb CODEC=lz4 TREE=WiredTiger JAVA_OPTS=-Xmx1g SEGMENT=1048576 BROKER=http://kafka:9092 ./client",
  "USE_TOKENS=no NUM_TOKENS=256 ./client --auth none",
  "AUTH_METHOD=scram TOKEN_TTL_MS=5000 ./client --password-file login.txt",
  "mkdir -p data && cargo run -p client -- -port 7001 -prefix=a1b2c3 --key counter",
])("the command %s stays readable", (command) => {
  hideCommand(command);
  expect(masked(command)).toBe(command);
});

test("a setting stays readable if it is a declared choice or plainly harmless, and no other does", () => {
  const declared = { auth: ["none", "nettle"], variant: "plain", NAME: "", PIN: "" };
  const pairs = Object.entries({ auth: "nettle", variant: "no-sync", NAME: "oleander", PIN: "q7" });
  chosenSettings("jar", declared, pairs);
  expect(masked(pairs.map((pair) => pair.join("=")).join(","))).toMatch(
    /^auth=nettle,variant=no-sync,NAME=masked-\w{8},PIN=masked-\w{8}$/,
  );
  expect(masked("login with oleander failed on q7")).toMatch(/^login with masked-\w{8} failed on q7$/);
});

test("a secret that is a word garbles no message, path or option, and neither does a fencing token", () => {
  for (const word of ["stale", "minos", "quinoa"]) hideSetting("PASSWORD", word);
  const text = "stale read with token=1234567; minos run --quinoa --compose examples/quinoa/quinoa.yaml";
  for (const one of [text, 'lock-key=k1 held {"token":"lease-7"}, bypass=cache']) expect(masked(one)).toBe(one);
  expect(masked("PASSWORD=stale, but quinoa is wrong")).not.toMatch(/stale|quinoa/);
});

test("the logs of clients and nodes lose a secret, also as JSON or a URL spells it, and keep their offsets", () => {
  const secret = 'zin"nïa 19';
  hideSetting("PASSWORD", secret);
  const logs = ["client", "nodes/n1"].map((folder) => join(cache, folder, "log.txt"));
  const text = `${secret} ${JSON.stringify(secret)} ${encodeURIComponent(secret)}`;
  for (const log of logs) {
    mkdirSync(dirname(log), { recursive: true });
    writeFileSync(log, text);
  }
  maskLogs(runDirectoryAt(cache));
  for (const log of logs) {
    expect(readFileSync(log, "utf8")).toMatch(/^[*" ]+$/);
    expect(statSync(log).size).toBe(Buffer.byteLength(text));
  }
});

test("a document keeps its names and its data, and loses the secrets in its messages", () => {
  hideSetting("SECRET", "poppyseed");
  const data = { kind: "poppyseed", class: "a poppyseed", input: "password=quince" };
  const said = { error: "poppyseed", lines: ["dial redis://:rowan13@db", '{"password":"sage14"}'] };
  expect(maskedValue({ ...data, ...said })).toEqual({
    ...data,
    error: expect.stringMatching(/^masked-/),
    lines: ["dial redis://:***@db", '{"password":"***"}'],
  });
  expect(masked("no poppyseed here", true)).toBe("no ********* here");
});

test("the evidence of a fault loses the secrets in its errors, also in one without a space", () => {
  hideSetting("API_TOKEN", "hawthorn15");
  const answer = '{"token":"hawthorn15"}';
  const evidence: FaultEvidence = { call_error: answer, missing: answer };

  expect(JSON.stringify(maskedValue(evidence))).not.toContain("hawthorn15");
});

test("environment.json loses the secrets in the options of its run", () => {
  const provenance = { client: { value: "python3 client.py --password=juniper16", from: "flag" } } as const;
  const environment: Pick<Environment, "provenance"> = { provenance };

  expect(JSON.stringify(maskedValue(environment))).not.toContain("juniper16");
});

test("a secret of the environment is masked, and is stored only if an option holds it", () => {
  vi.stubEnv("SHOP_TOKEN", "thistle-15");
  hideCommand("./client");
  expect([masked("denied: thistle-15"), readdirSync(cache)]).toEqual(["denied: ***", []]);
  keepSecretsOf("./client thistle-15");
  const stored = masked("thistle-15");
  expect(unmasked(stored, "--client")).toBe("thistle-15");
  expect(statSync(join(cache, "minos/secrets", stored)).mode & 0o077).toBe(0);
});

test("what a compose file takes from outside is masked, and the names of its services are not", () => {
  writeFileSync(join(cache, ".env"), "LICENCE=umbel-16\nVARIANT=no-sync\n");
  writeFileSync(join(cache, "compose.yaml"), "command: ${LICENCE} ${VARIANT}");
  const services = { walnut: { environment: { DB_PASSWORD: "vetch-17", ROOT_PASSWORD: "walnut" } } };
  hideVariables([join(cache, "compose.yaml")], { name: "shop", services }, {});
  expect(masked("walnut no-sync umbel-16 vetch-17")).toBe("walnut no-sync *** ***");
});

test("the path that a compose file gives to the outside service stays readable, unlike one from outside", () => {
  writeFileSync(join(cache, "compose.yaml"), "PAY_URL: ${MINOS_SERVICE_URL}/pay.example/v1");
  const environment = {
    PAY_URL: `${serviceUrlPlaceholder}/pay.example/v1`,
    HOOK: `${serviceUrlPlaceholder}/sorrel-hook`,
  };

  hideVariables([join(cache, "compose.yaml")], { name: "shop", services: { shop: { environment } } }, {});

  expect(redacted("POST /pay.example/v1/charges, POST /sorrel-hook")).toBe("POST /pay.example/v1/charges, POST /***");
});

test("the working folder is no password, although a compose file calls it PWD", () => {
  vi.stubEnv("PWD", "/home/shop/stack");
  writeFileSync(join(cache, "compose.yaml"), "volumes: ['${PWD}/nginx.conf:/etc/nginx.conf']");
  const services = { db: { environment: { PWD: "tansy-19" } } };

  hideVariables([join(cache, "compose.yaml")], { name: "shop", services }, {});

  expect(masked("/home/shop/stack/store tansy-19")).toBe("/home/shop/stack/store ***");
});

test("on another machine, the user is told how to give the secret", () => {
  const rerun = () => unmasked("NAME=masked-0123abcd", "--set");
  expect(rerun).toThrow(expect.objectContaining({ hint: expect.stringContaining("MINOS_MASKED_0123ABCD") }));
  vi.stubEnv("MINOS_MASKED_0123ABCD", "yarrow18");
  expect(rerun()).toBe("NAME=yarrow18");
});

test("a variable that holds its own name, as CI leaves an undefined one, is no secret", () => {
  vi.stubEnv("UNSET_PASS", "$UNSET_PASS");
  expect(() => hideSetting("DB_PASS", "$UNSET_PASS")).not.toThrow();
});
