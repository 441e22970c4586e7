// Secrets in files get stand-ins, and all else stays as it is. Each case has its own made-up value, because a process
// never forgets a secret.
import { expect, test } from "vitest";
import { hideInFile, privateKey, recognisedSecretsIn, secretsInFile } from "./secrets-in-files.js";
import { withStandIns } from "./stand-ins.js";

function shared(text: string, isCode = false): string {
  hideInFile(text, isCode);
  return withStandIns(text).text.replaceAll(/(?:Masked_|masked)\d+x*/g, "Masked");
}

test.each([
  ['admin_token = "%"', "alder-1x"],
  ["    DB_PASSWORD: %\n", "beech2,x"],
  ["      - DB_PASS=%", "cherry3x"],
  ["requirepass %\nport 6379", "douglas4"],
  ["<password>%</password>", "elder55x"],
  ['{"secretKey": "%"}', "fir6fir6fir6fir6x"],
  ["url: postgres://app:%@db/app", "ginkgo7x"],
  ["command: redis-server --requirepass % --port 1", "hazel88x"],
  ['command: ["db", "--password", "%"]', "ivy9ivy9"],
  ["command:\n  - --auth-token\n  - %\n", "juniper0"],
  ["PW: ${DB_PASSWORD:-%}", "kauri11x"],
  ["CREATE USER app PASSWORD '%';", "larch12x"],
  ["Authorization: Bearer %", "maple13x"],
  ["%\n", "nutmeg14"],
  ["password: %\n", "ash&21x"],
  ["PROXY_PASS=%\n", "quince28x"],
  ["DB_PW=%\n", "birch22x"],
  ["x-password: &shared %\n", "cedar23x"],
  ["RABBITMQ_ERLANG_COOKIE: %\n", "DOGWOODELM"],
  ['<property name="password" value="%"/>', "ebony24x"],
  ["CREATE USER app IDENTIFIED BY '%';", "fig25fig"],
  ["user default on >% \n", "gum26gum"],
  ["url: jdbc:db://db/app?password=%&ssl=true", "holly27x"],
])("a secret in %j gets a stand-in", (form, secret) =>
  expect(shared(form.replace("%", secret))).toBe(form.replace("%", "Masked")),
);

test.each([
  ['connect("host=db password=% dbname=app")', "ilex31xx"],
  ['password: str = "%"', "jarrah32"],
  ['os.environ.get("DB_PASSWORD", "%")', "karri33x"],
  ['process.env.DB_PASSWORD ?? "%"', "lime34xx"],
  ['config["password"] = "%"', "mango35x"],
  ['source.setPassword("%");', "neem36xx"],
  ['get(url, auth=("admin", "%"))', "olive37x"],
  ['const given = "ghp_%";', "pecan38_pecan38_pecan"],
])("a secret in the code %j gets a stand-in", (form, secret) =>
  expect(shared(form.replace("%", secret), true)).toBe(form.replace("%", "Masked")),
);

test.each([
  '{"jsonwebtoken": "^9.0.2"}\nencrypt: required\nurl: amqp://guest:guest@mq',
  "password_encryption = scram-sha-256\nssl_key = /etc/tls/server.key\nauth: true\nnum_tokens: 256",
  "# If you lose the password: make another one.\nsecrets: [first]\npartition_key: tenant",
  "server {\n    proxy_pass storefront:3320;\n    grpc_pass grpc://inventory;\n}",
  "POSTGRES_PASSWORD: postgres\nTOKEN: ${FROM_OUTSIDE}\nTOKEN_FILE: tokens.txt",
])("configuration without a secret stays as it is: %j", (text) => expect(shared(text)).toBe(text));

test("in code only a literal is a secret, and it has the same stand-in in every file", () => {
  const code =
    'password = os.environ["PW"]\ndef f(token: str): return "token=" + token + "&x"\nconnect(password=given)';
  expect(shared(code, true)).toBe(code);
  hideInFile("rpc_secret = oak15oak", false);
  const [configured, used] = ["rpc_secret = oak15oak", 'login("oak15oak")'].map((one) => withStandIns(one));
  expect(used).toEqual({ text: `login("${configured?.text.split(" ").at(-1)}")`, names: ["rpc_secret"] });
});

test("a key in hexadecimal or Base64 keeps its length and its prefix, and two keys stay different", () => {
  const [one, other] = ["c0ffee16", "c0ffee17"].map((part) => shared(`rpc_secret=${part.repeat(8)}`));
  expect(one).toMatch(/^rpc_secret=(?=.{64}$)\d+a+$/);
  expect(one).not.toBe(other);
  expect(shared("gossip_key: cGluZTE3cGluZTE3cGluZQ==")).toMatch(/^gossip_key: (?=.{24}$)\d+A+==$/);
  expect(shared(`access_key: GK${"c0ffee18".repeat(3)}`)).toMatch(/^access_key: GK(?=.{24}$)\d+a+$/);
});

test("no line of a private key remains, also inside JSON", () => {
  const lines = ["-----BEGIN EC PRIVATE KEY-----", "Quince18".repeat(8), "Rowan19=", "-----END EC PRIVATE KEY-----"];
  for (const text of [JSON.stringify({ pem: lines.join("\n") }), lines.join("\n")]) {
    expect(shared(text)).not.toMatch(/Quince|Rowan/);
    expect(withStandIns(text).names).toEqual([privateKey]);
  }
});

test.each([
  ["one line is one secret, also if it looks like a pair", "ab=cd\n", ["ab=cd"]],
  ["each line of a login is a secret", "robin\r\ntwo words\n", ["robin", "two words"]],
  ["the keys of JSON stay", '{\n  "user": "robin",\n  "code": "a: b"\n}', ["robin", "a: b"]],
  ["headings and the keys of pairs stay", "[default]\nid = robin\nCODE=wren", ["robin", "wren"]],
  ["the padding of Base64 makes no pair", "-----BEGIN KEY-----\nmadeup==\n-----END KEY-----", ["madeup=="]],
])("in a declared secret file, %s", (_, text, values) => {
  const found = secretsInFile(text).map(({ text: value, index }) => text.slice(index, index + value.length));

  expect(found).toEqual(values);
});

test("a short name of data in Python's bytes is no secret, so code that uses the same word still runs", () => {
  const code = 'field_key = b"handlers"\nserve(handlers=all)';

  expect(shared(code, true)).toBe(code);
});

test("the option -p announces a password only for a client of MySQL", () => {
  const script = "/usr/bin/mysqladmin ping -P3306 -pmarmot\nfind /var/lib/mysql -print";

  expect(recognisedSecretsIn(script, false).map(({ value }) => value)).toEqual(["marmot"]);
});
