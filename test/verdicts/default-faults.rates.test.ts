// An election gets the faults of its candidates, even on a system whose own default is to have no faults. Measures how
// often those find a mistake that leaked-lock.systems.nightly.test.ts finds with a written plan.
import { execFileSync } from "node:child_process";
import { entryNamed } from "../../system/source.js";
import { describeInstalled } from "../../system/testing/installed.js";
import { measureRate } from "../testing/rates.js";
import { projectOf } from "./project.js";

await describeInstalled(await entryNamed("postgresql"), "an election on PostgreSQL", () => {
  measureRate("the default faults find a leader that never checks its session", async (seed) => {
    const project = projectOf("election");
    execFileSync("python3", ["-m", "pip", "install", "--quiet", "--target", project.folder, "pg8000==1.31.8"]);
    const options = `--system postgresql --rate 30 --seed ${seed} --set MISTAKE=no-check`.split(" ");

    await project.minos(["run", "--client", "python3 candidate.py", ...options]);

    return project.verdict().violations[0]?.class === "two leaders";
  });
});
