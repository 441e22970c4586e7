// Shows that no name leads from a run to the namespace for which its manifests were written, and that the user learns of
// the hosts outside. No object states a namespace here, so only the names themselves can show it.
import { expect, test } from "vitest";
import { valueAt } from "./fields.js";
import { object, read, resource, service, store } from "./testing/objects.js";

type Variables = Readonly<Record<string, string>>;

function readWith(variables: Variables, allow: readonly string[] = []) {
  const env = Object.entries(variables).map(([name, value]) => ({ name, value }));
  return read([service("db"), store("db"), object("Pod", "it", { spec: { containers: [{ env }] } })], { allow });
}

function movedValues(variables: Variables, allow: readonly string[] = []): readonly unknown[] {
  const [container] = valueAt(readWith(variables, allow).objectsIn("run").at(-1), "spec.containers") as {
    env: object[];
  }[];
  return container?.env.map((variable) => valueAt(variable, "value")) ?? [];
}

const outsideHostsIn = ({ notes }: { readonly notes: readonly string[] }): string | undefined =>
  notes.find((note) => note.startsWith("outside the run"))?.replace(/.*PORT\]: /, "");

test.each<Variables>([
  { A: "db.live.svc" },
  { A: "db.live:5432" },
  { A: "db-0.db.live" },
  { A: "sql://app@db.live/app" },
  { A: "$(POD).db.live" },
  { A: "http://db-{0...3}.db.live/data" },
  { A: "_peer._tcp.db.live" },
  { A: "serve --join db.live --quiet" },
  { A: "--domain=live.svc.cluster.local" },
  { DB_HOST: "db.live" },
  { AUTH: "db.live:5432" },
  { A: "$(POD).$(SET).live", SET: "db" },
  { A: "db.$(NAMESPACE):5432", NAMESPACE: "live" },
  { A: "db.live:5432", CACHE: "redis://cache.live" },
])("the namespace in %j moves", (variables) => {
  expect(movedValues(variables)).toEqual(Object.values(variables).map((value) => value.replace("live", "run")));
});

test.each<Variables>([
  { A: "db.conf" },
  { SETTINGS_MODULE: "db.settings" },
  { A: "${db.port:5432}" },
  { A: "-Ddb.timeout=30" },
  { HELP_URL: "https://db.dev/manual" },
  { PEERS: "db-0.db:7000" },
  { A: "ops@db.team" },
])("%j names no namespace, and stays", (variables) => {
  expect(movedValues(variables)).toEqual(Object.values(variables));
});

test("names move in the files of a ConfigMap, but the fields in source code stay", () => {
  const data = { "a.conf": "primary_host = db.live", "a.py": "host = db.host" };
  const given = object("ConfigMap", "it", { data, binaryData: { b: btoa("db.live:80") } });

  expect(read([service("db"), store("db"), given]).objectsIn("run")[1]).toMatchObject({
    data: { ...data, "a.conf": "primary_host = db.run" },
    binaryData: { b: btoa("db.run:80") },
  });
});

test.each<Variables>([{ A: "db.$(STAGE):5432", STAGE: "live" }, { A: "DB.LIVE:5432" }])(
  "the name in %j cannot move, so the run is refused",
  (variables) => expect(() => readWith(variables)).toThrow("Pod it calls db.live"),
);

test("a name that is the key of a map cannot move, so the run is refused", () => {
  const given = resource("Base", "db", { size: 1, weights: { "db-1.db.live:7000": 1 } });

  expect(() => read([given])).toThrow("Base db calls db-1.db.live");
});

test.each<[Variables, string | undefined]>([
  [{ AUTH_HOST: "login.corp.example" }, "login.corp.example"],
  [{ A: "mail.corp.svc" }, "mail.corp.svc"],
  [{ A: "jdbc:sql://192.0.2.7:5432/app" }, "192.0.2.7:5432"],
  [{ BROKERS: "a.corp.example,b.corp.example" }, "a.corp.example, b.corp.example"],
  [{ A: "sql://first.last:pass.word@pg.corp.example/app" }, "pg.corp.example"],
  [{ A: "http://0.0.0.0:80 http://127.0.0.1:80 http://db:80 https://kubernetes.default.svc" }, undefined],
  [{ A: "$(POD).db.$(NAMESPACE).svc.cluster.local:80", PASSWORD: "pass.word:1234" }, undefined],
])("the hosts outside the run in %j are: %s", (variables, hosts) => {
  expect(outsideHostsIn(readWith(variables))).toBe(hosts);
});

test("the hosts in a Secret and behind an ExternalName are named too", () => {
  const secret = object("Secret", "it", { data: { url: btoa("sql://app:word@pg.corp.example/app") } });
  const alias = object("Service", "mail", { spec: { type: "ExternalName", externalName: "mail.corp.svc" } });

  expect(outsideHostsIn(read([store("db"), secret, alias]))).toBe("pg.corp.example, mail.corp.svc");
});

test("a host is no longer named once it is allowed, unless the consent is for another port", () => {
  const manifests = readWith({ A: "a.example:80 b.example:80 192.0.2.7:80" }, [
    "host:a.example",
    "host:b.example:81",
    "host:192.0.2.0/24",
  ]);

  expect(outsideHostsIn(manifests)).toBe("b.example:80");
});

test("a name that moves to a Service which the manifests lack is named", () => {
  expect(readWith({ A: "pg.default.svc:5432", B: "db.default.svc" }).notes.at(-1)).toMatch(
    /no such Service .*: pg\.default\.svc$/,
  );
});

test("the name of an allowed host stays, and the other names of its namespace move", () => {
  const variables = { A: "pg.live.svc.cluster.local:5432", B: "db-0.db.live:80,db.internal:5432,old-pg.live.svc" };

  expect(movedValues(variables, ["host:pg.live.svc", "host:db.internal:5432"])).toEqual([
    "pg.live.svc.cluster.local:5432",
    "db-0.db.run:80,db.internal:5432,old-pg.run.svc",
  ]);
});
