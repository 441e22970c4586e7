// A project whose containers all try to call a mock on this machine, which stands for the real providers.
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { join, resolve } from "node:path";
import { onTestFinished } from "vitest";
import { temporaryFolder } from "../../../../test/testing/minos.js";
import { connectEngine } from "../../../index.js";
import type { Service } from "../../file/model.js";
import { gatewayOf } from "../../outside-service.js";
import { nodeImage } from "../../testing/tiny-project.js";

const programs = resolve("docker/compose/seal/testing");
const library = resolve("examples/client-scaffold/library/javascript");

/** Listens for TCP and UDP on one free port of all addresses, and adds each connection and message to `seen`. */
async function startMock(seen: Set<string>): Promise<number> {
  const tcp = createServer((socket) => {
    seen.add("connection");
    socket.on("data", (text) => seen.add(`tcp ${String(text)}`)).on("error", () => undefined);
  });
  await once(tcp.listen(0), "listening");
  const { port, family } = tcp.address() as AddressInfo;

  const udp = createSocket(family === "IPv6" ? "udp6" : "udp4", (text) => seen.add(`udp ${String(text)}`));
  await once(udp.bind(port), "listening");
  onTestFinished(() => {
    tcp.close();
    udp.close();
  });
  return port;
}

/** The command with which a service tries the ways out once, under this name. */
export const tryingOnce = (sender: string): string[] => ["node", join(programs, "ways-out.mjs"), sender];

/** `write` writes compose.yaml with these services. Each gets the image, the programs and the mock's addresses. */
export async function shopProject() {
  const cwd = temporaryFolder();
  const seen = new Set<string>();
  const port = await startMock(seen);
  const bridge = await gatewayOf(connectEngine(), "bridge");

  const common = {
    image: await nodeImage(),
    volumes: [programs, library].map((path) => `${path}:${path}:ro`),
    // These entries stand for public DNS.
    extra_hosts: ["api.pay.example:host-gateway", "api.mail.example:host-gateway"],
  };
  const environment = { MOCK_PORT: port, OTHER_PORT: await startMock(seen), BRIDGE_ADDRESS: bridge };
  const shop = {
    command: ["node", join(programs, "shop.mjs")],
    expose: [8000],
    init: true,
    environment: { PAYMENTS_URL: `\${MINOS_SERVICE_URL:-http://api.pay.example:${port}}`, CHARGES: "${CHARGES:-1}" },
  };

  const write = (others: Readonly<Record<string, Service>>, section: object = {}): void => {
    const services = Object.entries<Service>({ ...others, shop: { ...shop, ...others["shop"] } }).map(
      ([name, service]) => {
        // A service that shares another's network may not have entries of its own.
        const hosts = service.network_mode === undefined ? {} : { extra_hosts: undefined };
        return [
          name,
          { ...common, ...hosts, ...service, environment: { ...environment, ...service.environment } },
        ] as const;
      },
    );
    writeFileSync(
      join(cwd, "compose.yaml"),
      JSON.stringify({ services: Object.fromEntries(services), "x-minos": section }),
    );
  };
  return { cwd, seen, port, bridge, write, client: `node ${join(programs, "client.mjs")}` };
}
