// Measures how often holds at drawn functions find the planted races. It needs Go and gcc.
import { lenientPlan } from "../testing/minos.js";
import { measureRate } from "../testing/rates.js";
import { runServer } from "./programs.js";

const races = [
  ["split-cas", "server.go", "hold-threads"],
  ["write-during-stop", "server.go", "orderly-stops"],
  ["shared-buffer", "server.c", "hold-threads"],
] as const;

for (const [variant, source, nemesis] of races) {
  measureRate(`90 s of ${nemesis} find the race ${variant}`, async (seed) => {
    const args = ["--nemesis", nemesis, "--time-limit", "90s", "--seed", seed, ...lenientPlan()];

    const { code, out } = await runServer(source, variant, args);

    return code === 1 && out.includes("VIOLATION");
  });
}
