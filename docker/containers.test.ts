// Tests the parsers for ldd, /proc, the engine's port table and labels.
import { expect, test } from "vitest";
import { currentOwner, parseCgroups } from "../cluster/index.js";
import { parseLdd } from "./host-files.js";
import { labelsOf, ownerOf } from "./labels.js";
import { publishedPorts } from "./proxy-container.js";

test("the libraries are those that ldd found, the loader among them and the kernel's own left out", () => {
  const text = [
    "\tlinux-vdso.so.1 (0x00007f02f2a6d000)",
    "\tlibdl.so.2 => /lib/x86_64-linux-gnu/libdl.so.2 (0x00007f02f2a57000)",
    "\t/lib64/ld-linux-x86-64.so.2 (0x00007f02f2a6f000)",
    "\tlibc.musl-x86_64.so.1 => /lib/ld-musl-x86_64.so.1 (0x7f3c5e0f0000)",
    "/opt/plugin.so:",
    "\tlibjvm.so => not found",
    "",
  ].join("\n");
  expect(parseLdd(text)).toEqual([
    "/lib/x86_64-linux-gnu/libdl.so.2",
    "/lib64/ld-linux-x86-64.so.2",
    "/lib/ld-musl-x86_64.so.1",
  ]);
});

test("control groups are read in both versions, joined controllers one by one", () => {
  const text =
    "9:name=systemd:/docker/abc\n4:cpu,cpuacct:/docker/abc\n6:freezer:/docker/f\n0::/system.slice/docker-abc.scope\n";
  expect(Object.fromEntries(parseCgroups(text))).toEqual({
    "name=systemd": "/docker/abc",
    cpu: "/docker/abc",
    cpuacct: "/docker/abc",
    freezer: "/docker/f",
    "": "/system.slice/docker-abc.scope",
  });
});

test("a port published on more than loopback is an error", () => {
  const good = { "22001/tcp": [{ HostIp: "127.0.0.1", HostPort: "40001" }], "8474/tcp": null };
  expect([...publishedPorts(good)]).toEqual([[22_001, 40_001]]);
  for (const HostIp of ["0.0.0.0", "::", ""])
    expect(() => publishedPorts({ "22001/tcp": [{ HostIp, HostPort: "40001" }] })).toThrow(
      "Minos allows only 127.0.0.1",
    );
});

test("an owner is read back from the labels, and labels that lack a part name none", () => {
  const owner = currentOwner();
  const labels = labelsOf({ runId: "r", cluster: "c", owner }, "node");
  expect(ownerOf(labels)).toEqual(owner);
  for (const name of ["minos.owner-pid", "minos.owner-start", "minos.boot-id"]) {
    const { [name]: _, ...rest } = labels;
    expect(ownerOf(rest)).toBeNull();
  }
  expect(ownerOf({ ...labels, "minos.owner-pid": "1; rm" })).toBeNull();
  expect(ownerOf(null)).toBeNull();
});
