// Finds the address that the engine puts in place of `host-gateway` in `extra_hosts`. It depends on the engine's
// settings, which its API does not show. So a container without a network prints it.
import { isIPv4 } from "node:net";
import { ClusterError } from "../../../cluster/index.js";
import { callEngine, labelsOf, type RunInEngine } from "../../index.js";

const script = 'while read -r address name; do test "$name" = gateway && echo " $address "; done </etc/hosts';

/** `image` must have a shell. The teardown removes the container. */
export async function hostGatewayOf({ docker, identity }: RunInEngine, image: string): Promise<string> {
  const output = await callEngine("find the address of host-gateway", async (abortSignal) => {
    const container = await docker.createContainer({
      Image: image,
      Entrypoint: ["/bin/sh", "-c", script],
      Labels: labelsOf(identity, "probe"),
      HostConfig: {
        NetworkMode: "none",
        ExtraHosts: ["gateway:host-gateway"],
        LogConfig: { Type: "json-file", Config: {} },
      },
      abortSignal,
    });
    await container.start({ abortSignal });
    await container.wait({ abortSignal });
    return container.logs({ stdout: true, follow: false, abortSignal });
  });

  const address = output.toString().split(" ").find(isIPv4);
  if (address === undefined)
    throw new ClusterError("Docker gives host-gateway no IPv4 address", "write the address itself in extra_hosts");
  return address;
}
