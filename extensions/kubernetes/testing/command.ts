// Runs the built `minos` command on the test cluster, and looks at what it leaves there and in its results.
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, vi } from "vitest";
import { namesIn } from "../../../cluster/index.js";
import { entriesBelow, orElse } from "../../../common/index.js";
import { isolateCleaning, minos, startMinos, temporaryFolder } from "../../../test/testing/minos.js";
import type { Ended, Started } from "../../../test/testing/minos.js";
import { Api } from "../api.js";
import { removeRun, runLabel } from "../namespace.js";
import type { Kubernetes } from "./cluster.js";
import { clientSecrets, webClient } from "./web.js";

/** The options of `expect.poll` for a condition that needs kubectl. The time-out only ends a test that hangs. */
export const patiently = { interval: 1_000, timeout: 180_000 };

export const only = (node: string) => ({ by: "name", nodes: [node] });

const yamlOf = (documents: readonly object[]): string =>
  documents.map((document) => JSON.stringify(document)).join("\n---\n");

/** Creates objects that Minos knows nothing of. */
export async function createObjects(cluster: Kubernetes, namespace: string, items: readonly object[]): Promise<void> {
  const file = join(cluster.folder, `objects-${process.pid}.json`);
  writeFileSync(file, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  await cluster.kubectl("create", "--namespace", namespace, "--filename", file).finally(() => rmSync(file));
}

/** The options for a light load on these objects of web.ts, with these fields of `x-minos`. */
export function webOptions(objects: readonly object[], settings: object): readonly string[] {
  const file = join(temporaryFolder(), "web.yaml");
  writeFileSync(file, yamlOf([...objects, { "x-minos": { client_secrets: clientSecrets, ...settings } }]));
  return ["--kubernetes", file, "--client", webClient, "--rate", "10", "--concurrency", "2"];
}

export class Command {
  readonly started: Started;
  readonly #cwd = temporaryFolder();
  readonly #results = join(this.#cwd, "results");
  #namespace: string | undefined;

  /** Starts the command. If the test fails, its runs are removed all the same. */
  constructor(
    private readonly cluster: Kubernetes,
    args: readonly string[],
  ) {
    isolateCleaning();
    vi.stubEnv("XDG_CACHE_HOME", this.#cwd);
    const openRuns = () => orElse([], () => namesIn(join(this.#cwd, "minos/kubernetes-runs")));
    const timer = setInterval(() => {
      this.#namespace ??= openRuns()[0];
    }, 100);

    onTestFinished(async ({ task }) => {
      clearInterval(timer);
      if (task.result?.state === "fail") console.error(this.started.err());
      for (const namespace of openRuns()) await removeRun(await Api.connect(cluster.context), namespace);
    });
    this.started = startMinos([...args, "--context", cluster.context, "--results", this.#results], { cwd: this.#cwd });
  }

  /** The namespace of the command's first run. */
  get namespace(): string {
    if (this.#namespace === undefined) throw new Error("the command has made no namespace");
    return this.#namespace;
  }

  /** The joined texts of all results whose paths have this end. */
  read(end = ""): string {
    const entries = orElse([], () => entriesBelow(this.#results));
    const paths = entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name));
    return paths.flatMap((path) => (path.endsWith(end) ? readFileSync(path, "utf8") : [])).join("\n");
  }

  countFaults(stage: "confirmed-on" | "confirmed-off"): number {
    return this.read("history.jsonl").split(`"stage":"${stage}"`).length - 1;
  }

  /** Waits until Minos has seen this many faults take effect. */
  async waitForFaults(count: number): Promise<void> {
    const isOver = () => this.started.child.exitCode !== null || this.countFaults("confirmed-on") >= count;
    await expect.poll(isOver, { ...patiently, interval: 200 }).toBe(true);
    expect(this.started.child.exitCode).toBeNull();
  }

  clean(): Promise<Ended> {
    return minos(["clean"], { cwd: this.#cwd });
  }

  async expectNothingLeft(): Promise<void> {
    const { cluster, namespace } = this;
    const kinds = "namespaces,customresourcedefinitions,clusterroles,clusterrolebindings,mutatingwebhookconfigurations";
    expect(await cluster.kubectl("get", kinds, "--selector", `${runLabel}=${namespace}`)).toBe("");

    // The provisioner removes a volume a moment after its claim.
    await expect.poll(() => cluster.kubectl("get", "persistentvolumes"), patiently).not.toContain(namespace);
  }
}
