// Writes a compose file for a system that describes its nodes in JavaScript, such as the tiny one.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { nodeContext, type NodeName, type System } from "../../../cluster/index.js";
import { connectEngine, imageLabelsOf, Images, newIdentity, readEngine } from "../../index.js";
import { describeUnless } from "../../testing/require-docker.js";
import { escapeDollars, type Service } from "../file/model.js";
import { findCompose } from "../file/program.js";

/** Like `describe`, where an engine and Compose are. Await it at the top of a test file. */
export async function describeWithCompose(name: string, define: () => unknown): Promise<void> {
  const missing = await Promise.all([findCompose(), readEngine(connectEngine())]).then(
    () => null,
    (error: Error) => `${error.message}; run docker/prepare.sh`,
  );
  describeUnless(missing, name, define);
}

/** An image with this machine's Node.js and `sh`, and with its files and programs in `more`. */
export async function nodeImage(more: readonly string[] = []): Promise<string> {
  const docker = connectEngine();
  const labels = imageLabelsOf(newIdentity("tests"));
  const images = new Images(docker, await readEngine(docker), labels, null, new AbortController().signal);
  return images.fromHost("base", more);
}

/** Returns the path of the file. `more` adds fields at its top. */
export async function writeProject(
  directory: string,
  system: System,
  nodes: readonly NodeName[],
  more: { readonly services?: Readonly<Record<string, Service>>; readonly [field: string]: unknown } = {},
): Promise<string> {
  const image = await nodeImage();
  const addresses = {
    listen: (_: NodeName, port: number) => ({ host: "0.0.0.0", port }),
    dial: (_: NodeName, host: NodeName, port: number) => ({ host, port }),
  };
  const serviceOf = (node: NodeName): Service => {
    const settings = { node, nodes, dataDirectory: "/data", replication: nodes.length, clusterId: "tiny" };
    const { program, args } = system.launch(nodeContext(system, addresses, settings));
    if (program.kind !== "node") throw new Error(`${system.name} is not a Node.js program`);
    const { directory: source, entry } = program;
    return {
      image,
      init: true,
      command: ["node", `/app/${entry}`, ...args].map(escapeDollars),
      expose: [system.ports.client],
      volumes: [
        { type: "bind", source, target: "/app", read_only: true },
        { type: "volume", source: `${node}-data`, target: "/data" },
      ],
    };
  };
  const file = join(directory, "compose.json");
  const volumes = Object.fromEntries(nodes.map((node) => [`${node}-data`, {}]));
  const services = Object.fromEntries(nodes.map((node) => [node, { ...serviceOf(node), ...more.services?.[node] }]));
  writeFileSync(file, JSON.stringify({ volumes, ...more, services: { ...more.services, ...services } }, null, 2));
  return file;
}
