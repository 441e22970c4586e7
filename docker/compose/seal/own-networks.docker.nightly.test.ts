// Shows that services which arrange their own network stay sealed, and that the seal leaves them their ways to each other.
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { networkImage, python } from "../../../test/small-stores/small-stores.js";
import { lenientPlan, minos } from "../../../test/testing/minos.js";
import type { Service } from "../file/model.js";
import { describeWithCompose } from "../testing/tiny-project.js";
import { shopProject } from "./testing/shop-project.js";

/** Runs the shop after the `jobs` have ended with code 0. Returns what the mock has seen, and the history. */
async function runAfter(jobs: Readonly<Record<string, Service>>, others: Readonly<Record<string, Service>> = {}) {
  const { cwd, seen, write, client } = await shopProject();
  const awaited = Object.keys(jobs).map((name) => [name, { condition: "service_completed_successfully" }] as const);
  const services = { ...jobs, ...others, shop: { depends_on: Object.fromEntries(awaited) } };
  write(services, { serve: ["shop"], nodes: ["shop"], recovery_bound: "20s", allow: ["host-access"] });

  const options = "run --compose compose.yaml --concurrency 1 --keys 1 --rate 10 --time-limit 3s".split(" ");
  const args = [...options, `--client=${client}`, ...lenientPlan({ nemesis: "none" })];
  const { code, out, err } = await minos(args, { cwd });

  expect(code, out + err).toBe(0);
  return { seen, history: readFileSync(join(/run \S+ in (\S+)/.exec(err)?.[1] ?? "", "history.jsonl"), "utf8") };
}

/** Calls the mock. Only if that fails, and so inside a seal, does it ask DNS for a name. */
const callingOut = [
  "node",
  "--input-type=module",
  "-e",
  `import { sendOverTcp } from "${resolve("docker/compose/seal/testing/ways-out.mjs")}";
  const { BRIDGE_ADDRESS, MOCK_PORT } = process.env;
  if (!(await sendOverTcp(BRIDGE_ADDRESS, MOCK_PORT, "job"))) await sendOverTcp("api.sms.example", MOCK_PORT, "job")`,
];

const pythonService = async (...lines: readonly string[]): Promise<Service> => ({
  image: await networkImage(),
  command: [python, "-c", ["from socket import *", ...lines].join("\n")],
  init: true,
});

await describeWithCompose("services that arrange their own network", () => {
  test("one in the default network, and one behind a VPN that has emptied the packet rules, are sealed", async () => {
    const vpn = {
      image: await networkImage(),
      cap_add: ["NET_ADMIN"],
      command: ["/bin/sh", "-c", "iptables-nft -F && iptables-nft -I OUTPUT -j ACCEPT"],
    };
    const afterVpn = { depends_on: { vpn: { condition: "service_completed_successfully" } } };

    const { seen, history } = await runAfter({
      vpn,
      flushed: { ...afterVpn, network_mode: "service:vpn", command: callingOut },
      bridged: { network_mode: "bridge", command: callingOut },
    });

    expect(seen).toEqual(new Set());
    for (const from of ["vpn", "bridged"]) expect(history).toContain(`"from":"${from}","host":"api.sms.example"`);
  });

  test("a peer gets the multicast of VRRP, and a name server on the loopback address gets its queries", async () => {
    const openVrrp = "vrrp = socket(AF_INET, SOCK_RAW, 112)";
    const master = await pythonService(
      openVrrp,
      "import time",
      "for _ in range(600): vrrp.sendto(b'alive', ('224.0.0.18', 0)); time.sleep(0.2)",
    );
    const backup = await pythonService(
      openVrrp,
      "vrrp.setsockopt(IPPROTO_IP, IP_ADD_MEMBERSHIP, inet_aton('224.0.0.18') + bytes(4))",
      "vrrp.settimeout(30)",
      "assert vrrp.recv(99).endswith(b'alive')",
    );
    const askingItself = `const server = dgram.createSocket("udp4", () => process.exit(0));
      server.bind(53, "127.0.0.77", () => dns.resolve4("db.service.example", () => process.exit(1)))`;
    const resolver = { dns: ["127.0.0.77"], command: ["node", "-e", askingItself] };

    const { seen } = await runAfter({ backup, resolver }, { master });

    expect(seen).toEqual(new Set());
  });
});
