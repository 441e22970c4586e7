// Shows what the names outside a project mean to its containers, and which hosts a dry run names.
import { expect, test } from "vitest";
import type { Model, Service } from "../file/model.js";
import type { AllowedHost } from "./allowed-hosts.js";
import { describeMentionedHosts } from "./mentioned-hosts.js";
import { answerTo, type Question } from "./name-server.js";
import { settleNames } from "./project-names.js";
import { nameServerAddress } from "./project-rules.js";

const modelOf = (app: Service): Model => ({
  name: "shop",
  services: { app, db: { networks: { back: { aliases: ["db.shop.example"] } } } },
});

async function settled(app: Service, ...allowedHosts: readonly AllowedHost[]) {
  const lookedUp: string[] = [];
  const names = await settleNames(modelOf(app), {
    allowedHosts,
    played: [{ hostname: "smtp.example", host: "192.0.2.1", port: 25, protocol: "smtp" }],
    ranges: [{ subnet: "10.208.0.0/24", gateway: "10.208.0.1", broadcast: "10.208.0.255" }],
    findHostGateway: async () => "172.17.0.1",
    lookUp: async (name) => {
      lookedUp.push(name);
      return name === "cdn.example" ? ["192.0.2.80"] : [];
    },
  });
  return { ...names, lookedUp, fields: names.fieldsOf(app) };
}

test("only an allowed name is looked up, and each other one gets an address that tells the name", async () => {
  const { book, open, lookedUp } = await settled({}, { host: "cdn.example", port: 443 });

  const addresses = ["pay.example", "mail.example", "pay.example"].flatMap((name) => book.lookUp(name) ?? []);

  expect(addresses.map((address) => book.nameAt(address))).toEqual(["pay.example", "mail.example", "pay.example"]);
  expect(book.lookUp("cdn.example")).toEqual(["192.0.2.80"]);
  expect(open).toEqual([{ address: "192.0.2.80", port: 443 }]);
  expect(lookedUp).toEqual(["cdn.example"]);
});

test.each(["cache", "db.shop.example", "1.0.208.10.in-addr.arpa", "gone.example"])(
  "%s does not exist",
  async (name) => {
    const { book, allowed } = await settled({}, { host: "gone.example", port: null });

    expect(book.lookUp(name)).toBeNull();
    expect(allowed.get("gone.example")).toEqual([]);
  },
);

test("of two names for this machine in extra_hosts, a consent opens only its own", async () => {
  const extraHosts = ["pay.example=host-gateway", "mail.example:host-gateway", "own=10.208.0.7", "host=10.208.0.1"];

  const { fields, lookedUp } = await settled({ extra_hosts: extraHosts }, { host: "mail.example", port: 25 });

  expect(fields["extra_hosts"]).toEqual([
    "pay.example:198.51.100.1",
    "mail.example:172.17.0.1",
    "own:10.208.0.7",
    "host:198.51.100.2",
    "smtp.example:192.0.2.1",
  ]);
  expect(lookedUp).toEqual([]);
});

test("this machine has one name in all networks, under which a consent opens its port", async () => {
  const { nameAt, open, lookedUp } = await settled({}, { host: "host-gateway", port: 5432 });

  expect(nameAt("10.208.0.1")).toBe("host-gateway");
  expect(open).toEqual(["10.208.0.1", "172.17.0.1"].map((address) => ({ address, port: 5432 })));
  expect(lookedUp).toEqual([]);
});

test.each([
  [undefined, [nameServerAddress]],
  [["192.0.2.8", "192.0.2.9"], [nameServerAddress]],
  [["127.0.0.11"], [nameServerAddress]],
  [["127.0.0.1"], ["127.0.0.1"]],
  [["10.208.0.1"], [nameServerAddress]],
  [
    ["10.208.0.2", "192.0.2.8"],
    ["10.208.0.2", nameServerAddress],
  ],
])("a service with the name servers %j asks %j", async (dns, servers) => {
  expect((await settled({ dns })).fields["dns"]).toEqual(servers);
});

const nameInHex = "03506179076578616d706c6500";

