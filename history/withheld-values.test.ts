// A value is private unless it is plainly harmless. A private one is masked in logs and gets a stand-in in files, and
// it never changes a plan. All values are made up.
import { afterEach, beforeEach, expect, test } from "vitest";
import { privatePartsOf } from "./harmless-values.js";
import { keepReadable, masked } from "./secrets.js";
import { replaceInFiles, standInOf, withStandIns } from "./stand-ins.js";
import { redacted, redactedValue, withhold } from "./withheld-values.js";
import { forgetSecrets } from "./testing/forget-secrets.js";

afterEach(forgetSecrets);

beforeEach(() => {
  forgetSecrets();
  keepReadable("ledger-db");
});

const variableOf = (line: string) => ({ name: line.split("=")[0] ?? "", value: line.slice(line.indexOf("=") + 1) });

test.each([
  "WORKERS=4",
  "VERBOSE=true",
  "ELECTION=1500",
  "SEGMENT=1048576",
  "CACHE=512mb",
  "RUST_LOG=info",
  "SYNC_MODE=write-through",
  "HTTP_PORT=18231",
  "PEERS=ledger-db:7001,n2:7001",
  "LISTEN=http://0.0.0.0:2379",
  "STATE=/var/lib/data",
  "JAVA_OPTS=-Xmx512m -XX:+UseG1GC",
  "DB_PASSWORD=ledger-db",
])("%s is plainly harmless", (line) => {
  expect(privatePartsOf(variableOf(line))).toEqual([]);
});

test.each([
  ["DOOR=sunflower", ["sunflower"]],
  ["UNLOCK=4711", ["4711"]],
  ["DB_PASSWORD=5000", ["5000"]],
  ["SYNC_MODE=madeup1x7q", ["madeup1x7q"]],
  ["PHRASE=true blue heron", ["true blue heron"]],
  ["UPSTREAM=10.1.2.3", ["10.1.2.3"]],
  ["DB=postgres://shop:a=b;c@ledger-db:5432/orders?sslmode=disable", ["shop", "a=b;c", "orders"]],
  ["DB=host=ledger-db user=robin", ["robin"]],
  ["HOOK=https://chat.example.com/T0/madeup", ["chat.example.com", "T0", "madeup"]],
])("the private parts of %s are %j", (line, parts) => {
  expect(privatePartsOf(variableOf(line)).map(({ text }) => text)).toEqual(parts);
});

const phrase = 'made "up" & wörd/s!';
const base64Of = (text: string): string => Buffer.from(text).toString("base64");

test.each([
  ["as it is", phrase],
  ["in JSON", JSON.stringify(phrase)],
  ["in JSON that has only ASCII", JSON.stringify(phrase).replace("ö", "\\u00f6")],
  ["in a URL", encodeURIComponent(phrase)],
  ["in a form", new URLSearchParams({ a: phrase }).toString().slice(2)],
  ["in hexadecimal", Buffer.from(phrase).toString("hex")],
  ...["", "a:", "abc:"].map((user) => [`in Base64 behind ${user.length} bytes`, base64Of(user + phrase)]),
])("a withheld value is masked %s", (_, printed = "") => {
  withhold({ name: "GREETING", value: phrase });

  expect(redacted(`got ${printed}`)).toMatch(/^got .{0,6}\*\*\*.{0,4}$/);
  expect(redacted(printed, { keepsLength: true })).toHaveLength(printed.length);
});

test("a short value is masked as a word, and not inside another word or a timestamp", () => {
  withhold({ name: "DOOR", value: "wren" });
  withhold({ name: "UNLOCK", value: "8317" });

  expect(redacted("12:00:01.8317 wrench wren a%3Dwren 8317")).toBe("12:00:01.8317 wrench *** a%3D*** ***");
});

test("a withheld value changes neither what a plan records, nor a value or a sentence about one", () => {
  withhold({ name: "UNLOCK", value: "9263" });
  const data = { input: 9263, output: "9263", message: "a get returned 9263" };

  expect(masked("wrong code 9263")).toBe("wrong code 9263");
  expect(redactedValue({ ...data, lines: ["code 9263"] })).toEqual({ ...data, lines: ["code ***"] });
});

test.each([
  ["32 bytes of hex", "0badc0de".repeat(8), /^[\da-f]{64}$/],
  ["a number", "73915", /^1\d{4}$/],
  ["a UUID", "0badc0de-0bad-c0de-0bad-0badc0de0bad", /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/],
  ["the length of a passphrase", "Made up, and exactly of 32 bytes", /^Masked_\w{25}$/],
  ["an IP address", "10.9.8.7", /^192\.0\.2\.\d+$/],
  ["a URL", "amqp://robin:madeup@ledger-db:5672", /^amqp:\/\/masked\d+:masked\d+@ledger-db:5672$/],
])("a stand-in keeps the form of %s", (_, value, form) => {
  const standIn = standInOf({ name: "ANY", value });

  expect(standIn).toMatch(form);
  expect(standIn).not.toBe(value);
});

