// Measures how often a hunt finds a mistake of a real driver that shows only if its retry is broken too.
import { execFileSync } from "node:child_process";
import { entryNamed } from "../../system/source.js";
import { describeInstalled } from "../../system/testing/installed.js";
import { minos, temporaryFolder } from "../testing/minos.js";
import { measureRate } from "../testing/rates.js";

const version = "3.5.11";

await describeInstalled(await entryNamed("galera"), "Connector/J with transactionReplay", () => {
  measureRate("a hunt finds that Connector/J commits half of a transfer, and names both breaks", async (seed) => {
    const cwd = temporaryFolder();
    const artifact = `-Dartifact=org.mariadb.jdbc:mariadb-java-client:${version}`;
    execFileSync("mvn", ["--quiet", "dependency:copy", artifact, "-DoutputDirectory=."], { cwd });
    execFileSync("javac", ["-d", cwd, "test/applications/connector-j/ReplayBank.java"]);
    const client = `java -cp .:mariadb-java-client-${version}.jar ReplayBank`;

    const hunt = ["hunt", "--system", "galera", "--nodes", "1", "--runs", "1", "--seed", seed];

    const { out } = await minos([...hunt, "--client", client], { cwd });

    return /wrong total.* of the retry/.test(out.replaceAll(/\s+/g, " "));
  });
});
