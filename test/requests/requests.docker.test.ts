// Faults of the requests between two real containers. The worker's mistake shows only if it dies at one exact moment.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { describeWithCompose, nodeImage } from "../../docker/compose/testing/tiny-project.js";
import { lenientPlan, minos, temporaryFolder } from "../testing/minos.js";
import { requestsFileName, type TracedRequest } from "../../extensions/applications/requests/events.js";

const steps = [
  { kind: "lost-answers", of: "services", target: { by: "name", nodes: ["queue"] }, for_ms: 500 },
  { kind: "error-answers", of: "services", target: { by: "name", nodes: ["queue"] }, for_ms: 200 },
  { kind: "kill-caller", requests: ["POST /ack"], target: { by: "name", nodes: ["worker"] }, for_ms: 1 },
];
const trials = steps.map((step) => ({
  family: step.kind,
  required: true,
  gap_ms: 1_000,
  sequences: [{ steps: [step] }],
}));

async function runWorker(ack: "early" | "late") {
  const results = temporaryFolder();
  const plan = lenientPlan({
    nemesis: { name: "requests", type: "trials", trials },
    time_limit_ms: 5_000,
    rate_per_s: 20,
  });
  const system = ["--compose", "compose.yaml", "--client", "python3 ../applications/client.py", "--set", `ACK=${ack}`];
  const options = { cwd: import.meta.dirname, environment: { NODE_IMAGE: await nodeImage() } };

  const { code, out, err } = await minos(["run", ...system, ...plan, "--results", results], options);
  return { code, said: out + err, read: (file: string) => readFileSync(join(results, "latest", file), "utf8") };
}

await describeWithCompose("requests between services", () => {
  test("a kill just after an early acknowledgement loses the job and gets the blame, and a late one is valid", async () => {
    const [early, late] = await Promise.all([runWorker("early"), runWorker("late")]);

    expect(late.code, late.said).toBe(0);
    expect(early.code, early.said).toBe(1);
    expect(JSON.parse(early.read("verdict.json"))).toMatchObject({
      violations: [{ class: "lost effect", window: { requests: ["POST /ack"] } }],
    });

    // The first job is done before any relay stands in the link, so only the capture of packets can have seen it.
    const requests = late
      .read(requestsFileName)
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as TracedRequest);
    expect(requests).toContainEqual(
      expect.objectContaining({ broken: "error-answer", answer: expect.objectContaining({ summary: "503" }) }),
    );
    const firstId = Math.min(...requests.flatMap(({ ids }) => ids));
    expect(late.read("history.jsonl")).not.toContain(String(firstId - 1));
    expect(requests.filter(({ ids }) => ids.includes(firstId))).toMatchObject([
      { kind: "POST /take" },
      { kind: "POST /ack" },
    ]);
  });
});
