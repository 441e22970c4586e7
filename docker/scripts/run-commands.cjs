// Runs many commands, because each exec in a container is expensive. Prints the output of the last one.
const { spawnSync } = require("node:child_process");
let last = "";
for (const { words, must } of JSON.parse(process.argv[1])) {
  const { status, stdout, stderr, error } = spawnSync(words[0], words.slice(1), { encoding: "utf8", timeout: 5000 });
  if (status !== 0 && must) {
    console.error(words.join(" ") + ": " + (error?.message || stderr).trim());
    process.exit(1);
  }
  last = stdout;
}
process.stdout.write(last);
