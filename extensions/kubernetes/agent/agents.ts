// Starts the agents of a run (program/main.ts), and talks to them.
//
// An agent is a privileged pod in the run's namespace, on a machine that has a pod of the run. A sidecar would need fewer
// rights. But an operator would not put it into its pods, and no process can stop or kill the first process of its own
// PID namespace.
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Duplex } from "node:stream";
import type { V1Pod } from "@kubernetes/client-node";
import { bundleProgram, ClusterError, requireBooted } from "../../../cluster/index.js";
import { packageInfo, within } from "../../../common/index.js";
import { agentLabel, runLabel, type RunNamespace } from "../namespace.js";
import { obstacleOf } from "../pods/obstacles.js";
import { machineOf } from "../pods/pod-facts.js";
import { waitFor } from "../wait-for.js";
import { Multiplexer } from "./program/multiplexer.js";
import { agentPort, stateFolder } from "./program/protocol.js";
import type { Answer, Faults, MachineFacts, Queries, Request, Undo } from "./program/protocol.js";

const answerWithinMs = 10_000;
const startWithinMs = 120_000;
const retryMs = 250;
const programName = "minos-agent";

const closeOf = (stream: Duplex): Promise<void> => new Promise((resolve) => stream.once("close", resolve));

export class Agent {
  #facts: MachineFacts | undefined;

  constructor(
    readonly machine: string,
    /** The name of the agent's own pod. */
    readonly pod: string,
    readonly multiplexer: Multiplexer<Request>,
  ) {}

  get facts(): MachineFacts {
    return requireBooted(this.#facts, `an agent on ${this.machine}`);
  }

  /** Asks for `facts`, and returns whether the agent has answered. */
  async greet(): Promise<boolean> {
    this.#facts = await this.ask("describe").catch(() => undefined);
    return this.#facts !== undefined;
  }

  /** Rejects with ClusterError if the query fails, or gets no answer. */
  ask<Name extends keyof Queries>(name: Name, ...args: Parameters<Queries[Name]>): ReturnType<Queries[Name]> {
    const stream = this.multiplexer.open({ type: "query", name, args });
    return this.#answerOn(stream).finally(() => stream.destroy()) as ReturnType<Queries[Name]>;
  }

  /** Begins a fault, and returns the function that ends it. */
  async begin<Name extends keyof Faults>(name: Name, ...args: Parameters<Faults[Name]>): Promise<Undo> {
    const stream = this.multiplexer.open({ type: "fault", name, args });
    const closed = closeOf(stream);
    await this.#answerOn(stream);

    return async () => {
      stream.end();
      await within(answerWithinMs, closed);
    };
  }

  async #answerOn(stream: Duplex): Promise<unknown> {
    const firstLine = new Promise<string>((resolve) => createInterface({ input: stream }).once("line", resolve));
    const line = await within(answerWithinMs, Promise.race([firstLine, closeOf(stream)]));
    const answer = typeof line === "string" ? (JSON.parse(line) as Answer) : { error: "it gave no answer" };
    if ("value" in answer) return answer.value;

    stream.destroy();
    throw new ClusterError(`the agent of Minos on ${this.machine} has failed: ${answer.error}`);
  }
}

/** Without a `machine`, the scheduler chooses one that takes ordinary pods. */
function agentPod(name: string, namespace: string, machine: string | null, image: string): V1Pod {
  return {
    metadata: {
      name,
      labels: { [runLabel]: namespace, [agentLabel]: "true" },
    },
    spec: {
      ...(machine === null ? { nodeSelector: { "kubernetes.io/os": "linux" } } : { nodeName: machine }),
      hostPID: true,
      // An agent that was killed is started once more, to undo its faults (program/notes.ts).
      restartPolicy: "OnFailure",
      // The agent must stay on a machine that it has cut off, and that Kubernetes has therefore tainted.
      tolerations: [{ operator: "Exists", effect: "NoExecute" }],
      automountServiceAccountToken: false,
      containers: [
        {
          name: "agent",
          image,
          // By default, each restart would pull the tag `latest` again, which a machine that is cut off cannot do.
          imagePullPolicy: "IfNotPresent",
          command: ["node", "/minos/agent.mjs"],
          securityContext: { privileged: true, runAsUser: 0 },
          // Without a request, the agent would get almost no time on a busy machine, and all packets would wait for it.
          // A kubelet that lacks memory first evicts the pods that use more than they have requested.
          resources: { requests: { cpu: "50m", memory: "128Mi" } },
          volumeMounts: [
            { name: "program", mountPath: "/minos" },
            { name: "state", mountPath: stateFolder },
          ],
        },
      ],
      volumes: [
        { name: "program", configMap: { name: programName } },
        { name: "state", emptyDir: {} },
      ],
    },
  };
}

