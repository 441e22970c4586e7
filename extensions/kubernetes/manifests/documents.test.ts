// Shows that files are read as Kubernetes reads them, and that each mistake is named with its place.
import { expect, test } from "vitest";
import { describeObjects, readManifests } from "./read.js";
import { folderWith, object, read, service, store } from "./testing/objects.js";

test("a folder may hold JSON, lists, empty documents and the files of a client", () => {
  const folder = folderWith({
    "a.json": JSON.stringify({ apiVersion: "v1", kind: "List", items: [store("db")] }, null, "\t"),
    "b.yml": `---\n# nothing\n---\n${JSON.stringify(service("db"))}\n---\n`,
    "client.py": "print()",
    "package.json": "{}",
  });

  expect(describeObjects(readManifests([folder]))).toEqual(["Service db", "StatefulSet db (db)"]);
});

test("octal numbers and booleans are those of YAML 1.1, but times, dates and x-minos stay texts", () => {
  const values = "values: [0755, yes, off, 'no', 12:30, 2020-01-01, ., '{{ x }}']";

  const manifests = read([
    `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n${values}`,
    store("db"),
    "x-minos: {convergence: on}",
  ]);

  expect(manifests.objectsIn("run")[0]?.["values"]).toEqual([
    493,
    true,
    false,
    "no",
    "12:30",
    "2020-01-01",
    ".",
    "{{ x }}",
  ]);
  expect(manifests.promises.promise).toEqual({ convergence: "on" });
});

test.each([
  ["wrong syntax", { "a.yaml": "a: 1\nb: c: d" }, /a\.yaml:2: Nested mappings/],
  [
    "a missing name",
    { "a.yaml": "---\n---\napiVersion: v1\nkind: Pod" },
    /a\.yaml:3: the document has no metadata\.name/,
  ],
  ["a value of a template", { "a.yaml": "kind: Pod\nname: {{ .Release.Name }}" }, /a\.yaml:2: this is a template/],
  [
    "a condition of a template",
    { "a.yaml": "{{- if .Values.a }}\nkind: Pod\n{{- end }}" },
    /a\.yaml:1: this is a template/,
  ],
  ["a chart", { "Chart.yaml": "name: a" }, /is a chart of Helm/],
  ["a kustomization", { "kustomization.yaml": "resources: []" }, /is a kustomization/],
  ["an empty folder", {}, /has no \.yaml/],
  [
    "a second x-minos",
    { "a.yaml": "x-minos: {}", "b.yaml": "x-minos: {}" },
    /b\.yaml:1: .*a\.yaml has x-minos already/,
  ],
  ["a wrong setting", { "a.yaml": "x-minos: {leader: primary}" }, /a\.yaml: x-minos\.leader: expected labels/],
  [
    "a workload without pods",
    { "a.yaml": JSON.stringify(object("Deployment", "a")) },
    /a\.yaml:1: Deployment a has no containers/,
  ],
])("the error names %s", (_, files, message) => {
  expect(() => readManifests([folderWith(files)])).toThrow(message);
});

test("the hash changes with an object or a setting, but not with a comment or the folder", () => {
  const { hash } = read([store("db")]);

  expect(read(["# a comment", store("db")]).hash).toBe(hash);
  expect(read([store("db", { container: { image: "db:2" } })]).hash).not.toBe(hash);
  expect(read([store("db"), "x-minos: {lease: 1s}"]).hash).not.toBe(hash);
});

test("the settings of x-minos are parsed", () => {
  const settings = {
    leader: "role=primary,app=db",
    operator: "ops/boss",
    client_secrets: { PASS: "db-app/password" },
    election_timeout: "2s",
  };

  expect(read([store("db"), { "x-minos": settings }])).toMatchObject({
    leader: { role: "primary", app: "db" },
    operator: { namespace: "ops", name: "boss" },
    clientSecrets: { PASS: { secret: "db-app", key: "password" } },
    promises: { electionTimeoutMs: 2000 },
  });
});

test("a stop may take the grace period, but no more than 30 s, and a margin", () => {
  expect(read([store("db", { pod: { terminationGracePeriodSeconds: 2 } })]).stopTimeoutMs).toBe(7000);
  expect(read([store("db", { pod: { terminationGracePeriodSeconds: 1800 } })]).stopTimeoutMs).toBe(35_000);
});
