// What becomes of the mounts, volumes and networks that a run would share with the user.
import { execFileSync } from "node:child_process";
import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { describe, expect, test } from "vitest";
import { temporaryFolder } from "../../../test/testing/minos.js";
import { dataDirectoryOf, dataMountsOf, withVolumesOfImages } from "./data.js";
import { assertSmall, writableMountPoints } from "./host-paths.js";
import { describeCopy, withPrivateResources, withPrivateCopies, withReadOnlySubmounts } from "./isolate.js";
import { mapValues, withSingleContainers, type Model, type Mount, type Service } from "./model.js";
import { rolesOf } from "./roles.js";
import type { Allowance } from "./safety.js";

/** A project folder with the folders `data/1` and `data/2`, and the file `data/db.conf`. */
function userFolder(): string {
  const folder = realpathSync(temporaryFolder());
  for (const name of ["data/1", "data/2"]) mkdirSync(join(folder, name), { recursive: true });
  writeFileSync(join(folder, "data/db.conf"), "x");
  return folder;
}

/** Each service mounts one path, such as `data:ro`. Returns what is copied, and what each service then mounts. */
function copied(binds: Readonly<Record<string, string>>, folder = userFolder()) {
  const services = mapValues(binds, (text): Service => {
    const [path = "", mode] = text.split(":");
    return { volumes: [{ type: "bind", source: join(folder, path), target: "/in", read_only: mode === "ro" }] };
  });
  const { model, copies } = withPrivateCopies({ name: "shop", services }, folder);
  const describeMount = ({ type, source = "", volume, read_only: isReadOnly }: Mount): string =>
    `${type === "bind" ? "original" : join(source, volume?.subpath ?? "")}${isReadOnly === true ? ":ro" : ""}`;
  return {
    of: Object.values(copies).map((path) => relative(folder, path)),
    ...mapValues(model.services, ({ volumes = [] }) => volumes.map(describeMount).join()),
  };
}

describe("private copies", () => {
  test.each([
    ["each folder gets its own", { a: "data/1", b: "data/2" }, ["data/1", "data/2"], "minos-copy-1", "minos-copy-2"],
    [
      "a file is shared",
      { a: "data/db.conf", b: "data/db.conf" },
      ["data/db.conf"],
      "minos-copy-1/file",
      "minos-copy-1/file",
    ],
    ["a nested folder is a part", { a: "data/1", b: "data" }, ["data"], "minos-copy-1/1", "minos-copy-1"],
    ["a reader sees the writer's", { a: "data", b: "data/1:ro" }, ["data"], "minos-copy-1", "minos-copy-1/1:ro"],
    ["so does one of the parent", { a: "data/1", b: "data:ro" }, ["data"], "minos-copy-1/1", "minos-copy-1:ro"],
    ["but not one of the project", { a: "data/1", b: ".:ro" }, ["data/1"], "minos-copy-1", "original:ro"],
    ["a longer name is no part", { a: "data/1", b: "data/10" }, ["data/1", "data/10"], "minos-copy-1", "minos-copy-2"],
    ["what is missing is not made", { a: "new:ro", b: "data:ro" }, ["new"], "minos-copy-1:ro", "original:ro"],
  ])("%s", (_, binds, of, a, b) => {
    expect(copied(binds)).toEqual({ of, a, b });
  });

  test.each(["data/2", "nowhere/yet"])("a mount of a link to %s leads to a copy, and never through one", (end) => {
    const folder = userFolder();
    symlinkSync(join(folder, end), join(folder, "data/1/link"));
    const expected = { of: ["data/1", end], a: "minos-copy-1", b: "minos-copy-2" };
    expect(copied({ a: "data/1", b: "data/1/link" }, folder)).toEqual(expected);
  });

  test("a named volume that binds a folder is copied too, and /dev/null is not", () => {
    const folder = userFolder();
    const nothing = { type: "bind", source: "/dev/null", target: "/conf" };
    const services = { a: { volumes: [{ type: "volume", source: "kept", target: "/in" }, nothing] } };
    const volumes = { kept: { driver_opts: { type: "none", o: "bind", device: join(folder, "data") } } };
    const { model, copies } = withPrivateCopies({ name: "shop", services, volumes }, folder);
    expect(copies).toEqual({ "minos-copy-1": join(folder, "data") });
    expect(model.services["a"]?.volumes).toMatchObject([{ source: "minos-copy-1" }, nothing]);
  });

  test("a project behind a link is still the project", () => {
    const link = join(temporaryFolder(), "link");
    symlinkSync(userFolder(), link);
    expect(copied({ a: "data/1", b: ".:ro" }, link)).toMatchObject({ a: "minos-copy-1", b: "original:ro" });
  });

  test("a read-only project is copied if it lacks the folder that its service mounts inside it", () => {
    const folder = userFolder();
    const copiesWith = (name: string) => {
      const inner = { type: "bind", source: join(folder, name), target: `/app/${name}` };
      const volumes = [{ type: "bind", source: folder, target: "/app", read_only: true }, inner];
      return Object.values(withPrivateCopies({ name: "shop", services: { a: { volumes } } }, folder).copies);
    };
    expect([copiesWith("new"), copiesWith("data")]).toEqual([[folder], [join(folder, "data")]]);
  });

  test("a missing source is not called a copy", () => {
    const folder = userFolder();
    expect([folder, join(folder, "db.toml")].map(describeCopy)).toEqual([
      `each run gets a private copy of ${folder}`,
      `each run gets an empty folder in place of the missing ${folder}/db.toml`,
    ]);
  });

  test("a folder with too many files or bytes is refused by its name", () => {
    const folder = userFolder();
    assertSmall(folder);
    for (const max of [
      { bytes: 2 ** 30, files: 3 },
      { bytes: 0, files: 9 },
    ])
      expect(() => assertSmall(folder, max)).toThrow(`${folder} is too large to copy`);
  });
});

