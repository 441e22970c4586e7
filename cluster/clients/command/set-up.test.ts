// What the user learns when a system that has just started does not serve its client.
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { nodeName, nodeNames, type SystemFailed } from "../../index.js";
import { inVirtualTime } from "../../../test/testing/clock.js";
import { temporaryFolder } from "../../../test/testing/minos.js";
import { CommandClients } from "./clients.js";
import { systemOfClient } from "./system.js";
import { clientsOf, described, scripted } from "./testing/scripted.js";

const services = { "app-1": "app", "app-2": "app", db: "db" };

/** Only the node `serving` takes connections. */
async function failureWith(servers: readonly string[], serving: string) {
  const refuses = (request: Readonly<Record<string, unknown>>) =>
    request["f"] === "open" && request["node"] !== serving;
  const { start } = scripted((request) => (refuses(request) ? { fail: "refused" } : undefined));
  const system = { ...systemOfClient("tested", described), services, servers: servers.map(nodeName) };
  const nodes = Object.keys(services).map(nodeName);
  const directory = temporaryFolder();
  const site = { system, nodes, directory, start, runId: "run", addresses: () => new Map(), emit: () => undefined };
  const clients = new CommandClients(
    described,
    { ...site, logOf: (node) => join("logs", node) },
    { givesStatus: true },
  );
  onTestFinished(() => inVirtualTime(clients.close()));
  const beganMs = performance.now();
  const failed = clients.setUp(new AbortController().signal).catch((error: unknown) => error);
  const { message, hint } = (await inVirtualTime(failed)) as SystemFailed;
  return { message, hint, seconds: Math.round((performance.now() - beganMs) / 1000) };
}

test("a replica that does not serve has the whole boot time, and is named with its log", async () => {
  expect(await failureWith(["app-1", "app-2"], "app-1")).toEqual({
    message: "the system did not serve the client within 60 s: app-2: open: refused",
    hint: "the log of app-2 is logs/app-2",
    seconds: 60,
  });
});

test.each([[["db"]], [["db", "app-1"]]])(
  "if %j get clients and another tier serves, the boot fails early",
  async (servers) => {
    expect(await failureWith(servers, "app-1")).toEqual({
      message: "the system did not serve the client, although app-1 did: db: open: refused",
      hint: "if app-1 should get the clients, add --serve app-1; otherwise raise x-minos.boot_timeout; the log of db is logs/db",
      seconds: 20,
    });
  },
);

test.each([
  ["at no node if its open succeeds everywhere", "", []],
  ["where its open succeeds, if that fails elsewhere", "n2", ["n1"]],
])("a client without a read counts as served %s", async (_, refusing, expected) => {
  const { clients } = clientsOf(
    ({ f, node }) => (f === "open" && node === refusing ? { fail: "refused" } : undefined),
    {
      functions: ["submit"],
    },
  );

  expect(await inVirtualTime(clients.serving(nodeNames(2)))).toEqual(expected);
});
