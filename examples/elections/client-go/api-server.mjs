// Describes one Kubernetes API server with its etcd to Minos. Both programs must be on the PATH.
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { get } from "node:https";
import { join } from "node:path";

const token = "example";
const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
const urlOf = ({ host, port }) => `http://${host}:${port}`;

function launch({ listen, listenOn, dataDirectory }) {
  const inData = (name) => join(dataDirectory, name);
  const store = urlOf(listenOn("store"));

  return {
    program: { kind: "executable", path: "kube-apiserver" },
    args: [
      `--etcd-servers=${store}`,
      `--bind-address=${listen.client.host}`,
      `--secure-port=${listen.client.port}`,
      // The server insists on an address for other machines. Nobody dials this one, which is reserved for examples.
      "--advertise-address=192.0.2.1",
      `--cert-dir=${inData("certificates")}`,
      `--token-auth-file=${inData("tokens.csv")}`,
      "--service-cluster-ip-range=10.0.0.0/24",
      "--service-account-issuer=example",
      `--service-account-key-file=${inData("key.pem")}`,
      `--service-account-signing-key-file=${inData("key.pem")}`,
    ],
    files: [
      { path: "tokens.csv", content: `${token},admin,admin,system:masters\n` },
      { path: "key.pem", content: privateKey.export({ type: "pkcs1", format: "pem" }) },
    ],
    companions: [
      {
        program: { kind: "executable", path: "etcd" },
        args: [
          `--data-dir=${inData("etcd")}`,
          `--listen-client-urls=${store}`,
          `--advertise-client-urls=${store}`,
          `--listen-peer-urls=${urlOf(listen.peer)}`,
        ],
      },
    ],
  };
}

export default {
  name: "kube-apiserver",
  functions: [],
  ports: { client: 6443, admin: 6443, peer: 2380, store: 2379 },
  timing: { electionTimeoutMs: 2_000, bootTimeoutMs: 90_000 },
  electsLeaders: false,
  defaults: { nodes: 1, rate_per_s: 100 },
  refuses: (nodes) => (nodes === 1 ? null : "this example has one API server"),
  launch,
  async status(admin, signal) {
    // The server has made its certificate by itself, so there is nothing to verify it against.
    const options = { ...admin, headers: { authorization: `Bearer ${token}` }, rejectUnauthorized: false, signal };
    const [response] = await once(get({ ...options, path: "/api/v1/namespaces/default" }), "response");
    response.resume();
    return { ready: response.statusCode === 200 };
  },
  connect: () => Promise.reject(new Error("this system has no client of its own: add --client")),
};
