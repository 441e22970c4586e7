// Tests what a dry run makes of manifests that would reach beyond their namespace, or whose roles are hard to guess.
// The images of these manifests do not exist.
import { resolve } from "node:path";
import { expect, test, vi } from "vitest";
import { folderWith } from "../../../cli/testing/perform.js";
import { readManifests } from "./read.js";

const pathOf = (name: string): string => resolve("extensions/kubernetes/manifests/testing/dry-runs", name);

/** Returns the exit code and all output of a dry run, with its wrapped lines joined again. */
async function dryRun(files: readonly string[], ...options: readonly string[]) {
  const args = ["run", "--kubernetes", files.map(pathOf).join(","), "--dry-run", ...options];
  const { code, out, err } = await folderWith({}).minos(...args);
  return { code, text: `${out} ${err}`.replaceAll(/\s+/g, " ") };
}

const createdFrom = (...files: readonly string[]): string =>
  JSON.stringify(readManifests(files.map(pathOf)).objectsIn("run"));

test("objects and annotations that act outside the namespace are left out, and named", async () => {
  const { text } = await dryRun(["db.yaml", "outward.yaml"]);

  expect(text).toContain("(--allow kind:TargetGroupBinding makes it): TargetGroupBinding db");
  expect(text).toContain("(--allow kind:DNSEndpoint makes it): DNSEndpoint db");
  expect(text).toContain("(--allow annotation:NAME keeps one): kubed.appscode.com/sync");
  expect(createdFrom("db.yaml", "outward.yaml")).not.toMatch(/TargetGroupBinding|DNSEndpoint|kubed/);
});

test("a queue on a shared broker is made only with a consent", async () => {
  const without = await dryRun(["a-queue-on-shared-broker.yaml"]);
  const withConsent = await dryRun(["a-queue-on-shared-broker.yaml"], "--allow", "kind:Queue");

  expect(without.text).toContain("left out, because it may act outside the run (--allow kind:Queue makes it)");
  expect(createdFrom("a-queue-on-shared-broker.yaml")).not.toContain("open-invoices");
  expect(withConsent.text).toContain("Queue open-invoices");
  expect(withConsent.text).not.toContain("left out");
});

test.each([
  ["db.yaml", "db-0.db.run:7000,db-1.db.run:7000,db-2.db.run:7000"],
  ["b-peers-in-old-namespace.yaml", "ledger-0.ledger.run:2380,ledger-1.ledger.run:2380,ledger-2.ledger.run:2380"],
])("the short names of the peers in %s lead into the run's namespace", (file, peers) => {
  expect(createdFrom(file)).toContain(peers);
});

test.each([
  [
    "names the hosts outside",
    "c-database-outside.yaml",
    "cannot reach them without --allow host:NAME[:PORT]: forum.eu-1.databases.example, cache.platform:6379",
  ],
  [
    "gives the clients to the web servers, and not to their pool",
    "g-pool-behind-the-web.yaml",
    "gets requests and faults: web-1, web-2 (",
  ],
  [
    "gives faults to receivers that no webhook configuration names",
    "h-webhook-receiver.yaml",
    "gets only faults: hub-webhook-receiver-1, hub-webhook-receiver-2, hub-webhook-receiver-3 (",
  ],
  [
    "accepts one name for two kinds",
    "i-one-name-for-two-kinds.yaml",
    "gets requests and faults: library-elasticsearch-1, library-elasticsearch-2, library-elasticsearch-3 (",
  ],
  [
    "names a missing Secret",
    "l-missing-secret.yaml",
    "missing unless a job or an operator makes it: Secret notes-login",
  ],
])("a dry run %s", async (_, file, expected) => {
  expect(await dryRun([file])).toEqual({ code: 0, text: expect.stringContaining(expected) as string });
});

test("the passwords of a custom resource are masked like that of a Secret", async () => {
  vi.stubEnv("FROM", pathOf("passwords.yaml"));

  const { text } = await dryRun(["db.yaml", "passwords.yaml"], "--client", `python3 ${pathOf("prints.py")}`);

  expect(text).toContain("*** *** ***");
  expect(text).not.toContain("madeup");
});
