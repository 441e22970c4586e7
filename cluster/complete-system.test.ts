// Shows what each default of a description is, and that none of them promises anything on the user's behalf.
import { expect, test } from "vitest";
import { askStatus } from "./clients/ask-status.js";
import { completeLaunch, completeSystem } from "./complete-system.js";
import type { Membership } from "./membership.js";
import { nodeName, nodeNames } from "./names.js";
import { sharesAddresses } from "./real/topology.js";
import type { SystemDescription } from "./system.js";

const nodes = nodeNames(3);
const node = nodeName("n2");
const launch = { program: { kind: "executable", path: "server" }, args: [] } as const;
const shortest: SystemDescription = {
  name: "short",
  functions: ["get", "put"],
  timing: { electionTimeoutMs: 500 },
  launch: () => launch,
  status: async () => ({}),
  connect: () => Promise.reject(new Error("unused")),
};

function statusFor(answer: unknown, fields: Partial<SystemDescription> = {}) {
  const system = completeSystem({ ...shortest, status: async () => answer as object, ...fields });
  return askStatus({ system, node, nodes, admin: { host: "", port: 0 }, signal: new AbortController().signal });
}

test("the defaults are those of a plain server", () => {
  expect(completeSystem(shortest)).toMatchObject({
    version: "",
    buildHash: null,
    initialValue: null,
    stopSignal: "SIGTERM",
    crashPatterns: [],
    timing: { electionTimeoutMs: 500, bootTimeoutMs: 60_000 },
  });
});

test("no default claims that the system survives a fault, or elects leaders", () => {
  const system = completeSystem(shortest);

  expect(system.wipedNodeMayRejoin).toBe(false);
  for (const promise of ["rejectsWipedNodes", "claimsDurability", "clockTolerance", "repeatsRequests", "electsLeaders"])
    expect(system).not.toHaveProperty(promise);
});

test("nodes may pass addresses on, unless the description says that they do not", () => {
  expect(sharesAddresses(completeSystem(shortest))).toBe(true);
  expect(sharesAddresses(completeSystem({ ...shortest, peerAddressing: "per-observer" }))).toBe(false);
});

test("an initial value that is falsy is kept", () => {
  expect(completeSystem({ ...shortest, initialValue: 0 }).initialValue).toBe(0);
});

test("without groupOfKey there are three nodes, and several groups are refused", () => {
  const system = completeSystem({ ...shortest, refuses: (count) => (count > 6 ? "too many" : null) });

  expect(system.defaults).toEqual({ nodes: 3 });
  expect(system.refuses(5, 5)).toBeNull();
  expect(system.refuses(6, 3)).toContain("no `groupOfKey`");
  expect(system.refuses(7, 7)).toBe("too many");
});

test("with groupOfKey, the sizes are left to the description", () => {
  const system = completeSystem({ ...shortest, groupOfKey: () => 1 });

  expect(system.defaults).toBeUndefined();
  expect(system.refuses(6, 3)).toBeNull();
});

test("completing a system again changes nothing", async () => {
  const system = completeSystem(completeSystem(shortest));

  expect(system.refuses(6, 3)).not.toBeNull();
  expect(await statusFor(null, { status: system.status, groupOfKey: system.groupOfKey })).toMatchObject({ node });
});

test("an instance of a class keeps its methods, getters and private fields through a spread", () => {
  class Description {
    readonly #maxNodes = 5;
    get version(): string {
      return `up to ${this.#maxNodes}`;
    }
    refuses(count: number): string | null {
      return count > this.#maxNodes ? "too many" : null;
    }
  }

  const system = { ...completeSystem(Object.assign(new Description(), shortest)) };

  expect(system.version).toBe("up to 5");
  expect(system.refuses(7, 7)).toBe("too many");
});

test("a short status reports only what it says, so Minos checks no ballot and no index", async () => {
  expect(await statusFor({ leader: "n1" })).toEqual({
    node,
    ready: true,
    groups: [{ group: 0, members: nodes, leader: "n1" }],
  });
  expect(await statusFor({ ready: false })).toMatchObject({ ready: false });
});

test.each([
  ["no answer", undefined, {}, "undefined in place of a status"],
  ["a misspelt field", { redy: false }, {}, 'unknown field "redy"'],
  ["a readiness that was not found", { ready: undefined }, {}, "neither true nor false"],
  ["an HTTP response", new Response(), {}, "`node: undefined`"],
  [
    "a short status of a system whose members change",
    {},
    { membership: {} as Membership },
    "must report the `members`",
  ],
  ["a short status of a system with groups", {}, { groupOfKey: () => 1 }, "`node: undefined`"],
])("%s does not pass for a ready node", async (_, answer, fields, message) => {
  await expect(statusFor(answer, fields)).rejects.toThrow(message);
});

test("a launch needs no environment and no files, but may not misspell them", () => {
  const misspelt = { ...launch, env: { SYNC: "always" } };

  expect(completeLaunch(launch)).toEqual({ ...launch, environment: {}, files: [] });
  expect(() => completeLaunch(misspelt)).toThrow('unknown field "env"');
});
