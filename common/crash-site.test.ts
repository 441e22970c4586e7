// Which frame of a stack trace names the place of a crash.
import { expect, test } from "vitest";
import { crashSiteIn } from "./crash-site.js";
import { lastWordsIn } from "./last-words.js";

function siteOf(log: string): string | undefined {
  const lines = log.split("\n");
  const { line = "", start = 0 } = lastWordsIn(lines) ?? {};
  return crashSiteIn({ line, lines: lines.slice(start) });
}

const python = `Traceback (most recent call last):
  File "/app/store.py", line 40, in <module>
    main()
  File "/app/store.py", line 12, in expire
    sessions["session"]
  File "/usr/lib/python3.14/shelve.py", line 113, in __getitem__
    value = self.cache[key]
KeyError: 'session'`;

const go = `panic: runtime error: invalid memory address or nil pointer dereference
[signal SIGSEGV: segmentation violation code=0x1 addr=0x0 pc=0x47b2a1]

goroutine 7 [running]:
main.serve.func1()
\t/go/src/app/main.go:20 +0x1d
panic({0x48c2e0, 0x51f3b0})
\t/usr/local/go/src/runtime/panic.go:770 +0x132
container/list.(*List).Remove(0x0)
\t/usr/local/go/src/container/list/list.go:135 +0x11
main.(*log).replay(0x0)
\t/go/src/app/log.go:31 +0x21`;

const java = `Exception in thread "main" java.lang.IllegalStateException: cannot start
\tat shop.Main.main(Main.java:9)
Caused by: java.lang.NullPointerException
\tat java.base/java.util.Objects.requireNonNull(Objects.java:233)
\tat shop.Log.lambda$replay$3(Log.java:31)`;

const node = `TypeError: Cannot read properties of undefined (reading 'id')
    at parse (/app/node_modules/codec/index.js:4:2)
    at async Log.replay (file:///app/log.js:31:7)
    at process.processTicksAndRejections (node:internal/process/task_queues:105:5)`;

test.for([
  ["Python", python, "expire in store.py"],
  ["Go", go, "some line of main.(*log).replay in log.go"],
  ["Java", java, "some line of shop.Log.lambda$replay$ in Log.java"],
  ["Node.js", node, "some line of Log.replay in log.js"],
  ["a callback of Node.js", "TypeError: x is null\n    at /app/log.js:31:7", "log.js:31"],
  ["Rust", "thread 'main' panicked at src/log.rs:31:5:", "log.rs:31"],
  [
    "Ruby",
    "/app/log.rb:31:in 'replay': key not found (KeyError)\n\tfrom /app/main.rb:2:in 'main'",
    "some line of replay in log.rb",
  ],
  [
    ".NET",
    "System.NullReferenceException: null\n   at Shop.Log.Replay() in /src/Log.cs:line 31",
    "some line of Shop.Log.Replay in Log.cs",
  ],
  ["C", "db: src/log.c:12: append: Assertion `n > 0' failed.", "some line of append in log.c"],
] as const)("the place of a crash in %s is the innermost frame of the user's code", ([, log, place]) => {
  expect(siteOf(log)?.slice(0, -" 5d41a0".length)).toBe(place);
});

test("a place stays the same if its code moves to another line or folder", () => {
  expect(siteOf(python.replace("line 12", "line 19").replaceAll("/app/", "/srv/"))).toBe(siteOf(python));
  expect(siteOf(go.replace("log.go:31", "log.go:44"))).toBe(siteOf(go));
});

test("two statements of one function of Python are two places", () => {
  expect(siteOf(python.replace('sessions["session"]', 'segments["segment"]'))).not.toBe(siteOf(python));
});

test("two columns of one function of Node.js are two places, and two lines are not", () => {
  expect(siteOf(node.replace("log.js:31:7", "log.js:35:19"))).not.toBe(siteOf(node));
  expect(siteOf(node.replace("log.js:31:7", "log.js:35:7"))).toBe(siteOf(node));
});

test("a crash without a frame of the user's code has no place", () => {
  expect(siteOf("fatal: bad checksum")).toBeUndefined();
  expect(siteOf(python.replaceAll("/app/", "/venv/lib/python3.14/site-packages/"))).toBeUndefined();
});