test("a password has the same stand-in by itself and encoded in a URL", () => {
  const password = standInOf({ name: "DB_PASSWORD", value: "made/up@42" });

  expect(standInOf({ name: "DB", value: "db://root:made%2Fup%4042@ledger-db" })).toBe(
    `db://root:${password}@ledger-db`,
  );
});

test("an ordinary word is replaced where it is a value, and not where it is a keyword or a module", () => {
  const variable = { name: "DB_NAME", value: "pickle" };
  replaceInFiles(variable);
  const code = 'import pickle\nconnect(db="%", url="db://n1/%")\npickle: 1';

  expect(withStandIns(code.replaceAll("%", "pickle")).text).toBe(code.replaceAll("%", standInOf(variable)));
});

test.each([
  ["PIN=1234", ["1234"]],
  ["PIN=4096", ["4096"]],
  ["DB_PW=server", ["server"]],
  ["ERLANG_COOKIE=cluster", ["cluster"]],
  ["BASIC_AUTH=admin:12345", ["admin:12345"]],
  ["DB=postgres://admin:master@ledger-db", ["master"]],
  ["DB=host=ledger-db password=2500", ["2500"]],
  ["DB_AUTH=ledger-db:12345", ["ledger-db:12345"]],
  ["AUTH_ADDR=localhost:7001", []],
  ["SECRET_STORE=ledger-db:7001", []],
  ["INIT_ARGS=--auth=md5", []],
])("a harmless word is private only in the place of a password: %s has the private parts %j", (line, parts) => {
  expect(privatePartsOf(variableOf(line)).map(({ text }) => text)).toEqual(parts);
});

test("a password that is a switch or the name of a service garbles no log", () => {
  withhold({ name: "DB_PASSWORD", value: "true" });
  withhold({ name: "ROOT_PASSWORD", value: "ledger-db" });

  expect(redacted("ledger-db is ready: true")).toBe("ledger-db is ready: true");
});

test("a login whose user and password are the same standard word still agrees with its URL", () => {
  replaceInFiles({ name: "DB_PASSWORD", value: "app" });

  const user = standInOf(variableOf("DB_USER=app"));
  const password = standInOf(variableOf("DB_PASSWORD=app"));
  const url = standInOf(variableOf("DB=db://app:app@ledger-db"));

  expect(password).not.toBe("app");
  expect(url).toBe(`db://${user}:${password}@ledger-db`);
  expect(standInOf(variableOf("STATE=/app/data"))).toBe("/app/data");
});

test("a password of three characters is masked as a word, and another value of that length is not", () => {
  withhold({ name: "DB_PASSWORD", value: "k9z" });
  withhold({ name: "DB", value: "db://root:owl@ledger-db" });
  withhold({ name: "TREE", value: "elm" });

  expect(redacted("elm k9zz bowl owl k9z")).toBe("elm k9zz bowl *** ***");
});

test("a plain word that is glued to -p is masked in a log, and replaced in a file", () => {
  const variable = { name: "DB_PASSWORD", value: "sunflower" };
  withhold(variable);
  replaceInFiles(variable);

  expect(redacted("ping -psunflower")).toBe("ping -p***");
  expect(withStandIns('["ping", "-psunflower"]').text).toBe(`["ping", "-p${standInOf(variable)}"]`);
});

test("a sentence keeps the terms of a verdict that are also arguments, and loses a secret number", () => {
  for (const value of ["linearizable", "power-cut", "primrose"]) withhold({ name: "", value });
  withhold({ name: "PIN", value: "4711" });

  expect(redacted("not linearizable after a power-cut: primrose 4711", { isOwnSentence: true })).toBe(
    "not linearizable after a power-cut: *** ***",
  );
});

test("a plain word gets its stand-in as the default of a variable, and behind -p under any name", () => {
  const password = { name: "DB_PASSWORD", value: "sunflower" };
  const door = { name: "DOOR", value: "wren" };
  replaceInFiles(password);
  replaceInFiles(door);

  expect(withStandIns('A:-sunflower} "ping -pwren"').text).toBe(
    `A:-${standInOf(password)}} "ping -p${standInOf(door)}"`,
  );
});

test("a host for which Minos proposes a consent is readable in that sentence, and in no log", () => {
  withhold(variableOf("DATABASE_URL=postgres://shop:k3Xq9@db.prod.example/orders"));
  withhold(variableOf("CACHE=cache.prod.example:6379"));
  const sentence = "refused db.prod.example:5432; --allow host:db.prod.example:5432,host:cache.prod.example:6379";

  expect(redacted(sentence, { isOwnSentence: true })).toBe(sentence);
  expect(redacted(sentence)).not.toContain("prod.example");
});
