// The lookup of single sockets, with real connections on this machine.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect, createServer, type AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { SocketFinder, socketsProgram } from "./socket-finder.js";
import { inodesInTables } from "./proc.js";

const loopback = (port: number) => ({ host: "127.0.0.1", port });

test.runIf(process.platform === "linux")("it finds the same socket as the list in /proc", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const to = loopback((server.address() as AddressInfo).port);
  const client = connect(to);
  onTestFinished(() => {
    client.destroy();
    server.close();
  });
  await once(client, "connect");
  const from = loopback(client.localPort ?? 0);

  const inodes = await new SocketFinder().inodesOf([
    { from, to },
    { from: loopback(1), to },
  ]);

  const ends = [from, to].map(({ port }) => `0100007F:${port.toString(16).toUpperCase().padStart(4, "0")}`);
  const lines = readFileSync("/proc/net/tcp", "utf8").split("\n");
  const listed = lines.find((line) => line.includes(ends.join(" "))) ?? "";
  expect(inodes).toEqual([listed.trim().split(/ +/)[9], "0"]);
  expect(await inodesInTables([{ from, to }])).toEqual(inodes?.slice(0, 1));
});

test("a program that cannot start gives no answer, so that the caller reads /proc", async () => {
  const finder = new SocketFinder(socketsProgram("none"));

  expect(await finder.inodesOf([{ from: loopback(1), to: loopback(2) }])).toBeNull();
});