/** A query with the id 0x1234 for `Pay.example`, which asks for recursion. */
const queryOfType = (type: string): Buffer =>
  Buffer.from(`123401000001000000000000 ${nameInHex} ${type} 0001`.replaceAll(" ", ""), "hex");

test.each([
  ["an address", "0001", ["198.51.100.1"], "81800001000100000000", `${nameInHex}000100010000003c0004c6336401`],
  ["an IPv6 address", "001c", ["198.51.100.1"], "81800001000000000000", ""],
  ["a name that does not exist", "0001", null, "81830001000000000000", ""],
])("the name server answers a query for %s", (_, type, addresses, header, records) => {
  const query = queryOfType(type);

  const answer = answerTo(query, ({ name }: Question) => (name === "pay.example" ? addresses : []));

  expect(answer?.toString("hex")).toBe(`1234${header}${query.toString("hex", 12)}${records}`);
});

test("an answer has as many addresses as fit into 512 bytes", () => {
  const addresses = Array.from({ length: 40 }, (_, index) => `192.0.2.${index}`);

  expect(answerTo(queryOfType("0001"), () => addresses)).toHaveLength(29 + 17 * 27);
});

test("the name server ignores a query that is cut short anywhere", () => {
  const query = queryOfType("0001");

  for (let length = 0; length < query.length; length++)
    expect(answerTo(query.subarray(0, length), () => [])).toBeNull();
});

const notesOn = (environment: Record<string, string>, ...allowedHosts: readonly AllowedHost[]) =>
  describeMentionedHosts(modelOf({ environment }), { allowedHosts, outside: { mocks: [], played: [] } });

test.each([
  ["DATABASE_URL", "postgres://app:se.cr/et@db.prod.example/app", "db.prod.example"],
  ["STORE", "jdbc:mysql://a.example:3306,192.0.2.9:3306/app", "a.example:3306,192.0.2.9:3306"],
  ["DSN", "host=db.prod.example password=x.y", "db.prod.example"],
  ["KAFKA_BROKERS", "db:9092,kafka.example:9092", "kafka.example:9092"],
  ["PGHOST", "db.prod.example", "db.prod.example"],
  ["API", "http://host.docker.internal:8080", "host.docker.internal:8080"],
])("the variable %s=%s points outside, at %s", (variable, value, hosts) => {
  expect(notesOn({ [variable]: value }).map((note) => note.split(" ").at(-1)?.replaceAll("host:", ""))).toEqual([
    hosts,
  ]);
});

test("for a host that Minos can play, the note proposes that, and no consent", () => {
  expect(notesOn({ SMTP_HOST: "smtp.mail.example", SMTP_PORT: "587", PAY_URL: "https://pay.example/v1" })).toEqual([
    "the variables name providers, which the services cannot reach; to let Minos answer in a provider's place, " +
      'add outside: ["https://pay.example", "smtp://smtp.mail.example:587"] to x-minos',
  ]);
});

test("a service in the network of this machine is called unsealed, with its sidecar, and its hosts are not called closed", () => {
  const services = {
    app: { network_mode: "host", environment: { URL: "https://pay.example" } },
    sidecar: { network_mode: "service:app" },
    job: { network_mode: "bridge" },
  };

  const notes = describeMentionedHosts(
    { name: "shop", services },
    { allowedHosts: [], outside: { mocks: [], played: [] } },
  );

  expect(notes).toEqual(
    ["app", "sidecar"].map(
      (name) => expect.stringMatching(`^${name} is not sealed, because of network_mode: host`) as unknown,
    ),
  );
});

test("addresses inside the project, files and allowed hosts are not called closed", () => {
  const inside = { A_URL: "redis://db:6379", B_URL: "http://db.shop.example", HOST: "0.0.0.0", CONFIG: "app.conf" };

  expect(notesOn(inside)).toEqual([]);
  expect(notesOn({ URL: "https://cdn.example" }, { host: "cdn.example", port: 443 })).toEqual([
    "the services can reach hosts outside the run, because of --allow host:cdn.example:443",
  ]);
});
