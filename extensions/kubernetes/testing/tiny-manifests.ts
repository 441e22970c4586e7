// Writes manifests for a system that describes its nodes in JavaScript, such as the tiny one.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { namesIn, nodeContext, type NodeName, type System } from "../../../cluster/index.js";
import { agentImage } from "./with-kubernetes.js";

/** Each node is a pod behind a Service of its name, so its peers get their answers from that Service's address. */
export function writeManifests(directory: string, system: System, nodes: readonly NodeName[]): string {
  const addresses = {
    listen: (_: NodeName, port: number) => ({ host: "0.0.0.0", port }),
    dial: (_: NodeName, host: NodeName, port: number) => ({ host, port }),
  };

  const objectsOf = (node: NodeName, index: number): readonly object[] => {
    const settings = { node, nodes, dataDirectory: "/data", replication: nodes.length, clusterId: "tiny" };
    const { program, args } = system.launch(nodeContext(system, addresses, settings));
    if (program.kind !== "node") throw new Error(`${system.name} is not a Node.js program`);

    const scripts = namesIn(program.directory).filter((name) => name.endsWith(".js"));
    const files = scripts.map((name) => [name, readFileSync(join(program.directory, name), "utf8")]);
    const metadata = { name: node, labels: { node } };
    const container = {
      name: "node",
      // The agent's image has Node.js.
      image: agentImage,
      command: ["node", `/app/${program.entry}`, ...args],
      ports: [{ containerPort: system.ports.client }],
      readinessProbe: { tcpSocket: { port: system.ports.admin }, periodSeconds: 1 },
      volumeMounts: [
        { name: "app", mountPath: "/app" },
        { name: "data", mountPath: "/data" },
      ],
    };
    const volumes = [
      { name: "app", configMap: { name: node } },
      { name: "data", emptyDir: {} },
    ];
    const service = { selector: { node }, publishNotReadyAddresses: true, ports: [{ port: system.ports.peer }] };
    const pod = {
      nodeName: `machine-${index + 1}`,
      terminationGracePeriodSeconds: 2,
      containers: [container],
      volumes,
    };
    return [
      { apiVersion: "v1", kind: "ConfigMap", metadata, data: Object.fromEntries(files) },
      { apiVersion: "v1", kind: "Service", metadata, spec: service },
      { apiVersion: "v1", kind: "Pod", metadata, spec: pod },
    ];
  };

  const file = join(directory, "manifests.json");
  writeFileSync(file, JSON.stringify({ apiVersion: "v1", kind: "List", items: nodes.flatMap(objectsOf) }));
  return file;
}
