import { execFileSync, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { expect, onTestFinished, test } from "vitest";
import { openSource, gunzipIfPacked } from "./open-source.js";
import { bytesOf, memorySource, partsOf } from "./source.js";

test("all members of a gzip file are unpacked, however large, and its padding is not", () => {
  const members = [Buffer.alloc(2 ** 20, "a"), randomBytes(300_000), Buffer.alloc(0), Buffer.alloc(3e6, "bc")];
  const packed = Buffer.concat([...members.map((one) => gzipSync(one)), Buffer.alloc(9)]);
  expect(bytesOf(gunzipIfPacked(memorySource(packed))).equals(Buffer.concat(members))).toBe(true);
});

test("a long pipe can be read at any place, and tells how many bytes have come", () => {
  const folder = mkdtempSync(join(tmpdir(), "minos-pipe-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const pipe = join(folder, "pipe");
  execFileSync("mkfifo", [pipe]);
  spawn("sh", ["-c", 'seq 300000 > "$0"', pipe]);
  const told: number[] = [];
  const source = openSource(pipe, (bytes) => told.push(bytes));
  expect(told).toEqual([2 ** 20, source.size]);
  expect(bytesOf(source, source.size - 7).toString()).toBe("300000\n");
});

test("the parts of a source end with whole lines, also with long ones", () => {
  const text = `${"ż\n".repeat(50_000)}${"x".repeat(200_000)}\nlast`;
  const parts = Array.from(partsOf(memorySource(Buffer.from(text))), ({ bytes }) => bytes.toString());
  expect(parts.join("") === text).toBe(true);
  expect(parts.slice(0, -1).map((part) => part.at(-1))).toEqual(parts.slice(1).map(() => "\n"));
});

test("zeros between two members are damage, and not the end of the history", () => {
  const packed = Buffer.concat([gzipSync("1"), Buffer.alloc(2 ** 21), gzipSync("2")]);
  expect(() => gunzipIfPacked(memorySource(packed))).toThrow("data follows its padding");
});
