// What the servers that run on a JVM (Kafka and ZooKeeper) have in common.
import { realpathSync } from "node:fs";
import { join } from "node:path";
import { findProgram } from "../../cluster/index.js";

/** Options that let several JVMs share a small machine. */
export const leanJavaOptions = [
  // A simple compiler, a simple collector and a small heap save processor time, above all at each start.
  "-XX:TieredStopAtLevel=1",
  "-XX:+UseSerialGC",
  "-Xms48m",
  "-Xmx256m",
  "-Dorg.slf4j.simpleLogger.showThreadName=false",
  "-Dorg.slf4j.simpleLogger.showShortLogName=true",
  // Without this, each killed JVM leaves its file of performance counters in /tmp.
  "-XX:-UsePerfData",
  "-Djava.net.preferIPv4Stack=true",
];

/** Errors that mean a crash, although the JVM may live on after them. */
export const javaCrash = /java\.lang\.(?:OutOfMemory|NoClassDefFound)Error/;

/** Finds this machine's `java`, and the folders of its runtime, which a container image must have too. */
export function findJava(): { readonly path: string; readonly runtime: readonly string[] } {
  const java = findProgram("java");
  const path = java === null ? "java" : realpathSync(java);
  return { path, runtime: ["lib", "conf"].map((folder) => join(path, "../..", folder)) };
}
