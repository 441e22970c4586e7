// Which rights a container borrows for its boots, and which steps undo the loan.
import { expect, test } from "vitest";
import { lendBootRights, type ContainerRights } from "./boot-rights.js";

const plain: ContainerRights = { CapAdd: [], CapDrop: [], SecurityOpt: [], Privileged: false, sharesProcesses: false };

test("a plain container borrows CAP_SYS_ADMIN, and gets back the refusals of the default seccomp profile", () => {
  expect(lendBootRights(plain)).toEqual({ CapAdd: ["SYS_ADMIN"], CapDrop: [], SecurityOpt: [], undo: "admin,filter" });
});

test("a container without any rights has none once the loan is undone", () => {
  const loan = lendBootRights({ ...plain, CapDrop: ["ALL"], SecurityOpt: ["no-new-privileges:true"] });

  expect(loan).toEqual({
    CapAdd: ["SYS_ADMIN", "SETPCAP"],
    CapDrop: ["ALL"],
    SecurityOpt: [],
    undo: "admin,setpcap,filter,no-new-privs",
  });
});

test("a container with a seccomp profile of its own gets no second filter", () => {
  expect(lendBootRights({ ...plain, SecurityOpt: ["seccomp:unconfined"] }).undo).toBe("admin");
});

test.each<[string, Partial<ContainerRights>]>([
  ["is privileged", { Privileged: true }],
  ["has added the capability", { CapAdd: ["cap_sys_admin"] }],
  ["has added all capabilities", { CapAdd: ["ALL"] }],
])("a container that %s borrows nothing, and keeps what it has", (_, rights) => {
  expect(lendBootRights({ ...plain, ...rights })).toMatchObject({ CapAdd: rights.CapAdd ?? [], undo: "-" });
});

test.each<[string, Partial<ContainerRights>]>([
  ["may trace processes", { CapAdd: ["SYS_PTRACE"] }],
  ["shares its processes", { sharesProcesses: true }],
])("a container that %s is lent nothing, because its programs could keep the loan", (_, rights) => {
  const loan = lendBootRights({ ...plain, SecurityOpt: ["no-new-privileges"], ...rights });

  expect(loan).toEqual({ CapAdd: rights.CapAdd ?? [], CapDrop: [], SecurityOpt: ["no-new-privileges"], undo: "-" });
});
