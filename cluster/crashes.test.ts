// Shows for each kind of evidence whether an end is expected, unknown or a violation.
import { expect, test } from "vitest";
import { judgeEnd, type Evidence, type NodeEnd } from "./crashes.js";
import { nodeName } from "./names.js";

const node = nodeName("n1");
type Exit = Extract<NodeEnd, { type: "exited" }>;
const exit = (how: number | string, more: Partial<Exit> = {}): NodeEnd => ({
  type: "exited",
  node,
  code: typeof how === "number" ? how : null,
  signal: typeof how === "string" ? how : null,
  expected: false,
  logTail: [],
  ...more,
});
const saying = (...logTail: string[]) => ({ logTail });
const line: NodeEnd = { type: "panic", node, line: "panic: bad index" };
const panic = { panic: { line: "panic: bad index", isCertain: true, cause: "mistake" } } as const;
const exception = { panic: { line: "LeaseLost", isCertain: false, cause: "error" } } as const;
const raised = (cause: "error" | "lost-connection") => ({ panic: { ...panic.panic, cause } });
const worker = { ...line, process: { program: "db", code: 1, signal: null } };
const segfault = { ...line, process: { program: "db", code: null, signal: "SIGSEGV" } };
const policy: Evidence = { restartPolicy: "always", isDuringFault: true };
const job: Evidence = { isDeclaredServer: false, hasListened: false };
const shortage: Evidence = { lackedMemory: true };
const suspect = "unexplained-end";
const portTaken = "OSError: [Errno 98] Address already in use";
const lastly = (...lines: string[]) => ({ lastWords: { line: lines.at(-1) ?? "", lines, ageMs: 0 } });
const companion = (code: number) => saying(`minos: companion 1 ended with code ${code}`);