describe("a read-only folder with a FIFO or a socket", () => {
  /** Returns what is copied, and the targets of the mounts that show a copy. */
  function covered(pipe: string, service: Service = {}, allowed: readonly Allowance[] = []) {
    const folder = userFolder();
    execFileSync("mkfifo", [join(folder, pipe)]);
    const volumes = [{ type: "bind", source: folder, target: "/in", read_only: true }, ...(service.volumes ?? [])];
    const { model, copies } = withPrivateCopies(
      { name: "shop", services: { a: { ...service, volumes } } },
      "/",
      allowed,
    );

    const mounts = (model.services["a"]?.volumes ?? []).filter(({ source = "" }) => source in copies);
    return {
      of: Object.values(copies).map((path) => relative(folder, path)),
      at: mounts.map(({ target, read_only: isReadOnly }) => `${target}${isReadOnly === true ? ":ro" : ""}`),
    };
  }

  test("is replaced by a copy", () => {
    expect(covered("pipe")).toEqual({ of: [""], at: ["/in:ro"] });
  });

  test("at depth is copied only where it holds that", () => {
    expect(covered("data/2/pipe")).toEqual({ of: ["data/2"], at: ["/in/data/2:ro"] });
  });

  test.each<[string, Service, readonly Allowance[]]>([
    ["a volume hides it", { volumes: [{ type: "volume", target: "/in/data" }] }, []],
    ["a tmpfs hides it", { tmpfs: ["/in/data/2:size=1m"] }, []],
    ["the user allows sockets", {}, ["sockets-and-devices"]],
  ])("stays the original if %s", (_, service, allowed) => {
    expect(covered("data/2/pipe", service, allowed)).toEqual({ of: [], at: [] });
  });
});

test("a file system that is mounted inside a read-only folder is read-only too", () => {
  const folder = userFolder();
  mkdirSync(join(folder, "my disk"));
  const table = [`${folder}/my\\040disk ext4 rw,noatime`, `${folder}/data ext4 ro`, `${folder} ext4 rw`, "/ ext4 rw"];
  const mount = { type: "bind", source: folder, target: "/in", read_only: true };

  const points = writableMountPoints(table.map((row) => `/dev/sda ${row} 0 0\n`).join(""));
  const { services } = withReadOnlySubmounts({ name: "shop", services: { a: { volumes: [mount] } } }, points);

  expect(services["a"]?.volumes).toEqual([mount, { ...mount, source: `${folder}/my disk`, target: "/in/my disk" }]);
});

test("new volumes and networks stand in for external ones, unless those are allowed", () => {
  const volumes = { outer: { external: true }, nfs: { driver: "nfs" } };
  const networks = { proxy: { external: true } };
  const model = { name: "shop", services: {}, volumes, networks };
  const replaced = withPrivateResources(model, []);
  expect(replaced.model).toEqual({ ...model, volumes: { outer: {}, nfs: {} }, networks: { proxy: {} } });
  expect(replaced.notes).toHaveLength(3);
  expect(withPrivateResources(model, ["external-volumes", "external-networks"])).toEqual({ model, notes: [] });
});

describe("the data of a node", () => {
  const using = (...keys: readonly string[]): Service => ({
    volumes: keys.map((key) => ({
      type: "volume",
      target: `/${key}`,
      ...(key === "anonymous" ? {} : { source: key }),
    })),
  });
  const dataOf = (services: Model["services"]) => {
    const given = { name: "shop", services, volumes: { outer: { external: true } } };
    const mounts = dataMountsOf({ model: withSingleContainers(given), roles: rolesOf(given, "c.yml", {}) }, "a");
    return typeof mounts === "string" ? mounts : [dataDirectoryOf(mounts), mounts.length];
  };
  const awaitsJob = { depends_on: { job: { condition: "service_completed_successfully" } } };

  test.each([
    ["is in all its own volumes", { a: using("meta", "anonymous") }, ["/", 2]],
    ["is in no shared volume", { a: using("data", "certs"), b: using("certs") }, ["/data", 1]],
    ["may be prepared by a job", { a: { ...using("data"), ...awaitsJob }, job: using("data") }, ["/data", 1]],
    ["is not lent to another", { a: using("data"), b: { volumes_from: ["a:ro"] } }, "a shares its volume with b"],
    ["is never external", { a: using("outer") }, "a keeps its data in an external volume, which Minos never damages"],
  ])("%s", (_, services, expected) => {
    expect(dataOf(services)).toEqual(expected);
  });

  const file = { type: "volume", source: "copy", target: "/db.conf", volume: { subpath: "file" } };
  test.each([
    ["counts beside a shared volume", using("certs"), ["/data/", "/logs"]],
    ["counts beside a writable file", { volumes: [file] }, ["/data/", "/logs"]],
    ["does not count below a tmpfs", { tmpfs: ["/data:size=1m"] }, ["/logs"]],
    ["does not count beside a volume of the node's own", using("own"), ["/own"]],
  ])("the VOLUME of the image %s", async (_, a, targets) => {
    const given = { name: "shop", services: { a, b: using("certs") } };
    const roles = rolesOf(given, "c.yml", { targets: ["a"] });
    const model = await withVolumesOfImages({ model: given, roles }, async () => ["/data/", "/logs"]);
    expect(dataMountsOf({ model, roles }, "a")).toMatchObject(targets.map((target) => ({ target })));
  });
});
