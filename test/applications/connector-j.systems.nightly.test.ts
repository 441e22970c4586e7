// A mistake of a real driver that shows only if its retry is broken too.
import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { entryNamed } from "../../plan/index.js";
import { describeInstalled } from "../../system/testing/installed.js";
import { minos, temporaryFolder } from "../testing/minos.js";

const version = "3.5.11";

await describeInstalled(await entryNamed("galera"), "Connector/J with transactionReplay", () => {
  test("commits half of a transfer in a hunt without a hint, and the story names both breaks", async () => {
    const cwd = temporaryFolder();
    const artifact = `-Dartifact=org.mariadb.jdbc:mariadb-java-client:${version}`;
    execFileSync("mvn", ["--quiet", "dependency:copy", artifact, "-DoutputDirectory=."], { cwd });
    execFileSync("javac", ["-d", cwd, "test/applications/connector-j/ReplayBank.java"]);
    const client = `java -cp .:mariadb-java-client-${version}.jar ReplayBank`;

    const { out } = await minos(["hunt", "--system", "galera", "--nodes", "1", "--runs", "1", "--client", client], {
      cwd,
    });

    expect(out.replaceAll(/\s+/g, " ")).toMatch(/wrong total.* of the retry/);
  }, 400_000);
});
