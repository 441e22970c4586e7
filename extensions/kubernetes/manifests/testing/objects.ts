// Builds small manifests for the tests of this folder.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { RoleChoice } from "../../../../docker/compose/index.js";
import { temporaryFolder } from "../../../../test/testing/minos.js";
import { readManifests, type Manifests } from "../read.js";

export const object = (kind: string, name: string, fields: object = {}, metadata: object = {}) => ({
  apiVersion: "v1",
  kind,
  metadata: { name, ...metadata },
  ...fields,
});

/** A custom resource of a made-up operator. Its tolerations show that a number in it counts pods. */
export const resource = (kind: string, name: string, spec: object) =>
  object(kind, name, { apiVersion: "example.org/v1", spec: { tolerations: [], ...spec } });

/** A Service for the pods of the workload that has the same name. */
export const service = (name: string, spec: object = {}) =>
  object("Service", name, { spec: { selector: { app: name }, ports: [{ port: 80 }], ...spec } });

interface Details {
  readonly spec?: object;
  readonly pod?: object;
  readonly container?: object;
}

export function workload(kind: string, name: string, replicas: number, { spec, pod, container }: Details = {}) {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name, image: name, ...container }], ...pod } };
  return object(kind, name, {
    apiVersion: "apps/v1",
    spec: { replicas, selector: { matchLabels: labels }, template, ...spec },
  });
}

/** A StatefulSet of three pods, each with a lasting volume. */
export const store = (name: string, { spec, pod, container }: Details = {}) =>
  workload("StatefulSet", name, 3, {
    spec: { volumeClaimTemplates: [{ metadata: { name: "disk" } }], ...spec },
    pod: pod ?? {},
    container: { volumeMounts: [{ name: "disk", mountPath: "/data" }], ...container },
  });

export function folderWith(files: Readonly<Record<string, string>>): string {
  const folder = temporaryFolder();
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  return folder;
}

/** Reads a file of these documents, each of which is an object or a text of YAML. */
export function read(documents: readonly (object | string)[], choice: RoleChoice = {}): Manifests {
  const texts = documents.map((document) => (typeof document === "string" ? document : JSON.stringify(document)));
  return readManifests([folderWith({ "all.yaml": texts.join("\n---\n") })], choice);
}
