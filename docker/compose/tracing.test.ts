// Which services are left without a tracer. peers.docker.nightly.test.ts boots some of them.
import { expect, test } from "vitest";
import type { Service } from "./file/model.js";
import { mayBorrowPtraceForHolds, whyNotTraced, type ImageFacts } from "./tracing.js";

const plain: ImageFacts = { user: "", runsInterceptor: true, hasS6Overlay: false, hasSudo: false };
const whyNot = (service: Service, image: Partial<ImageFacts>) =>
  whyNotTraced(service, service.command ?? ["dumb-init", "server", "init"], { ...plain, ...image });

test.each<[string, Service, Partial<ImageFacts>]>([
  ["an ordinary service is traced", {}, {}],
  ["a service without any rights is traced", { user: "1000", cap_drop: ["ALL"] }, {}],
  ["sudo does not matter if the tracer can borrow SYS_PTRACE", {}, { hasSudo: true }],
  ["sudo does not matter if it is forbidden", { user: "1", security_opt: ["no-new-privileges"] }, { hasSudo: true }],
])("%s", (_, service, image) => {
  expect(whyNot(service, image)).toBeNull();
});

test.each<[string, Service, Partial<ImageFacts>, string]>([
  ["drops SYS_PTRACE by name", { cap_drop: ["cap_sys_ptrace"] }, {}, "cap_drop"],
  ["cannot run the interceptor", {}, { runsInterceptor: false }, "engine"],
  ["has its own seccomp profile", { security_opt: ["seccomp=strict.json"] }, {}, "profile"],
  ["has s6-overlay", {}, { hasS6Overlay: true }, "process 1"],
  ["runs systemd", { command: ["/sbin/init"] }, {}, "process 1"],
  ["runs systemd through a shell", { command: ["sh", "-c", "prepare; exec /sbin/init"] }, {}, "process 1"],
  ["could not get its stop signal", { cap_drop: ["ALL"], cap_add: ["SETUID"] }, {}, "KILL"],
  ["may call sudo as another user", {}, { user: "app", hasSudo: true }, "gain rights"],
  ["may rely on the capabilities of a file", { user: "100:0", cap_add: ["IPC_LOCK"] }, {}, "gain rights"],
])("a service that %s is left alone", (_, service, image, reason) => {
  expect(whyNot(service, image)).toContain(reason);
});

test("SYS_PTRACE is lent only where the interceptor can take it back, and where it reaches no other container", () => {
  const services = [{ user: "0:0" }, { user: "999" }, { cap_drop: ["SETPCAP"] }, { pid: "host" }];

  expect(services.filter((service) => mayBorrowPtraceForHolds(service, plain))).toEqual([{ user: "0:0" }]);
});
