// What `minos systems` prints and refuses.
import { expect, test } from "vitest";
import { expectOneDocument } from "../cli/testing/one-document.js";
import { perform } from "../cli/testing/perform.js";

test("`systems` names each system's settings and how to install it", async () => {
  const { out, code } = await perform(["systems", "etcd"]);
  expect(out).toContain("reads=linearizable|serializable");
  expect(out).toContain("apt-get install etcd-server");
  expect(code).toBe(0);
});

test("`systems NAME` gives the command that installs a version", async () => {
  expect((await perform(["systems", "zookeeper"])).out).toMatch(/minos systems zookeeper --install [\d.]+\n/);
});

test("`systems --install` without a system is refused, and lists nothing", async () => {
  expect(await perform(["systems", "--install", "etcd"])).toMatchObject({ code: 254, out: "" });
});

test("`systems NAME` says which faults the system takes, and why not the others", async () => {
  const text = (await perform(["systems", "etcd"])).out.replaceAll(/\s+/g, " ");
  expect(text).toMatch(/faults kill, /);
  expect(text).toMatch(/unsupported duplicate-requests \(the system does not say/);
  const { systems } = JSON.parse((await perform(["systems", "zookeeper", "--json"])).out) as Record<string, unknown>;
  const packetLoss = { local: expect.stringContaining("share one network") as string, docker: null };
  expect(systems).toMatchObject([
    { faults: { "clock-jump": { local: null, docker: null }, "packet-loss": packetLoss } },
  ]);
});

test("minos systems --json: bad usage is its one document", async () => {
  await expectOneDocument("systems", ["missing"]);
});
