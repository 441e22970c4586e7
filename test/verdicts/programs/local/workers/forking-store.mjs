// Wrong. A store in memory that speaks the protocol of kit.py. Every two seconds, a child dies of SIGBUS without a word.
import { spawn } from "node:child_process";
import { createServer } from "node:net";
import { createInterface } from "node:readline";

const values = new Map();

function talk(socket) {
  const lines = createInterface({ input: socket }).on("error", () => undefined);
  lines.on("line", (line) => {
    const [name, key, value] = JSON.parse(line);
    if (name === "put") values.set(key, value);
    socket.write(`${JSON.stringify(name === "get" ? (values.get(key) ?? null) : null)}\n`);
  });
}

for (const address of JSON.parse(process.argv[2])) createServer(talk).listen(address);
setInterval(() => spawn(process.execPath, ["-e", "process.kill(process.pid, 'SIGBUS')"]), 2_000);
