// A client dials the address of a replica, and checks its certificate against the name of the service.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { lenientPlan, minos, temporaryFolder } from "../../test/testing/minos.js";
import { describeWithCompose, nodeImage } from "./testing/tiny-project.js";

const server = `
  const values = new Map();
  const keys = { key: fs.readFileSync("/tls/key.pem"), cert: fs.readFileSync("/tls/cert.pem") };
  https.createServer(keys, (request, response) => {
    const [, key, value] = request.url.split("/");
    if (value !== undefined) values.set(key, value);
    response.end(value === undefined ? (values.get(key) ?? "null") : "null");
  }).listen(8443);`;

/** With the argument `by-address`, this client ignores the name. */
const client = `
import json, socket, ssl, sys
from http.client import HTTPConnection

context = ssl.create_default_context(cafile="cert.pem")
for line in sys.stdin:
    request, answer = json.loads(line), {"ok": None}
    try:
        if request["f"] == "open":
            host = request["nodes"][request["node"]]
            name = host if "by-address" in sys.argv else request["hostnames"][request["node"]]
        elif request["f"] != "describe":
            connection = HTTPConnection(name)
            connection.sock = context.wrap_socket(socket.create_connection((host, 8443), 10), server_hostname=name)
            connection.request("GET", f"/{request['key']}" + (f"/{request['input']}" if request["f"] == "put" else ""))
            answer = {"ok": json.load(connection.getresponse())}
    except Exception as error:
        answer = {"info": str(error)}
    print(json.dumps({"id": request["id"], **answer}), flush=True)
`;

async function runWith(clientArguments: string, bootTimeout: string) {
  const cwd = temporaryFolder();
  const subject = "-subj /CN=store -addext subjectAltName=DNS:store";
  const request = `req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem ${subject}`;
  execFileSync("openssl", request.split(" "), { cwd, stdio: "pipe" });

  const store = { image: await nodeImage(), command: ["node", "-e", server], volumes: [".:/tls:ro"], scale: 2 };
  const project = { services: { store }, "x-minos": { serve: ["store-2"], boot_timeout: bootTimeout } };
  writeFileSync(join(cwd, "compose.json"), JSON.stringify(project));
  writeFileSync(join(cwd, "client.py"), client);

  const load = "--concurrency 2 --keys 1 --rate 20 --time-limit 3s".split(" ");
  const system = ["--compose", "compose.json", "--client", `python3 client.py ${clientArguments}`];
  return minos(["run", ...system, ...load, ...lenientPlan({ nemesis: "none" })], { cwd });
}

await describeWithCompose("TLS", () => {
  test("the name in open passes the check of the certificate", async () => {
    const ended = await runWith("", "2m");

    expect(ended.code, ended.out + ended.err).toBe(0);
  });

  test("a client that checks the certificate against the address is told of the name", async () => {
    const ended = await runWith("by-address", "30s");

    expect(ended.err).toContain("check the certificate against the name in `hostnames`");
  });
});
