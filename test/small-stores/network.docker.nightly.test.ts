// A program that relies on the fresh network of a real restart is not accused. README.md describes the programs.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { describeWithPowerCuts } from "../../cluster/local/testing/require-power-cuts.js";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { temporaryFolder } from "../testing/minos.js";
import { asComposeService, asLocalProcess, buildPythonImage, networkImage, python } from "./small-stores.js";
import { runSmallStore, smallStoreFile, underFaults } from "./small-stores.js";

const valid = { valid: true, violations: [], unknown: [] };

/** Writes a compose file in which `db` runs the variant and has these further fields. Returns the options to run it. */
async function asServiceWith(variant: string, fields: object, otherServices: object = {}): Promise<readonly string[]> {
  const db = {
    image: await networkImage(),
    command: [python, "-B", `/app/${variant}.py`, "/data", ":7001"],
    volumes: ["data:/data", `${smallStoreFile(".")}:/app:ro`],
    stop_grace_period: "1s",
    ...fields,
  };
  const project = {
    services: { db, ...otherServices },
    networks: { front: {}, back: {} },
    volumes: { data: {} },
    "x-minos": {
      nodes: ["db"],
      allow: "cap_add" in fields ? ["host-access"] : [],
      claims_durability: true,
      election_timeout: "300ms",
      boot_timeout: "15s",
      recovery_bound: "6s",
    },
  };

  const file = join(temporaryFolder(), "compose.json");
  writeFileSync(file, JSON.stringify(project));
  return ["--compose", file, "--client", `${python} ${smallStoreFile("client.py")}`, "--rate", "100"];
}

await describeWithCompose("the network of a restarted service", () => {
  test("a service without SO_REUSEADDR binds its port again after a power cut, and after a kill", async () => {
    await buildPythonImage();

    const result = await runSmallStore([...asComposeService("no_reuse"), ...underFaults("power-cut", "kill")]);

    expect(result, result.summary).toMatchObject(valid);
  });

  test("a service in two networks adds its address, its route and its packet rule again after a kill", async () => {
    const fields = { cap_add: ["NET_ADMIN"], networks: ["front", "back"], expose: [7001] };

    const result = await runSmallStore([...(await asServiceWith("takes_address", fields)), ...underFaults("kill")]);

    expect(result, result.summary).toMatchObject(valid);
  });

  test("a service that its own policy restarts during the boot also finds a fresh network", async () => {
    // The first life takes the address and gives up, as a service does whose database is not up yet.
    const firstLife = "test -e /data/tried || { : > /data/tried; ip address add 192.0.2.1/32 dev eth0; exit 1; }";
    const command = ["sh", "-c", `${firstLife}; exec ${python} -B /app/takes_address.py /data :7001`];
    const fields = { command, restart: "always", cap_add: ["NET_ADMIN"], networks: ["front", "back"], expose: [7001] };
    const options = await asServiceWith("takes_address", fields);

    const result = await runSmallStore([...options, "--nemesis", "none", "--time-limit", "3s"]);

    expect(result, result.summary).toMatchObject(valid);
  });

  test("a service in the network of another is not accused of the sockets that a power cut leaves there", async () => {
    const pod = { image: await networkImage(), command: [python, "-c", "import signal; signal.pause()"] };
    const options = await asServiceWith("metrics_port", { network_mode: "service:pod" }, { pod });

    const result = await runSmallStore([...options, ...underFaults("power-cut")]);

    expect(result.violations).toEqual([]);
    expect(result.unknown[0], result.summary).toMatchObject({
      cause: "state-not-reset",
      message: expect.stringMatching(/its TCP sockets at port \d+/),
    });
  });
});

describeWithPowerCuts("the sockets of a local node", () => {
  test.for(["no_reuse", "metrics_port"])("%s binds its ports again after a power cut", async (variant) => {
    const result = await runSmallStore([...asLocalProcess(variant), ...underFaults("power-cut")]);

    expect(result, result.summary).toMatchObject(valid);
  });

  test("a kill leaves the sockets, as on any machine, so a node that cannot bind its port has crashed", async () => {
    const result = await runSmallStore([...asLocalProcess("metrics_port"), ...underFaults("kill")]);

    expect(result.violations[0], result.summary).toMatchObject({
      class: "crash",
      message: expect.stringContaining("Address already in use"),
    });
  });

  test("if Minos may not destroy sockets, the crash after a power cut is unknown, and names the socket", async () => {
    const args = [...asLocalProcess("metrics_port"), ...underFaults("power-cut")];
    const wrapper = ["setpriv", "--bounding-set=-net_admin", "--inh-caps=-net_admin"];

    const result = await runSmallStore(args, wrapper);

    expect(result.violations).toEqual([]);
    expect(result.unknown[0], result.summary).toMatchObject({
      cause: "state-not-reset",
      message: expect.stringMatching(/a TCP socket in \w+ at port \d+/),
    });
  });
});
