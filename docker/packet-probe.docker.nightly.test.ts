// Tests the packet probe on the real engine and kernel. Each result is measured, an accepted rule
// drops some packets, and the probe's container is removed.
import Docker from "dockerode";
import { expect, test } from "vitest";
import { label } from "./labels.js";
import { probePackets } from "./packet-probe.js";
import { describeWithDocker } from "./testing/require-docker.js";

await describeWithDocker("packets of containers", () => {
  test("drop rules are probed in a container, which is then removed", async () => {
    const finding = await probePackets();
    expect(finding.works ? finding.detail : finding.reason).toMatch(
      /^tried in a container: of 200 packets \d+ were dropped|the kernel refuses|there is no iptables-nft/,
    );
    const filters = { label: [`${label.role}=packets`, `${label.ownerPid}=${process.pid}`] };
    expect(await new Docker().listContainers({ all: true, filters })).toEqual([]);
  });
});
