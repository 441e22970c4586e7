// Shows that pid, start time and boot id together decide whether an owner is alive.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished, test, vi } from "vitest";
import { currentOwner, fateOf, formatOwner, mayLive, parseOwner, reasonToKeepRun, startTimeOf } from "./ownership.js";

test("this process lives, and another start time or boot of the same pid does not", () => {
  const owner = currentOwner();
  expect(mayLive(owner)).toBe(true);
  expect(mayLive({ ...owner, startTime: `${owner.startTime}1` })).toBe(false);
  expect(mayLive({ ...owner, bootId: "another boot" })).toBe(false);
});

test("a process that ended does not live", async () => {
  const child = spawn(process.execPath, ["-e", "setInterval(() => {}, 1000)"]);
  await once(child, "spawn");
  const { pid } = child;
  if (pid === undefined) throw new Error("no pid");
  const startTime = startTimeOf(pid);
  expect(startTime).not.toBeNull();
  const owner = { ...currentOwner(), pid, startTime: startTime ?? "" };
  expect(mayLive(owner)).toBe(true);
  child.kill("SIGKILL");
  await once(child, "exit");
  expect(mayLive(owner)).toBe(false);
});

test("an owner survives being written and read, and other text is not an owner", () => {
  const owner = currentOwner();
  expect(parseOwner(formatOwner(owner))).toEqual(owner);
  for (const text of ["", "null", "{}", '{"pid":"1","startTime":"2","bootId":"3"}', "[1]"])
    expect(parseOwner(text)).toBeNull();
});

test("an owner on another machine may live, until the user says that its run has ended", () => {
  const owner = { ...currentOwner(), bootId: "another boot", place: "0badcafe_4026531836_0000" };
  expect(reasonToKeepRun("r1", owner)).toBe(
    `its owner, process ${process.pid} of another machine or container, may be alive; if it has ended: minos clean --ended r1`,
  );
  expect(reasonToKeepRun("r1", owner, ["r1"])).toBeNull();
  expect(reasonToKeepRun("r1", currentOwner(), ["r1"])).toBe(`its owner, process ${process.pid}, is still running`);
});

test("an owner without a place is looked for here", () => {
  const { place: _, ...owner } = currentOwner();
  expect([fateOf(owner).is, fateOf({ ...owner, startTime: "1" }).is]).toEqual(["alive", "dead"]);
});

test("an owner may live if /proc conceals its process, but the kernel says that another user has its pid", () => {
  const owner = { ...currentOwner(), pid: 2 ** 30 };
  expect(fateOf(owner).is).toBe("dead");

  const kill = vi.spyOn(process, "kill").mockImplementation(() => {
    throw Object.assign(new Error("not permitted"), { code: "EPERM" });
  });
  onTestFinished(() => kill.mockRestore());

  expect(fateOf(owner).is).toBe("hidden");
});