test.for<[string, NodeEnd, Evidence, string]>([
  ["an exit with a code", exit(1), {}, "violation"],
  ["a panic", line, {}, "violation"],
  ["any end after an injected error", exit("SIGABRT", saying("ENOSPC")), { hasReason: true }, "expected"],
  ["an exit after a disk was full", exit("SIGBUS"), { fullDisk: "no room", mayExit: true }, "disk-full"],
  ["a panic after a disk was full", line, { fullDisk: "no room" }, "disk-full"],
  ["a full disk that only the log shows", exit(1, saying("write: No space left on device")), {}, suspect],
  ["a panic just after such a line", line, { recentLog: "ENOSPC\npanic: bad index\n" }, suspect],
  ["a warning long before the end", exit("SIGSEGV", saying("mlock: ENOMEM")), { recentLog: "" }, "violation"],
  ["a quote of an error that Minos injected", exit(1, saying("ENOSPC")), { wereErrorsInjected: true }, "violation"],
  ["a kill at the container's own limit", exit(1, { outside: "out-of-memory" }), {}, suspect],
  ["that kill on a machine without memory", exit(1, { outside: "out-of-memory" }), shortage, "out-of-memory"],
  ["a failed allocation", exit(2, saying("fatal error: runtime: out of memory")), {}, suspect],
  ["a failed allocation on a machine without memory", exit(1, saying("mmap: ENOMEM")), shortage, "out-of-memory"],
  ["SIGKILL on a machine without memory", exit("SIGKILL"), shortage, "out-of-memory"],
  ["a mistake on a machine without memory", exit(2, panic), shortage, "violation"],
  ["SIGKILL", exit("SIGKILL"), { mayExit: true }, suspect],
  ["SIGTERM behind a shell", exit(143), {}, suspect],
  ["docker kill", exit("SIGKILL", { outside: "signal" }), {}, "killed-from-outside"],
  ["a port that is taken in the first start", exit(1, lastly(portTaken)), { competesForPorts: true }, "test-failed"],
  ["the same error after a restart", exit(1, lastly(portTaken)), {}, "violation"],
  ["a mistake after that error", exit(1, lastly(portTaken, "NameError: x")), { competesForPorts: true }, "violation"],
  ["docker stop", exit(0, { outside: "signal" }), {}, "killed-from-outside"],
  ["a handled SIGTERM", exit(0, saying("Received SIGTERM scheduling shutdown")), {}, suspect],
  ["the kill by a companion that has failed", exit("SIGKILL", companion(1)), {}, "violation"],
  ["the kill by a companion that was killed", exit("SIGKILL", companion(137)), {}, suspect],
  ["an end after a part of the test failed", line, { failure: { cause: "test-failed", why: "x" } }, "test-failed"],
  ["a code under a restart policy during a fault", exit(3), policy, "may-exit-by-design"],
  ["the same without a fault", exit(3), { ...policy, isDuringFault: false }, "violation"],
  ["the same without a policy", exit(3), { isDuringFault: true }, "violation"],
  ["code 0 under the policy on-failure", exit(0), { ...policy, restartPolicy: "on-failure" }, "violation"],
  ["a fatal signal under a policy", exit("SIGSEGV"), policy, "violation"],
  ["a fatal signal behind a shell under a policy", exit(139), policy, "violation"],
  ["a panic under a policy", exit(2, panic), policy, "violation"],
  ["an uncaught exception under a policy", exit(1, exception), policy, "violation"],
  ["a logged exception and a code of its own under a policy", exit(3, exception), policy, "may-exit-by-design"],
  ["a code with mayExit", exit(3), { mayExit: true }, "expected"],
  [
    "the end of a daemon with mayExit, whose code Minos cannot see",
    exit(0, { code: null }),
    { mayExit: true },
    "expected",
  ],
  ["an uncaught exception with mayExit", exit(1, exception), { mayExit: true }, "expected"],
  ["a deliberate panic with mayExit", exit(2, raised("error")), { mayExit: true }, "expected"],
  ["a panic over a lost connection under a policy", exit(2, raised("lost-connection")), policy, "may-exit-by-design"],
  ["a worker's fatal signal with mayExit", segfault, { mayExit: true, isDuringFault: true }, "violation"],
  ["a worker's mistake with mayExit", { ...worker, cause: "mistake" }, { mayExit: true }, "violation"],
  ["a worker's deliberate exception with mayExit", { ...worker, cause: "error" }, { mayExit: true }, "expected"],
  ["that exception during a fault", { ...worker, cause: "error" }, { isDuringFault: true }, "violation"],
  ["a supervised server's bare code during a fault", worker, { isDuringFault: true }, "expected"],
  ["that code without a fault", worker, {}, "violation"],
  ["a declared line with mayExit", line, { mayExit: true }, "violation"],
  ["a panic over a mistake with mayExit", exit(2, panic), { mayExit: true }, "violation"],
  ["a fatal signal with mayExit", exit(134), { mayExit: true }, "violation"],
  ["a panic after an interrupted call", line, { interruptedCall: "recently" }, "call-interrupted"],
  ["an abort right after an interrupted call", exit("SIGABRT"), { interruptedCall: "at-exit" }, "call-interrupted"],
  ["a panic whose exit interrupts other threads", exit(2, panic), { interruptedCall: "at-exit" }, "violation"],
  ["EINTR behind an interceptor", exit(1, saying("fsync: EINTR")), { interruptedCall: "not-seen" }, suspect],
  ["EINTR without an interceptor", exit(1, saying("fsync: EINTR")), {}, "violation"],
  ["another exit behind an interceptor", exit(1), { interruptedCall: "not-seen" }, "violation"],
  ["mayExit after an interrupted call", exit(3), { mayExit: true, interruptedCall: "recently" }, "expected"],
  [
    "an exit over a socket of an earlier life",
    exit(1, saying("EADDRINUSE")),
    { networkLeftovers: "x" },
    "state-not-reset",
  ],
  ["another exit beside such a socket", exit(1, exception), { networkLeftovers: "x" }, suspect],
  ["mayExit beside such a socket", exit(3), { mayExit: true, networkLeftovers: "x" }, "expected"],
  ["a job that ends with 0", exit(0), job, "expected"],
  ["a job that its policy repeats", exit(0), { ...job, restartPolicy: "always" }, "expected"],
  ["a job that fails", exit(1), job, "violation"],
  ["a server that ends with 0", exit(0), {}, "violation"],
  ["a database without clients that ends with 0", exit(0), { ...job, hasListened: true }, "violation"],
  [
    "a panic that a helper's end only accompanies",
    { type: "panic", node, line: "assertion failed", doubt: "it may have been a helper" },
    {},
    "may-be-caught",
  ],
  ["a job that gets clients", exit(0), { hasListened: false }, "may-be-a-job"],
  ["a job whose processes Minos cannot see", exit(0), { isDeclaredServer: false }, "may-be-a-job"],
])("%s: $3", ([, end, evidence, result]) => {
  const judged = judgeEnd(end, evidence);
  expect(judged.is === "unknown" ? judged.unknown.cause : judged.is).toBe(result);
});

test("only a node that counts on a supervisor is started again", () => {
  const cases = [{ mayExit: true }, policy, job, { hasReason: true }];
  expect(cases.map((evidence) => "restarts" in judgeEnd(exit(0), evidence))).toEqual([true, true, false, false]);
});
