// Stands for the library of an application. It speaks with ../../local/template_server.py.
import { connect } from "node:net";
import { setTimeout } from "node:timers/promises";

export async function ask({ host, port, timeoutMs }, ...request) {
  const link = connect({ host, port, signal: AbortSignal.timeout(Math.min(timeoutMs, 500)) });
  link.write(`${JSON.stringify(request)}\n`);

  let line = "";
  for await (const bytes of link) {
    line += bytes;
    if (line.endsWith("\n")) return JSON.parse(line);
  }
  throw new Error("the connection has ended");
}

/** Steps down at the first renewal that fails, which is long before the lease ends. */
export async function campaign(server, key, candidate) {
  for (;;) {
    const hasLease = await ask(server, "acquire", key, process.pid).catch(() => false);
    if (!hasLease) candidate.deposed();
    else if (candidate.tenure === null) candidate.elected();
    await setTimeout(200);
  }
}
