// Which plans of a compose file are repeated side by side. Compose only reads the files, and starts nothing.
import { join } from "node:path";
import { expect, test } from "vitest";
import { folderWith } from "../../cli/testing/perform.js";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { MachineRoom, roomForRepeats } from "./machine-room.js";

function planWith(section = "") {
  const { cwd } = folderWith({ "compose.yml": `services: { api: { image: api, ports: ["80:80"] } }\n${section}` });
  return { compose: join(cwd, "compose.yml"), client: "python3 client.py" };
}

await describeWithCompose("the repeats of a compose file", () => {
  test("run side by side under a steady load", async () => {
    expect(await roomForRepeats([{ faults: [{ load: "steady" }] }], ".", planWith())).toBeInstanceOf(MachineRoom);
  });

  test("take turns if the faults have fixed times, or the load takes the whole machine", async () => {
    expect(await roomForRepeats([{ at_ms: 2_000 }], ".", planWith())).toBe(1);
    expect(await roomForRepeats([{}], ".", { ...planWith(), rate_per_s: "max" })).toBe(1);
  });

  test.each([
    ["a subnet", "networks: { default: { ipam: { config: [{ subnet: 10.99.0.0/24 }] } } }"],
    ["a port", "x-minos: { allow: [published-ports] }"],
  ])("take turns if they would share %s", async (_, section) => {
    expect(await roomForRepeats([{}], ".", planWith(section))).toBe(1);
  });
});
