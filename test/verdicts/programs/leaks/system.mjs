// Runs the program in Go below a shell that outlives it. Two of its variables are the words that show a panic.
import { readFileSync } from "node:fs";
import { resolve } from "node:path";

const lines = readFileSync("node.env", "utf8").trim().split("\n");

export default {
  name: "leaks",
  functions: ["get", "put"],
  electsLeaders: false,
  timing: { electionTimeoutMs: 500, bootTimeoutMs: 20_000 },
  crashPatterns: [/^panic: /],
  launch: () => ({
    program: { kind: "executable", path: "sh" },
    args: ["-c", '"$0"; sleep 60', resolve("node")],
    environment: Object.fromEntries(lines.map((line) => line.split("="))),
  }),
  status: () => Promise.resolve({}),
  connect: () => Promise.reject(new Error("give --client")),
};
