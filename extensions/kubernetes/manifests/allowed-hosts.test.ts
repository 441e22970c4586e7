// Shows which values of `--allow` name a host that the pods may reach.
import { expect, test } from "vitest";
import { consentFor } from "../../../docker/compose/index.js";
import { read, store } from "./testing/objects.js";

test.each([
  ["host:db.example.com:5432", "db.example.com", 5432],
  ["host:cache.platform", "cache.platform", null],
  ["host:192.0.2.7:80", "192.0.2.7", 80],
  ["host:192.0.2.0/24", "192.0.2.0/24", null],
  ["host:[2001:db8::1]:443", "2001:db8::1", 443],
])("%s is a consent, and is written back in the same way", (consent, host, port) => {
  const { allowed, allowedHosts } = read([store("db")], { allow: [consent, "machines"] });

  expect(allowedHosts).toEqual([{ host, port }]);
  expect(allowedHosts.map(consentFor)).toEqual([consent]);
  expect(allowed).toEqual(["machines"]);
});

test.each([
  "host:",
  "host:db:0",
  "host:db:65536",
  "host:192.0.2.300",
  "host:192.0.2.0/33",
  "host:2001:db8::1",
  "host:a b",
])("%s is refused", (consent) =>
  expect(() => read([store("db")], { allow: [consent] })).toThrow(`--allow: "${consent}" names no host`),
);

test("--allow adds its hosts to those of x-minos", () => {
  const { allowedHosts } = read([store("db"), "x-minos: { allow: [host:a.example] }"], { allow: ["host:b.example"] });

  expect(allowedHosts.map(({ host }) => host)).toEqual(["a.example", "b.example"]);
});

test("the error for a bare name shows how to allow a host", () => {
  expect(() => read([store("db")], { allow: ["db.example.com"] })).toThrow("host:NAME[:PORT]");
});

test.each(["hostNetwork", "hostPID"])("a pod with %s needs the consent to an open network too", (flag) => {
  const objects = [store("db", { pod: { [flag]: true } })];

  expect(() => read(objects)).toThrow(
    expect.objectContaining({ hint: expect.stringContaining("--allow host-access,open-network") }),
  );
  expect(() => read(objects, { allow: ["host-access"] })).toThrow("can get no firewall");
  expect(read(objects, { allow: ["host-access", "open-network"] }).nodes).toHaveLength(3);
});

test("the note on a host outside says what each consent makes of it", () => {
  const objects = [store("db", { container: { env: [{ name: "URL", value: "redis://cache.example:6379" }] } })];
  const noteWith = (...allow: string[]) =>
    read(objects, { allow }).notes.find((note) => note.includes("cache.example"));

  expect(noteWith()).toContain("cannot reach them without --allow host:NAME[:PORT]: cache.example:6379");
  expect(noteWith("host:cache.example:6379")).toBeUndefined();
  expect(noteWith("open-network")).toContain("open to the pods");
  expect(read(objects).outsideHosts).toEqual(["cache.example"]);
});
