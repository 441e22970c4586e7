// Tests how roles are parsed, assigned to nodes and replaced in faults.
import { describe, expect, test } from "vitest";
import { nodeName, nodeNames } from "../../cluster/index.js";
import { createRandom } from "../../common/index.js";
import type { Fault } from "./index.js";
import { assignRoles, groupOfRoles, withRolesResolved, roleName, roleOf, groupsDisturbed } from "./roles.js";

const members = nodeNames(3);
const layout = { group: 1, members };
const timed = { at_ms: 0, for_ms: 100, glitch: true } as const;
const cut: Fault = {
  kind: "partition",
  shape: "custom",
  mode: "drop",
  links: ["role-1-of-1>role-2-of-1", "n6>role-3-of-1"],
  ...timed,
};
const kill: Fault = { kind: "kill", target: { by: "name", nodes: ["role-1-of-1", "n6"] }, ...timed };

test("a role's name parses, and a node's name does not", () => {
  for (const role of [
    { group: 0, place: 1 },
    { group: 12, place: 5 },
  ])
    expect(roleOf(roleName(role))).toEqual(role);
  for (const name of ["n1", "role-0-of-1", "role-1-of", "role-1-of-1-2", "leader"]) expect(roleOf(name)).toBeNull();
});

test("the leader gets the first role, and the seed assigns the others", () => {
  const casts = Array.from({ length: 20 }, (_, seed) =>
    assignRoles(layout, nodeName("n2"), createRandom(seed, "roles")),
  );
  for (const cast of casts) {
    expect(cast.get("role-1-of-1")).toBe("n2");
    expect([...cast.values()].toSorted()).toEqual(members);
  }
  expect(new Set(casts.map((cast) => cast.get("role-2-of-1")))).toEqual(new Set(["n1", "n3"]));
});

describe("a fault", () => {
  const cast = new Map([
    ["role-1-of-1", nodeName("n2")],
    ["role-2-of-1", nodeName("n1")],
    ["role-3-of-1", nodeName("n3")],
  ]);

  test("means the nodes that play its roles", () => {
    expect(withRolesResolved(cut, cast)).toEqual({ ...cut, links: ["n2>n1", "n6>n3"] });
    expect(withRolesResolved(kill, cast)).toEqual({ ...kill, target: { by: "name", nodes: ["n2", "n6"] } });
  });

  test("without roles stays as it is, and needs no cast", () => {
    const plain: Fault = { kind: "pause", target: { by: "leader", group: 1 }, ...timed };
    expect([cut, kill, plain].map(groupOfRoles)).toEqual([1, 1, null]);
    expect(withRolesResolved(plain, cast)).toEqual(plain);
  });

  test("disturbs the group whose roles it names", () => {
    const groups = [{ group: 0, members: nodeNames(6).slice(3) }, layout];
    const only: Fault = { kind: "kill", target: { by: "name", nodes: ["role-2-of-1"] }, ...timed };
    expect(groupsDisturbed(only, groups)).toEqual(new Set([1]));
    expect(groupsDisturbed(cut, groups)).toEqual(new Set([0, 1]));
  });
});
