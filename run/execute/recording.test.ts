// What a run records and tells when its disk fills up, or when its nodes end or do not come back.
import { mkdtempSync, readFileSync, rmSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { isCrash } from "../../checker/index.js";
import { ClientFailed, ExpectedExits, nodeName, type ClusterEvent } from "../../cluster/index.js";
import { FileSink, Recorder } from "../../history/index.js";
import { Recording } from "./recording.js";

/** Its disk has room for ten more bytes, and a completion waits for the next write. */
function nearlyFull() {
  const folder = mkdtempSync(join(tmpdir(), "minos-recording-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  let room = Infinity;
  const write = (descriptor: number, bytes: Uint8Array, offset: number): number => {
    if (room === 0) throw Object.assign(new Error("no space"), { code: "ENOSPC" });
    const written = writeSync(descriptor, bytes, offset, Math.min(room, bytes.length - offset));
    room -= written;
    return written;
  };
  const sink = new FileSink(join(folder, "history.jsonl"), { write });
  const recorder = new Recorder({ clock: () => 0, sink, header: {} as never });
  const recording = new Recording(() => undefined);
  recording.begin(recorder);
  const call = (process: number) =>
    recorder.call({ process, thread: 0, node: null, function: "get", key: "k", input: null });
  call(0);
  recorder.complete({ type: "ok", process: 0, function: "get", key: "k", output: 1 });
  room = 10;
  return { recorder, recording, call, text: () => readFileSync(sink.path, "utf8") };
}

test.for(["in mid-run", "at the last write"])("a disk that is full %s ends the run without a last line", (when) => {
  const { recorder, recording, call, text } = nearlyFull();
  if (when === "in mid-run") {
    recording.record({ type: "phase", phase: "heal" });
    // No request leaves unrecorded.
    expect(() => call(1)).toThrow("the disk is full");
  }
  recording.closeFile(recorder);
  recording.record({ type: "phase", phase: "end" });
  expect(recording.diskFull).toContain("the disk is full");
  expect([recording.brokenOff?.reason, recording.stopLoad.signal.aborted]).toEqual([recording.diskFull, true]);
  expect(recorder.history.others.map(({ type }) => type)).toEqual(["header"]);
  expect(text().split("\n").at(-1)).toBe('{"type":"o');
});

const node = nodeName("n2");
const crashes: readonly ClusterEvent[] = [
  { type: "exited", node, code: 1, signal: null, expected: false, logTail: [] },
  { type: "panic", node, line: "FATAL" },
];

/** A run that follows a cluster, with or without a register of its own. */
function following(isFullNow: () => boolean, exits?: ExpectedExits) {
  const recorder = new Recorder({ clock: () => 0, sink: null, header: {} as never });
  const recording = new Recording(() => undefined);
  let listener: ((event: ClusterEvent) => void) | undefined;
  recording.follow(
    {
      exits,
      onEvent: (given) => {
        listener = given;
      },
    },
    isFullNow,
  );
  recording.begin(recorder);
  const emit = (event: ClusterEvent): void => (exits?.judge(event) ?? [event]).forEach((one) => listener?.(one));
  return { recorder, recording, emit };
}

/** Shows a crash to a run once for each state of its disk, and counts the lines that accuse the node. */
function afterCrash(crash: ClusterEvent, ...fullness: boolean[]) {
  let isFull = false;
  const { recorder, recording, emit } = following(() => isFull, new ExpectedExits());
  for (isFull of fullness) emit(crash);
  const accusations = recorder.history.others.filter((event) => event.type === "node" && isCrash(event)).length;
  return { accusations, brokenOff: recording.brokenOff?.reason ?? null, diskFull: recording.diskFull };
}

test.for(crashes)("a node is blamed if the disk has room ($type)", (crash) => {
  expect(afterCrash(crash, false)).toEqual({ accusations: 1, brokenOff: null, diskFull: null });
});

test.for(crashes)("no node is blamed once the disk was full, and the run is aborted ($type)", (crash) => {
  const reason = expect.stringContaining("had no room") as string;
  expect(afterCrash(crash, true, false)).toEqual({ accusations: 0, brokenOff: reason, diskFull: reason });
});

test("a crash on a full disk aborts a run that has a violation, ends its waits and keeps the last log lines", () => {
  const { recorder, recording, emit } = following(() => true);
  recording.cut({ reason: "a violation was seen", cause: "violation" });
  emit({ type: "exited", node, code: 1, signal: null, expected: false, logTail: ["ENOSPC"], endsRun: true });
  expect([recording.brokenOff?.cause, recording.decided.signal.aborted]).toEqual(["infrastructure", true]);
  expect(JSON.stringify(recorder.history.others.at(-1))).toContain("ENOSPC");
});

test("a restart policy counts during a fault and for five seconds after it", () => {
  let nowS = 0;
  const recording = new Recording(() => undefined);
  const exits = new ExpectedExits();
  exits.addEvidence(() => ({ restartPolicy: "always" }));
  recording.follow({ exits, onEvent: () => undefined }, () => false);
  recording.begin(new Recorder({ clock: () => nowS * 1e9, sink: null, header: {} as never }));
  const fault = {
    type: "fault",
    fault: 0,
    kind: "pause",
    spec: { kind: "pause" },
    targets: ["n1"],
    evidence: {},
  } as const;
  const steps = [
    [0, null],
    [1, "requested"],
    [20, "confirmed-off"],
    [24, null],
    [26, null],
  ] as const;
  const isUnknown = steps.map(([atS, stage]) => {
    nowS = atS;
    recording.record(stage === null ? { type: "runner", what: "note", detail: "" } : { ...fault, stage });
    return exits
      .judge({ type: "exited", node, code: 3, signal: null, expected: false, logTail: [] })
      .some((one) => "unknown" in one);
  });
  expect(isUnknown).toEqual([false, true, true, true, false]);
});

test("the error's class or the event's cause says that a client ended the run, whatever the message is", () => {
  const causeAfter = (end: (recording: Recording) => void) => {
    const recording = new Recording(() => undefined);
    end(recording);
    return recording.brokenOff?.cause;
  };
  expect([
    causeAfter((recording) => recording.cutByError(new ClientFailed("x"))),
    causeAfter((recording) => recording.see({ type: "error", detail: "x", endsRun: true, cause: "client" })),
    causeAfter((recording) => recording.cutByError(new Error("a client is not to blame"))),
  ]).toEqual(["client", "client", "infrastructure"]);
});

test("an assertion of the boot is recorded when the history begins", () => {
  const recorder = new Recorder({ clock: () => 0, sink: null, header: {} as never });
  const recording = new Recording(() => undefined);
  recording.see({ type: "assertion", node: nodeName("n1"), id: "a", state: "failed", line: '"a"' });
  recording.begin(recorder);
  expect(recorder.history.others.at(-1)).toMatchObject({ what: "assertion", expected: false, detail: { id: "a" } });
});

test("the user is told of a node that has not come back from a fault, and not of one that has", () => {
  const notes: string[] = [];
  const recording = new Recording((text) => notes.push(text));
  const spec = { kind: "kill" };
  const evidence = { nodes: { n1: {}, n2: { not_ready: "its port is closed" } } };
  const kill = { type: "fault", fault: 4, kind: "kill", spec, targets: ["n1", "n2"], evidence } as const;

  recording.recordFault({ ...kill, stage: "heal-requested" });
  recording.recordFault({ ...kill, stage: "unconfirmed" });

  expect(notes).toEqual(["n2 is still not ready after fault 4 (kill): its port is closed"]);
});
