// Shows which namespaces `minos clean` takes for those of ended runs, with a list in place of the API server.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, test, vi } from "vitest";
import { currentOwner, formatOwner, type Owner } from "../../cluster/index.js";
import * as common from "../../common/index.js";
import { abandonedRuns, clean, findRuns } from "./clean.js";
import { annotation, runLabel } from "./namespace.js";
import { noteOpenRun } from "./open-runs.js";

const alive = currentOwner();
const dead = { ...alive, startTime: "earlier" };
/** This owner has the same host name as the test's machine. */
const ofOtherBoot = { ...alive, bootId: "another" };

beforeEach(() => {
  const cache = mkdtempSync(join(tmpdir(), "minos-cache-"));
  vi.stubEnv("XDG_CACHE_HOME", cache);
  return () => {
    vi.unstubAllEnvs();
    rmSync(cache, { recursive: true });
  };
});

function clusterWith(owner: Owner, agentPhases: readonly string[] = [], name = "minos-a") {
  const annotations = { [annotation.runId]: "a", [annotation.owner]: formatOwner(owner) };
  const namespaces = [{ metadata: { name, labels: { [runLabel]: "minos-a" }, annotations } }];
  const agents = agentPhases.map((phase) => ({ status: { phase } }));
  return { context: "test", list: async <T>(path: string) => (path.includes("/pods") ? agents : namespaces) as T[] };
}

test.each([
  ["a run whose process is dead goes, even if its agents still run", dead, ["Running"], ["a"]],
  ["a run whose process lives stays, even if its agents have exited", alive, ["Succeeded"], []],
  ["a run of another machine goes once all its agents have exited", ofOtherBoot, ["Succeeded"], ["a"]],
  ["a run of another machine stays while one agent runs", ofOtherBoot, ["Succeeded", "Running"], []],
  ["a run of another machine stays before it has agents", ofOtherBoot, [], []],
])("%s", async (_claim, owner, agentPhases, abandoned) => {
  expect(await abandonedRuns(clusterWith(owner, agentPhases))).toEqual(abandoned);
});

test("a run that this machine has noted before a reboot goes", async () => {
  noteOpenRun("minos-a", "test");

  expect(await abandonedRuns(clusterWith(ofOtherBoot))).toEqual(["a"]);
});

test("a copy of a run's namespace does not belong to Minos", async () => {
  expect(await findRuns(clusterWith(dead, [], "restored"))).toEqual([]);
});

test("the user's word ends a run of another machine, but none that is seen to live", async () => {
  const [remote] = await findRuns(clusterWith(ofOtherBoot), ["a"]);
  const [living] = await findRuns(clusterWith(alive), ["a"]);

  expect(remote?.whyKept).toBeNull();
  expect(living?.whyKept).toContain("is still running");
});

test("without a dead run of this machine, no cluster is asked", async () => {
  noteOpenRun("minos-a", "absent");

  expect(await clean({})).toEqual([]);
});

test("without the client of Kubernetes, the clean-up fails with the command that installs it", async () => {
  vi.spyOn(common, "commandToInstall").mockReturnValueOnce("npm install it");

  const reports = await clean({ context: "test" });

  expect(reports).toEqual([{ removed: [], kept: [], failed: [expect.stringMatching(/; run: npm install it$/)] }]);
});
