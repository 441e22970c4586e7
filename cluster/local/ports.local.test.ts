// Shows that ports are drawn where the kernel does not hand them out by itself, that two leases
// never share one, and that a port in use is skipped. The registry is in a directory of its own
// here.
import { mkdtempSync, rmSync, readdirSync } from "node:fs";
import { createServer, Server } from "node:net";
import { once } from "node:events";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { privateFolder } from "../index.js";
import { isFree, leasePorts, rangeOutside } from "./ports.js";

const before = process.env["TMPDIR"];
let directory = "";
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), "minos-ports-"));
  process.env["TMPDIR"] = directory;
});
afterAll(() => {
  if (before === undefined) delete process.env["TMPDIR"];
  else process.env["TMPDIR"] = before;
  rmSync(directory, { recursive: true });
});

/**
 * Lets each port seem free without binding it. This registry lacks the claims of the machine's other runs, so a real
 * attempt could take a port just when one of their nodes starts.
 */
function bindNothing(): void {
  const listen = vi.spyOn(Server.prototype, "listen").mockImplementation(function (this: Server, _, onListening) {
    onListening?.();
    return this;
  });
  onTestFinished(() => listen.mockRestore());
}

test("the range lies below or above the ephemeral one, whichever is larger, and gives up only when neither is enough", () => {
  expect(rangeOutside({ from: 32_768, to: 60_999 })).toEqual({ from: 12_288, to: 32_767 });
  expect(rangeOutside({ from: 10_000, to: 20_000 })).toEqual({ from: 20_001, to: 65_535 });
  expect(rangeOutside({ from: 1_024, to: 65_535 })).toEqual({ from: 12_288, to: 65_535 });
});

test("two leases share no port, and what is released leaves no claim", async () => {
  bindNothing();

  const [a, b] = await Promise.all([leasePorts(70), leasePorts(70)]);
  expect(new Set([...a.ports, ...b.ports]).size).toBe(140);
  a.release();
  b.release();
  expect(readdirSync(join(privateFolder(), "ports"))).toEqual([]);
});

test("a port with a listener is not free", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = server.address();
  if (address === null || typeof address === "string") throw new Error("no port");
  expect(await isFree(address.port)).toBe(false);
  server.close();
  await once(server, "close");
  expect(await isFree(address.port)).toBe(true);
});

test("more ports than there are is a clear error that claims nothing", async () => {
  bindNothing();

  await expect(leasePorts(100_000)).rejects.toThrow(/only \d+ of the 100000 ports that this run needs are free/);
  expect(readdirSync(join(privateFolder(), "ports"))).toEqual([]);
});
