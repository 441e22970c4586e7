// A tiny operator. For each resource of the kind Web, it makes up a password, and keeps one pod running. Its finalizer
// holds the resource until the operator has seen the deletion. The argument is the API group.
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { request } from "node:https";
import { json } from "node:stream/consumers";
import { setTimeout as elapse } from "node:timers/promises";

const ofAccount = (file) => readFileSync(`/var/run/secrets/kubernetes.io/serviceaccount/${file}`, "utf8");
const core = `/api/v1/namespaces/${ofAccount("namespace")}`;
const webs = `/apis/${process.argv[2]}/v1/namespaces/${ofAccount("namespace")}/webs`;

async function call(method, path, body) {
  const headers = {
    authorization: `Bearer ${ofAccount("token")}`,
    "content-type": method === "PATCH" ? "application/merge-patch+json" : "application/json",
  };
  const options = { host: process.env.KUBERNETES_SERVICE_HOST, ca: ofAccount("ca.crt"), method, path, headers };
  return json(await new Promise((resolve) => request(options, resolve).end(JSON.stringify(body))));
}

async function reconcile({ metadata: { name, deletionTimestamp }, spec }) {
  const isDeleted = deletionTimestamp !== undefined;
  await call("PATCH", `${webs}/${name}`, { metadata: { finalizers: isDeleted ? [] : ["minos.test/seen"] } });
  if (isDeleted) return;

  // The API server refuses the objects that exist already.
  const stringData = { word: `made-up-${randomUUID()}` };
  await call("POST", `${core}/secrets`, { metadata: { name: "login" }, stringData });
  await call("POST", `${core}/pods`, { metadata: { name: `${name}-0` }, spec: spec.pod });
}

console.log("the operator has started");
for (;;) {
  const { items = [] } = await call("GET", webs);
  for (const web of items) await reconcile(web);
  await elapse(1_000);
}
