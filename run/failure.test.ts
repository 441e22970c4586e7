// Whoever is not Minos never gets the exit code of a crash, and is named.
import { expect, test } from "vitest";
import { ClusterError, type DeterministicClient, type DeterministicSystem } from "../cluster/index.js";
import { faults } from "../nemesis/index.js";
import { simulation } from "../extensions/simulation/cluster/index.js";
import { store } from "../system/index.js";
import { allWorkloads } from "../workloads/index.js";
import { failureOf } from "./failure.js";
import { prepare } from "./prepare/prepare.js";
import { simulate } from "../extensions/simulation/run/simulate.js";
import { deterministicOf } from "../extensions/simulation/index.js";

const system = await store();
const sound = await deterministicOf(system);
const workload = allWorkloads().get("register");
if (workload === undefined) throw new Error("there is no workload register");
const load = { timeLimitMs: 1_000, ratePerS: 5 };
const prepared = await prepare({
  system,
  on: simulation(),
  workload,
  nemesis: faults("none"),
  nodes: 3,
  seed: 1,
  load,
});

function boom(): never {
  throw new Error("boom");
}
const withClient = (handle: () => unknown) => ({ createClient: () => ({ handle }) as DeterministicClient });
const answering = (reply: unknown) => withClient(() => [{ type: "complete", reply }]);

test.each<[string, Partial<DeterministicSystem>, string]>([
  ["a node that ends while it boots", { createNode: boom }, "n1 ended while it booted"],
  ["a client that does not open", { createClient: boom }, "the client threw `boom`"],
  ["a client that throws", withClient(boom), "the client threw `boom`"],
  ["a client that returns nothing", withClient(() => undefined), "the client answered `undefined`"],
  ["a client with a wrong outcome", answering({ outcome: "fine" }), '"outcome":"fine"'],
  ["a client that answers without a call", answering({ outcome: "ok", error: null }), "never called"],
  ["a client that never answers", withClient(() => []), "the client gave no answer"],
])("%s is the system's failure", async (_, change, message) => {
  const failed = await simulate({ ...prepared, deterministic: { ...sound, ...change } }).catch(failureOf);
  expect(failed).toMatchObject({ code: "system", exitCode: 2, message: expect.stringContaining(message) as string });
});

const thrownAt = (place: string): Error =>
  Object.assign(new Error("boom"), { stack: `Error: boom\n    at f (${place})` });

test.each([
  ["no engine", new ClusterError("no engine"), 2],
  ["a full disk", Object.assign(new Error("write"), { code: "ENOSPC" }), 2],
  ["an error in a patched build", thrownAt("file:///elsewhere/build/simulation.js:7:1"), 2],
  ["an error in a package of Minos", thrownAt("/elsewhere/node_modules/yaml/index.js:7:1"), 255],
  ["an error in Minos", new TypeError("boom"), 255],
])("%s: exit code", (_, error, exitCode) => {
  expect(failureOf(error).exitCode).toBe(exitCode);
});
