// Shows that the secrets of manifests are masked in a line of a log, and that the rest of the line stays readable.
import { expect, test } from "vitest";
import { redacted, withStandIns } from "../../../history/index.js";
import { textAt } from "./fields.js";
import { keepNamesReadable, maskSecret } from "./secrets.js";
import { withMadeUpSecrets } from "./stand-ins.js";
import { object, read, resource, service, store } from "./testing/objects.js";

const probing = (...command: readonly string[]) => store("it", { container: { livenessProbe: { exec: { command } } } });

test.each([
  ["the data of a Secret", "walrus", object("Secret", "it", { data: { a: btoa("walrus\n") } })],
  ["the Base64 of a Secret", btoa("otter"), object("Secret", "it", { data: { a: btoa("otter") } })],
  ["a file in a Secret", "narwhal", object("Secret", "it", { stringData: { a: "port: 1\nword: narwhal\n" } })],
  ["a variable", "beluga", store("it", { container: { env: [{ name: "DB_PASSWORD", value: "beluga" }] } })],
  ["an option", "dugong", store("it", { container: { args: ["--password=dugong"] } })],
  ["a script", "porpoise", store("it", { container: { command: ["sh", "-c", "serve --requirepass porpoise"] } })],
  ["a ConfigMap", "manatee", object("ConfigMap", "it", { data: { "a.conf": "password = manatee" } })],
  ["a password file", "baiji", object("ConfigMap", "it", { data: { ".pgpass": "db:5432:*:app:baiji\n" } })],
  ["a list of users", "boto-river", object("ConfigMap", "it", { data: { "userlist.txt": '"app" "boto-river"\n' } })],
  ["a custom resource", "orca-whale", resource("Base", "it", { rootPassword: "orca-whale" })],
  [
    "a URL deep in a resource",
    "vaquita",
    resource("Base", "it", { a: [{ b: { from: "sql://root:vaquita@db/app" } }] }),
  ],
  ["a file in a resource", "minke", resource("Base", "it", { config: "port 1\nrequirepass minke\n" })],
  ["a pair in a resource", "bowhead", resource("Base", "it", { settings: [{ name: "password", value: "bowhead" }] })],
  ["the options of a resource", "humpback", resource("Base", "it", { extra: ["--password", "humpback"] })],
  ["a map of passwords", "finback", resource("Base", "it", { passwords: { alice: "finback" } })],
  ["a number", "73914628", resource("Base", "it", { password: 73_914_628 })],
  ["a login without a scheme", "seiwhale77", resource("Base", "it", { from: "root:seiwhale77@tcp(db)/app" })],
  ["an annotation", "pilot-whale", object("Service", "it", {}, { annotations: { note: "amqp://a:pilot-whale@mq" } })],
  [
    "the JSON of an annotation",
    "grampus",
    object("Service", "it", {}, { annotations: { copy: '[{"name":"TOKEN","value":"grampus"}]' } }),
  ],
  [
    "the header of a probe",
    "cachalot",
    store("it", {
      container: { livenessProbe: { httpGet: { httpHeaders: [{ name: "X-Api-Key", value: "cachalot" }] } } },
    }),
  ],
  [
    "the binary data of a ConfigMap",
    "sealion",
    object("ConfigMap", "it", { binaryData: { a: btoa("password = sealion") } }),
  ],
  ["the value of a secret field", "bottlenose", resource("Base", "it", { password: { value: "bottlenose" } })],
  ["Base64 in a resource", "spinner", resource("Base", "it", { config: btoa("password = spinner\n") })],
  ["the login of a registry", "striped", resource("Base", "it", { file: `{"auth":"${btoa("a:striped")}"}` })],
  ["a key", "dusky", resource("Base", "it", { weights: { "sql://root:dusky@db": 1 } })],
  ["a field that is called name", "rissos", resource("Base", "it", { name: "sql://root:rissos@db" })],
  [
    "a wrapped Secret",
    "hectors",
    resource("Base", "it", { of: object("Secret", "a", { data: { a: btoa("hectors") } }) }),
  ],
  ["an ACL", "frasers", resource("Base", "it", { config: "user app on >frasers ~* +@all" })],
  ["a probe of MySQL", "clymene", probing("mysqladmin", "ping", "-pclymene")],
  ["a probe of Redis", "peales", probing("redis-cli", "-a", "peales", "ping")],
  ["a probe with curl", "tucuxi", probing("sh", "-c", "curl -f -u admin:tucuxi http://localhost")],
])("a secret in %s is masked", (_, secret, given) => {
  expect(redacted(`got ${secret} here`)).toContain(secret);

  read([store("db"), given]);

  expect(redacted(`got ${secret} here`)).toBe("got *** here");
});

