// How a service is put behind `minos-boot`, and which of its shared memory outlasts a start.
import { expect, test } from "vitest";
import { nodeName } from "../../cluster/index.js";
import { oldMemoryOf, withBoot } from "./boots.js";
import type { Model, Service } from "./file/model.js";

const db = nodeName("db");
const modelOf = (service: Service, others: Model["services"] = {}): Model => ({
  name: "project",
  services: { db: service, ...others },
  volumes: { memory: { driver_opts: { type: "tmpfs" } } },
});
const joinWith = (undo: string) => ["/dev/minos-boot/minos-boot", "enter", "/dev/minos-boot/nodes/db", "-", undo];

test("health checks and hooks give up the borrowed rights too", () => {
  const service = { post_start: [{ command: ["warm-up"] }] };

  const { healthcheck, post_start: hooks } = withBoot(modelOf(service), db, service, ["ping"]);

  expect(healthcheck).toEqual({ test: ["CMD", ...joinWith("admin,filter"), "ping"] });
  expect(hooks).toEqual([{ command: [...joinWith("admin,filter"), "warm-up"] }]);
});

test("the right to trace that an interceptor has borrowed does not prevent the loan, and no health check keeps it", () => {
  const service = withBoot(modelOf({}), db, { cap_add: ["SYS_PTRACE"] }, ["ping"]);

  expect(service["cap_add"]).toEqual(["SYS_ADMIN", "SYS_PTRACE"]);
  expect(service.healthcheck).toEqual({ test: ["CMD", ...joinWith("admin,filter,ptrace"), "ping"] });
});

test("a node whose processes another service sees is lent nothing", () => {
  const model = modelOf({}, { debugger: { pid: "service:db" } });

  expect(withBoot(model, db, {}, null)["cap_add"]).toEqual([]);
});

const memoryVolume = { type: "volume", source: "memory", target: "/scratch" };

test.each<[string, Model]>([
  ["its own IPC namespace", modelOf({ ipc: "shareable" })],
  ["a tmpfs at /dev/shm", modelOf({ volumes: [{ type: "tmpfs", target: "/dev/shm" }] })],
  ["a tmpfs volume of its own", modelOf({ volumes: [memoryVolume] })],
  [
    "a tmpfs volume that only a job has prepared",
    modelOf(
      { volumes: [memoryVolume], depends_on: { prepare: { condition: "service_completed_successfully" } } },
      { prepare: { volumes: [memoryVolume] } },
    ),
  ],
])("a node with %s has no old memory", (_, model) => {
  expect(oldMemoryOf(model, db)).toEqual([]);
});

test.each<[string, Model, string | undefined]>([
  ["the machine's IPC namespace", modelOf({ ipc: "host" }), undefined],
  ["the IPC namespace of another service", modelOf({ ipc: "service:cache" }), undefined],
  ["a volume at /dev/shm", modelOf({ volumes: [{ type: "volume", source: "copy", target: "/dev/shm" }] }), "/dev/shm"],
  ["a shared tmpfs volume", modelOf({ volumes: [memoryVolume] }, { proxy: { volumes: [memoryVolume] } }), "/scratch"],
  [
    "a tmpfs volume that another service gets by `volumes_from`",
    modelOf({ volumes: [memoryVolume] }, { proxy: { volumes_from: ["db:ro"] } }),
    "/scratch",
  ],
])("a node with %s has old memory, whose reading cannot be seen", (_, model, path) => {
  const oldMemory = oldMemoryOf(model, db).map((memory) => ({ path: memory.path, access: memory.access }));

  expect(oldMemory).toEqual([{ path, access: "unobservable" }]);
});
