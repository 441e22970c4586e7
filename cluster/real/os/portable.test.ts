// Reads output of macOS that others have published. We have no Mac to record our own.
import { expect, test } from "vitest";
import { parseLsof, parsePs } from "./portable.js";

// Pid, rss, stat, time and command are those of macOS 10.14.6, in the order of our columns:
// https://github.com/kellyjonbrazil/jc/blob/master/tests/fixtures/osx-10.14.6/ps-axu.out
// We added ppid and lstart, which has the format %c of strftime:
// https://keith.github.io/xcode-man-pages/ps.1.html
const ps = `\
  112     1   9940 Ss     2:47.17 Mon Dec  9 12:10:00 2019     /usr/libexec/hidd
  560     1 180740 S      2:56.43 Thu Dec 12 12:10:00 2019     /Applications/Sublime Text.app/Contents/MacOS/Sublime Text -psn_0_110619
  609   560   1556 S      0:00.14 Thu Dec 12 12:10:01 2019     -bash
`;

test("rows of macOS' ps give state, start, CPU time, memory and command", () => {
  const table = parsePs(ps);
  expect(table.factsOf(112)).toEqual({
    pid: 112,
    parent: 1,
    state: "running",
    startTime: String(Date.UTC(2019, 11, 9, 12, 10) / 1000),
    cpuTimeMs: 167_170,
    residentBytes: 9940 * 1024,
  });
  expect(table.pids().map((pid) => table.factsOf(pid)?.cpuTimeMs)).toEqual([167_170, 176_430, 140]);
  expect(table.commandOf(560)).toMatch(/^\/Applications\/Sublime Text.* -psn_0_110619$/);
  expect(table.factsOf(1)).toBeNull();
});

const factsOf = (state: string, time = "0:00.00") =>
  parsePs(`7 1 0 ${state} ${time} Thu Dec 12 12:10:00 2019 x`).factsOf(7);

test("only a stopped process is paused, and only a zombie without threads has exited", () => {
  for (const state of ["I", "R+", "SNs", "U", "?Es", "SX", "Zsl"]) expect(factsOf(state)?.state).toBe("running");
  for (const state of ["T", "Ts", "tl"]) expect(factsOf(state)?.state).toBe("paused");
  for (const state of ["Z", "Z+"]) expect(factsOf(state)?.state).toBe("exited");
});

test("a long CPU time is read in both formats", () => {
  for (const time of ["1563:04.00", "1-02:03:04"]) expect(factsOf("S", time)?.cpuTimeMs).toBe(93_784_000);
});

test("output in another format is an error, and never means that processes are gone", () => {
  for (const text of ["", "7 1 0 S 0:00.00 Do 12 Dez 12:10:00 2019 x"])
    expect(() => parsePs(text)).toThrow("unknown format");
});

// The first row: https://github.com/astashov/vim-ruby-debugger/issues/24, with another user name.
// The others: https://github.com/crystal-lang/crystal/issues/8626, which show names for numbers.
const lsof = `\
ruby      5173 User    9u  IPv6  0x6e71a70      0t0  TCP *:39767 (LISTEN)
toucan  96412 User   47u     IPv4 0xecdb8f01d2c5b025       0t0      TCP localhost:53336->localhost:vat (ESTABLISHED)
toucan  96412 User   48u     IPv4 0xecdb8f01d2a36e35       0t0      TCP localhost:search-agent->localhost:53606 (CLOSE_WAIT)
`;

test("rows of macOS' lsof give the holders of listeners and connections", () => {
  expect(Object.fromEntries(parseLsof(lsof))).toEqual({
    "*:39767": [5173],
    "localhost:53336->localhost:vat": [96412],
    "localhost:search-agent->localhost:53606": [96412],
  });
});

test("a socket may have several holders, and an IPv4 address inside an IPv6 one", () => {
  const rows = ["127.0.0.1", "[::127.0.0.1]", "[::ffff:127.0.0.1]"].map(
    (host, pid) => `java ${pid} 501 9u IPv6 0x1 0t0 TCP ${host}:80 (LISTEN)`,
  );
  expect(parseLsof(rows.join("\n")).get("127.0.0.1:80")).toEqual([0, 1, 2]);
});