test("an outside host stays readable if a ConfigMap names it, and not if only a Secret does", () => {
  const setting = object("ConfigMap", "it", { data: { DB_HOST: "db.outside.example" } });
  const secret = object("Secret", "it", { stringData: { BROKER: "queue.hidden.example" } });

  read([store("db"), setting, secret]);

  expect(redacted("--allow host:db.outside.example:7000")).toBe("--allow host:db.outside.example:7000");
  expect(redacted("--allow host:queue.hidden.example:7000")).toBe("--allow host:***:7000");
});

test("of an operator's Secret, the password is masked, and the plain name of the user is not", () => {
  maskSecret({ data: { username: btoa("shop"), uri: btoa("sql://shop:penguin@db:5432/shop") } });

  expect(redacted("shop sent penguin")).toBe("shop sent ***");
});

test("in a bug report, a Secret and a client get the same stand-in for their password", () => {
  const secret = object("Secret", "it", { data: { password: btoa("albatross") } });
  read([store("db"), secret]);

  const inSecret = textAt(JSON.parse(withMadeUpSecrets(JSON.stringify(secret))), "stringData.password");
  const inClient = withStandIns('login("albatross")').text;

  expect(inClient).not.toContain("albatross");
  expect(inClient).toBe(`login("${inSecret}")`);
});

test("a bug report has neither the lines of a file in a Secret nor the value of a secret variable", () => {
  const secret =
    "apiVersion: v1\nkind: Secret\nmetadata: {name: it}\nstringData:\n  a: |\n    x: pelican\n    y: cormorant";
  const pods = JSON.stringify(store("db", { container: { env: [{ name: "PASSWORD", value: "flamingo" }] } }));
  read([secret, pods]);

  expect(withStandIns(`${secret}\n---\n${pods}`).text).not.toMatch(/pelican|cormorant|flamingo/);
});

test("the namespace and the names of an operator's objects stay readable, even if a Secret had them first", () => {
  const namespace = "minos-20270102t041646412z-15qrepw-7su";
  const stringData = {
    host: "db-rw",
    password: "k3Xq9vTwk3Xq",
    pgpass: "db-rw:5432:app:app:k3Xq9vTwk3Xq\n",
    uri: `postgresql://app:k3Xq9vTwk3Xq@db-rw.${namespace}:5432/app`,
    "jdbc-uri": `jdbc:postgresql://db-rw.${namespace}:5432/app?password=k3Xq9vTwk3Xq&user=app`,
  };
  maskSecret({ metadata: { name: "db-app", namespace }, stringData });
  keepNamesReadable({ metadata: { name: "db-rw", namespace } });

  const line = `{"secret":"db-app"} host=db-rw in ${namespace}`;
  expect(redacted(`${line} got k3Xq9vTwk3Xq`)).toBe(`${line} got ***`);
});

test("the words that only describe objects stay readable", () => {
  const env = [{ name: "PASSWORD", valueFrom: { secretKeyRef: { name: "login2024", key: "passphrase" } } }];
  read([
    store("kv", { container: { env, name: "main01", imagePullPolicy: "IfNotPresent" }, pod: { nodeName: "worker01" } }),
    resource("Base", "it", { mode: "replicated", zone: "europe-1" }),
  ]);

  const line = "main01 on worker01 in europe-1, replicated IfNotPresent: login2024 lacks its passphrase";
  expect(redacted(line)).toBe(line);
});

test("the addresses of pods stay readable", () => {
  read([store("kv", { container: { command: ["kv", "--peers=kv-0=http://kv-0.kv:2380"] } }), service("kv")]);

  expect(redacted("kv-1 lost http://kv-0.kv:2380")).toBe("kv-1 lost http://kv-0.kv:2380");
});
