// What the `minos` command makes of different manifests on a real Kubernetes: of wrong ones, of Secrets, and of objects
// for the whole cluster.
import { expect, onTestFinished, test } from "vitest";
import { lenientPlan } from "../../test/testing/minos.js";
import { Command, createObjects, webOptions } from "./testing/command.js";
import { controllerOf, definitionOfWeb, objectOf, password, podWith } from "./testing/web.js";
import { webAsDeployment, webWithOperator } from "./testing/web.js";
import { describeWithKubernetes } from "./testing/with-kubernetes.js";

const group = `run-${process.pid}.minos.test`;
const missingImage = "minos.local/missing:1";
const behindService = { nodes: ["web"], serve: ["service/front"] };
const withOperator = { nodes: ["web"], serve: ["web-0"], operator: "manager", pods: { web: { names: ["web-0"] } } };
const deletion = { kind: "delete-pod", how: "delete", target: { by: "random", count: 1 } };

const extra = (container: object) => controllerOf("Deployment", "extra", podWith(container));

const failingCommand = ["node", "-e", "console.log('the volume is too small'); process.exit(3)"];
const failingJob = objectOf("batch/v1", "Job", "prepare", {
  spec: { backoffLimit: 0, template: { spec: podWith({ command: failingCommand }, { restartPolicy: "Never" }) } },
});

const mistakes = [
  {
    name: "a misspelt field",
    objects: [extra({ comand: [] })],
    code: 254,
    message: /refuses Deployment extra: .*unknown field .*comand/,
  },
  {
    name: "an unknown kind",
    objects: [objectOf("v1", "ConfigMapp", "extra")],
    settings: { allow: ["kind:ConfigMapp"] },
    code: 254,
    message: /does not know the kind ConfigMapp/,
  },
  {
    name: "an image that cannot be pulled",
    objects: [extra({ image: missingImage })],
    code: 2,
    message: /the image minos.local\/missing:1 of the pod extra-\S+ cannot be pulled/,
  },
  {
    name: "a pod that cannot be placed",
    objects: [extra({ resources: { requests: { cpu: "9000" } } })],
    code: 2,
    message: /the pod extra-\S+ cannot be placed: .*Insufficient cpu/,
  },
  {
    name: "a node that does not get ready after a failed Job",
    objects: [failingJob, extra({ readinessProbe: { tcpSocket: { port: 8080 } } })],
    settings: { nodes: ["web", "extra"], boot_timeout: "45s" },
    code: 2,
    message: /extra\S* is not ready, and the Job prepare has failed \(code 3\).*the volume is too small/,
  },
  {
    name: "a missing image of the agent",
    settings: { agent_image: missingImage },
    code: 2,
    message: /the agent of Minos does not start .*cannot be pulled.*docker build/,
  },
  {
    name: "a node in the network of its machine",
    objects: [controllerOf("Deployment", "extra", podWith({}, { hostNetwork: true }))],
    settings: { nodes: ["web", "extra"], allow: ["host-access", "open-network"] },
    code: 254,
    message: /shares the network or the processes of its machine/,
  },
];

describeWithKubernetes("installations", (kubernetes) => {
  function run(objects: readonly object[], settings: object, listed: readonly object[], ...options: string[]): Command {
    const faults = listed.map((fault) => ({ paced: true, glitch: true, at_ms: 0, for_ms: 500, ...fault }));
    const plan = [...lenientPlan({ faults }), "--time-limit", "10s", "--keys", "1", "--operation-timeout", "5s"];
    return new Command(kubernetes(), ["run", ...webOptions(objects, settings), ...plan, ...options]);
  }

  test.for(mistakes)("$name gives a clear error and no violation, and leaves nothing", async (mistake) => {
    const objects = [...webAsDeployment(), ...(mistake.objects ?? [])];
    const command = run(objects, { ...behindService, ...mistake.settings }, [
      { kind: "pause", target: deletion.target },
    ]);

    const { code, out, err } = await command.started.ended;

    expect(`${out} ${err}`.replaceAll(/\s+/g, " ")).toMatch(mistake.message);
    expect(code, out).toBe(mistake.code);
    await command.expectNothingLeft();
  });

  test("a Deployment behind a Service is valid while its pods are replaced, and no result shows its Secret", async () => {
    const command = run(webAsDeployment(), behindService, [
      deletion,
      { kind: "rolling-restart", target: deletion.target },
    ]);

    const { code, out, err } = await command.started.ended;

    expect(code, out).toBe(0);
    expect(command.countFaults("confirmed-off")).toBe(2);
    const written = [out, err, command.read()].join("\n");
    expect(written).toMatch(/web-\S+ was given/);
    expect(written).toContain("the client was given");
    expect(written).not.toContain(password);
    expect(written).not.toContain(btoa(password));
    await command.expectNothingLeft();
  });

  test("an operator among the manifests is killed and replaces a pod, and no result shows the Secret that it makes", async () => {
    const faults = [{ kind: "kill-operator", target: { by: "all" } }, deletion];
    const command = run(webWithOperator(group), withOperator, faults, "--allow", "cluster-objects");

    const { code, out, err } = await command.started.ended;

    expect(code, out).toBe(0);
    expect(command.countFaults("confirmed-off")).toBe(2);
    expect(command.read(".main/log.txt").match(/the operator has started/g)).toHaveLength(2);
    expect(command.read("nodes/web-0/log.txt")).toContain("web-0 was given");
    expect([out, err, command.read()].join("\n")).not.toMatch(/made-up-[\da-f]{8}/);
    await command.expectNothingLeft();
  });

  /** Creates an object for the whole cluster, and returns the check that it is still the same. */
  async function createForeign(object: ReturnType<typeof objectOf>): Promise<() => Promise<void>> {
    const name = `${object.kind}/${object.metadata.name}`;
    await createObjects(kubernetes(), "default", [object]);
    onTestFinished(async () => {
      await kubernetes().kubectl("delete", name);
    });

    const read = () =>
      kubernetes().kubectl("get", name, "--output", "jsonpath={.metadata.uid}{..labels}{.spec}{.rules}");
    const before = await read();
    return async () => expect(await read()).toBe(before);
  }

  test("a ClusterRole that exists already stops the run, and is neither replaced nor removed", async () => {
    const expectUnchanged = await createForeign(objectOf("rbac.authorization.k8s.io/v1", "ClusterRole", "manager"));
    const command = run(webWithOperator(group), withOperator, [deletion], "--allow", "cluster-objects");

    const { code, err } = await command.started.ended;

    expect(err).toContain("ClusterRole manager exists already, and Minos replaces no object");
    expect(code).toBe(254);
    await command.expectNothingLeft();
    await expectUnchanged();
  });

  test("a clean-up removes a killed run's objects for the whole cluster, but no definition that it has only used", async () => {
    const expectUnchanged = await createForeign(definitionOfWeb(group));
    const objects = [...webWithOperator(group), definitionOfWeb(`own.${group}`)];
    const command = run(objects, withOperator, [deletion], "--allow", "cluster-objects");
    await command.waitForFaults(1);
    command.started.child.kill("SIGKILL");
    await command.started.ended;
    expect(await kubernetes().kubectl("get", "customresourcedefinitions")).toContain(`webs.own.${group}`);

    expect(await command.clean()).toMatchObject({ code: 0 });

    await command.expectNothingLeft();
    await expectUnchanged();
  });
});
