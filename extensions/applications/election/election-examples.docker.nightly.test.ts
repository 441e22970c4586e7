// Builds the candidates of examples/elections, and runs their plans against a real PostgreSQL and a real API server.
import { execFile } from "node:child_process";
import { cpSync, existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { describeWithCompose } from "../../../docker/compose/testing/tiny-project.js";
import { programsFolder } from "../../kubernetes/testing/cluster.js";
import { describeUnless } from "../../../docker/testing/require-docker.js";
import { minos, temporaryFolder } from "../../../test/testing/minos.js";

const execute = promisify(execFile);
const twoLeaders = /VIOLATION +\[election\] two leaders/;

/** Builds an example in a folder of its own, and returns that folder. */
async function built(example: string, commands: string): Promise<string> {
  const cwd = temporaryFolder();
  cpSync(join("examples/elections", example), cwd, { recursive: true });
  await execute("bash", ["-ec", commands], { cwd });
  return cwd;
}

await describeWithCompose("ShedLock", () => {
  test("runs a job on two hosts at once after one lost answer", async () => {
    await execute("bash", ["examples/compose/build-images.sh"]);
    const fetchJars = "mvn --quiet dependency:copy-dependencies -DoutputDirectory=jars";
    const cwd = await built("shedlock", `${fetchJars}; javac -cp "jars/*" Candidate.java`);
    const args = ["--compose", "compose.yaml", "--client", "java -cp .:jars/* Candidate", "--plan", "lost-answer.yaml"];

    const ran = await minos(["run", ...args], { cwd, environment: { IMAGE_PREFIX: "minos.local/stand-in/" } });

    expect(ran.out, ran.err).toMatch(twoLeaders);
  }, 900_000);
});

const hasApiServer = existsSync(join(programsFolder(), "kube-apiserver"));

describeUnless(
  hasApiServer ? null : "there is no kube-apiserver; run docker/prepare.sh --kubernetes",
  "client-go",
  () => {
    test("has two leaders during a stall with ReleaseOnCancel, and only one with a short deadline", async () => {
      const cwd = await built("client-go", "go build -o candidate .");
      const environment = { PATH: [process.env["PATH"], programsFolder()].join(delimiter) };
      const args = ["run", "--system", "./api-server.mjs", "--client", "./candidate", "--plan", "stall.yaml"];

      const releasing = await minos([...args, "--set", "RELEASE_ON_CANCEL=true"], { cwd, environment });
      const repaired = await minos([...args, "--set", "SHORT_DEADLINE=true"], { cwd, environment });

      expect(releasing.out, releasing.err).toMatch(twoLeaders);
      expect(repaired.code, repaired.out + repaired.err).toBe(0);
    }, 1_800_000);
  },
);