export interface AgentsOptions {
  readonly namespace: RunNamespace;
  readonly image: string;
  /** Called if an agent does not start, or its connection breaks. Its faults have ended then, so the run cannot go on. */
  readonly onFailure: (error: Error) => void;
}

export class Agents {
  /** The agents that are connected. */
  readonly connected: Agent[] = [];
  readonly #byMachine = new Map<string, Promise<Agent>>();
  #programSent: Promise<void> | undefined;
  #isClosed = false;

  constructor(private readonly options: AgentsOptions) {}

  /** The agent of a machine. The first call starts it. */
  on(machine: string): Promise<Agent> {
    const known = this.#byMachine.get(machine);
    if (known !== undefined) return known;

    const agent = this.#start(machine, `${programName}-${this.#byMachine.size + 1}`);
    agent.catch((error: Error) => this.#fail(error));
    this.#byMachine.set(machine, agent);
    return agent;
  }

  /** Starts an agent on any machine. Call this before `on`, while the run has no other pod. */
  async startFirst(): Promise<Agent> {
    const agent = await this.#start(null, `${programName}-1`);
    this.#byMachine.set(agent.machine, Promise.resolve(agent));
    return agent;
  }

  /** Ends all faults and all agents. */
  close(): void {
    this.#isClosed = true;
    for (const { multiplexer } of this.connected) multiplexer.close();
  }

  #fail(error: Error): void {
    if (!this.#isClosed) this.options.onFailure(error);
  }

  async #sendProgram(): Promise<void> {
    const { api, path, name } = this.options.namespace;
    const program = await bundleProgram(join(packageInfo().root, "extensions/kubernetes/agent/program/main.ts"));
    const metadata = { name: programName, labels: { [runLabel]: name } };
    await api.call("POST", `${path}/configmaps`, { metadata, immutable: true, data: { "agent.mjs": program } });
  }

  async #start(machine: string | null, pod: string): Promise<Agent> {
    const { namespace, image } = this.options;
    this.#programSent ??= this.#sendProgram();
    await this.#programSent;
    await namespace.api.call("POST", `${namespace.path}/pods`, agentPod(pod, namespace.name, machine, image));

    const agent = await waitFor(() => this.#tryToConnect(machine, pod), startWithinMs, retryMs);
    if (agent === null) throw this.#startError(machine, `it did not answer within ${startWithinMs / 1000} s`);

    this.connected.push(agent);
    if (this.#isClosed) agent.multiplexer.close();
    const lost = `Minos has lost its connection to the agent on ${agent.machine}, which ends its faults by itself`;
    void agent.multiplexer.closed.then(() => this.#fail(new ClusterError(lost)));
    return agent;
  }

  async #tryToConnect(machine: string | null, name: string): Promise<Agent | null> {
    const { api, path, name: namespace } = this.options.namespace;
    if (this.#isClosed) throw new ClusterError("the run has ended");

    const pod = await api.call<V1Pod>("GET", `${path}/pods/${name}`);
    const obstacle = obstacleOf(pod);
    if (obstacle !== null) throw this.#startError(machine, obstacle.message);
    if (pod.status?.containerStatuses?.[0]?.state?.running === undefined) return null;

    // The agent may not listen yet, and the connection then closes.
    const agent = new Agent(machineOf(pod), name, new Multiplexer(await api.forward(namespace, name, agentPort)));
    if (await agent.greet()) return agent;
    agent.multiplexer.close();
    return null;
  }

  #startError(machine: string | null, reason: string): ClusterError {
    const { image } = this.options;
    const folder = join(packageInfo().root, "extensions/kubernetes/agent");
    return new ClusterError(
      `the agent of Minos does not start on ${machine ?? "its first machine"}: ${reason}`,
      `build its image with \`docker build -t ${image} ${folder}\`, and give it to the cluster, for example with \`kind load docker-image ${image}\` (docs/kubernetes.md#the-agent)`,
    );
  }
}
