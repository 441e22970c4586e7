// Reads the output of one container to its end, over as many streams as that takes.
//
// A stream breaks when a machine is cut off, and a proxy may end an idle one. The kubelet stamps each line with its time,
// so the next stream goes on after the last line that has arrived.
import { PassThrough } from "node:stream";
import { setTimeout as elapse } from "node:timers/promises";
import type { V1ContainerStatus, V1Pod } from "@kubernetes/client-node";
import { deferred, messageOf } from "../../../common/index.js";
import type { Api } from "../api.js";
import { bareId, containerWith, pathOf, runningIdOf } from "./pod-facts.js";

export interface OutputSource {
  readonly api: Pick<Api, "stream">;
  /** The latest description of a pod, or undefined if it is gone. */
  readonly latestOf: (pod: V1Pod) => V1Pod | undefined;
  /** Whether a container runs, which its pod's status tells only later. Never rejects. */
  readonly isAlive: (pod: V1Pod, id: string) => Promise<boolean>;
}

export interface LineChoice {
  /** Leaves out what the container has written so far. */
  readonly onlyNew?: boolean;
  readonly keeps?: (line: string) => boolean;
}

interface ContainerOutputOptions extends OutputSource, LineChoice {
  readonly pod: V1Pod;
  readonly id: string;
  readonly signal: AbortSignal;
  readonly onGap: (why: string) => void;
}

const retryAfterMs = 500;
/** The log of a container that has ended is given up after this many attempts. */
const maxLateAttempts = 3;
const maxLastLines = 200;
const maxLineLength = 1024 * 1024;
/** Stamps have a fixed width, so they compare as text. */
const stampOfLine = /^\d{4}-\d\d-\d\dT\S+(?= )/;
/** A kubelet reports these failures in the body of a successful answer. */
const failureOfKubelet = /^(?:unable to retrieve container logs|failed to )/;

export class ContainerOutput {
  /** Whole lines, without their stamps. */
  readonly lines = new PassThrough();
  lastLines: readonly string[] = [];
  readonly #firstAnswer = deferred<void>();
  readonly opened = this.#firstAnswer.promise;
  readonly finished: Promise<void>;
  #newestStamp = "";
  /** Why lines may be missing at present, or null. */
  #problem: string | null = null;

  constructor(private readonly options: ContainerOutputOptions) {
    this.finished = this.#readAll().then(() => {
      this.reportGap();
      this.lines.end();
    });
  }

  reportGap(): void {
    if (this.#problem !== null && !this.options.signal.aborted) this.options.onGap(this.#problem);
    this.#problem = null;
  }

  async #readAll(): Promise<void> {
    const { pod, id, signal, latestOf, isAlive } = this.options;
    let status = containerWith(pod, id);
    let isStatusStale = false;
    let lateAttempts = 0;

    while (status !== undefined && lateAttempts < maxLateAttempts && !signal.aborted) {
      const hasEnded = runningIdOf(status) !== id;
      if (hasEnded) lateAttempts += 1;

      // A request names no id, so with a stale status it could get the output of the container's successor.
      if (!isStatusStale) {
        this.#problem = await this.#readOnce(status).then(() => null, messageOf);
        if (this.#problem === null && (hasEnded || !(await isAlive(pod, id)))) return;
        this.#problem ??= "its stream ended while the container ran";
      }

      await elapse(retryAfterMs, undefined, { ref: false });
      status = containerWith(latestOf(pod) ?? {}, id);
      isStatusStale = runningIdOf(status) === id && !(await isAlive(pod, id));
    }
  }

  async #readOnce(status: V1ContainerStatus): Promise<void> {
    const { api, pod, id, signal, onlyNew = false } = this.options;
    const afterStamp = this.#newestStamp;

    const query = new URLSearchParams({ container: status.name, timestamps: "true" });
    if (runningIdOf(status) === id) query.set("follow", "true");
    else if (bareId(status.state?.terminated?.containerID) !== id) query.set("previous", "true");
    if (afterStamp !== "") query.set("sinceTime", afterStamp.replace(/\.\d+/, ""));
    else if (onlyNew) query.set("tailLines", "0");

    const path = `${pathOf(pod)}/log?${query.toString()}`;
    const stream = await api.stream(path, signal).finally(() => this.#firstAnswer.resolve());
    this.#problem = null;

    let partialLine = "";
    for await (const chunk of stream.setEncoding("utf8")) {
      const lines = (partialLine + String(chunk)).split("\n");
      partialLine = (lines.pop() ?? "").slice(0, maxLineLength);
      this.#take(lines, afterStamp);
    }

    if (failureOfKubelet.test(partialLine)) throw new Error(partialLine);
    this.#take([partialLine], afterStamp);
  }

  #take(stampedLines: readonly string[], afterStamp: string): void {
    const kept: string[] = [];
    for (const stamped of stampedLines) {
      const stamp = stampOfLine.exec(stamped)?.[0];
      if (stamp === undefined || stamp <= afterStamp) continue;
      if (stamp > this.#newestStamp) this.#newestStamp = stamp;

      const line = stamped.slice(stamp.length + 1);
      if (this.options.keeps?.(line) !== false) kept.push(line);
    }

    this.lastLines = [...this.lastLines, ...kept].slice(-maxLastLines);
    if (kept.length > 0) this.lines.write(`${kept.join("\n")}\n`);
  }
}
