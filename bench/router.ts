// How many messages the cluster stdio carries on one core: npm run bench:router [-- --write]
// It runs the whole command, with history, trace and report. The nodes share that core.
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { loadavg } from "node:os";
import { join } from "node:path";
import { scratchFolder } from "../cluster/index.js";
import { packageInfo } from "../cluster/index.js";
import { machine, writePart } from "./results.js";

/** From its first echo on, a node keeps `window` requests to `peer` open. Its peer answers each. */
const node = `
const [peer, window] = process.argv.slice(2);
let [self, next, rest, out, isBusy] = ["", "", "", "", false];
const send = (dest, body) => (out += JSON.stringify({ src: self, dest, body }) + "\\n");
const ask = () => send(peer === "node" ? next : peer, { type: "write", key: self, value: "x".repeat(40), msg_id: 1 });
process.stdin.setEncoding("utf8").on("data", (text) => {
  const lines = (rest + text).split("\\n");
  rest = lines.pop();
  for (const { src, body } of lines.map((line) => JSON.parse(line))) {
    if (body.type === "init") [self, next] = [body.node_id, body.node_ids.at(body.node_ids.indexOf(body.node_id) - 1)];
    if (body.type === "write_ok") ask();
    else send(src, { type: body.type + "_ok", in_reply_to: body.msg_id, echo: body.echo });
    if (body.type !== "echo" || isBusy) continue;
    isBusy = true;
    for (let open = 0; open < Number(window); open += 1) ask();
  }
  process.stdout.write(out);
  out = "";
});
`;

const folder = scratchFolder("router");
writeFileSync(join(folder, "node.js"), node);

/** Messages a second, from the start of the load to their count. Throws unless the run is valid. */
function rateOf(words: string): number {
  const command = [
    process.execPath,
    join(packageInfo().root, "dist/cli/main.js"),
    "maelstrom",
    "echo",
    "--program=node.js",
  ];
  const all = ["--cpu-list", "0", ...command, "--time-limit=10", "--json", ...words.split(" ")];
  const out = execFileSync("taskset", all, { cwd: folder, encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] });
  const { history } = JSON.parse(out) as { readonly history: string };
  const counted = readFileSync(history, "utf8")
    .split("\n")
    .findLast((line) => line.includes('"messages":'));
  const { time, detail } = JSON.parse(counted ?? "") as { time: number; detail: { messages: { sent: number } } };
  return detail.messages.sent / (time / 1e9);
}

const cases = [
  ["between nodes, 1 open request each", "node 1"],
  ["between nodes, 50 open requests each", "node 50"],
  ["between nodes, 500 open each, exponential latency of 10 ms", "--latency=10 --latency-dist=exponential node 500"],
  ["to and from `lin-kv`, 50 open requests each", "lin-kv 50"],
] as const;

const loadBefore = loadavg()[0] ?? 0;
const rows = cases.map(([name, words]) => {
  const rates = [0, 1, 2].map(() => rateOf(words)).toSorted((one, other) => one - other);
  const row = `| ${name} | ${rates.map((rate) => Math.round(rate).toLocaleString("en-US")).join(" | ")} |`;
  console.error(row);
  return row;
});
const text = `## The router of programs

Command: \`npm run bench:router\`. Machine: ${machine()}; its load was ${loadBefore.toFixed(1)} before.
\`minos maelstrom\` and its five nodes share one core, in three runs of 10 s. A request has about 130 bytes, and a reply 70. Maelstrom itself was not measured.

| messages a second | least | median | most |
| --- | --: | --: | --: |
${rows.join("\n")}
`;
console.log(text);
if (process.argv.includes("--write")) await writePart("router", text);
