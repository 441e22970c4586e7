// Shows that the test cluster has those traits of an ordinary Kubernetes on which other tests rely.
import { beforeAll, expect, test } from "vitest";
import { describeUnless, describeWithDocker } from "../../../docker/testing/require-docker.js";
import { startKubernetes, whatKubernetesLacks, type Kubernetes } from "./cluster.js";
import { machines, pauseImageOf } from "./configuration.js";

const namespace = `traits-${process.pid}`;
const everySecond = { interval: 1_000 };
let cluster: Kubernetes;

const kubectl = (...args: readonly string[]) => cluster.kubectl("--namespace", namespace, ...args);
const busyboxIn = (pod: string, ...args: readonly string[]) => kubectl("exec", pod, "--", "/busybox", ...args);
const addressOf = (pod: string) => kubectl("get", "pod", pod, "--output", "jsonpath={.status.podIP}");

/** Starts a web server that is named after its machine, has a volume, is not root, and logs its clients' addresses. */
async function startServerOn(machine: string): Promise<void> {
  const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  const image = pauseImageOf(cluster.folder);
  const command = "/busybox httpd -f -v -p 0.0.0.0:8080 -h /etc".split(" ");
  const spec = {
    nodeSelector: { "kubernetes.io/hostname": machine },
    hostname: machine,
    subdomain: "peers",
    securityContext: { runAsUser: 1000 },
    terminationGracePeriodSeconds: 1,
    containers: [{ name: "web", image, command, volumeMounts: [{ name: "data", mountPath: "/data" }] }],
    volumes: [{ name: "data", ephemeral: { volumeClaimTemplate: { spec: claim } } }],
  };
  const labels = `app=peers,machine=${machine}`;

  await kubectl("run", machine, "--image", image, "--labels", labels, "--overrides", JSON.stringify({ spec }));
  await kubectl("wait", `pod/${machine}`, "--for", "condition=Ready", "--timeout", "2m");
}

await describeWithDocker("the test cluster", () => {
  describeUnless(whatKubernetesLacks(), "with a pod on each machine", () => {
    beforeAll(async () => {
      cluster = await startKubernetes();
      await kubectl("create", "namespace", namespace);
      await kubectl("wait", "serviceaccount/default", "--for", "create");
      await Promise.all(machines.map(startServerOn));

      return async () => {
        await kubectl("delete", "namespace", namespace);
        await cluster.remove();
      };
    });

    test("a request through a Service to another machine keeps the address of its pod", async () => {
      await kubectl("expose", "pod", "machine-2", "--name", "web", "--port", "8080");

      const ask = () => busyboxIn("machine-1", "wget", "-qO-", "http://web:8080/hostname");
      await expect.poll(ask, everySecond).toBe("machine-2");

      await expect.poll(() => kubectl("logs", "machine-2"), everySecond).toContain(`${await addressOf("machine-1")}:`);
    });

    test("a headless Service gives each pod a name", async () => {
      await kubectl("create", "service", "clusterip", "peers", "--clusterip", "None");

      const ask = () => busyboxIn("machine-2", "wget", "-qO-", "http://machine-1.peers:8080/hostname");
      await expect.poll(ask, everySecond).toBe("machine-1");
    });

    test("the API server and a pod reach each other", async () => {
      const path = `/api/v1/namespaces/${namespace}/pods/machine-1:8080/proxy/hostname`;
      expect(await kubectl("get", "--raw", path)).toBe("machine-1");

      const withoutTls = busyboxIn("machine-1", "wget", "-qO-", "http://kubernetes.default:443");
      await expect(withoutTls).rejects.toThrow("400 Bad Request");
    });

    test("a pod that is not root can write to its volume, which is deleted with its claim", async () => {
      const volumes = () => kubectl("get", "persistentvolumes");
      await busyboxIn("machine-3", "touch", "/data/file");
      expect(await volumes()).toContain(`${namespace}/machine-3-data`);

      await kubectl("delete", "pod", "machine-3");

      await expect.poll(volumes, everySecond).not.toContain(`${namespace}/machine-3-data`);
    });
  });
});
