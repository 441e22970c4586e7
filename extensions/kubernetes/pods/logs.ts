// Copies the output of all containers, and the events of Kubernetes, into the run's folder.
//
// A log goes with its pod, so each container is followed from the moment at which it is first seen. Lines get the time of
// their arrival at Minos, because the clocks of the machines may differ from that of the history.
import { setMaxListeners } from "node:events";
import type { CoreV1Event, V1Pod } from "@kubernetes/client-node";
import { serviceLog, StreamedLog } from "../../../cluster/index.js";
import { isTrailer, within } from "../../../common/index.js";
import { describeRefusalWithConsent, type RefusedConnection } from "../../../docker/compose/index.js";
import { ContainerOutput, type LineChoice, type OutputSource } from "./container-output.js";
import { containerWith, nameOf, runningIdOf } from "./pod-facts.js";

/** The kubelet of a machine that is cut off may not answer, and nothing else must wait for it. */
const answerWithinMs = 2_000;

export interface PodLogsOptions extends OutputSource {
  readonly directory: string;
  /** Called if a file cannot be written. */
  readonly onProblem: (detail: string) => void;
  /** Called if lines of a node are missing. */
  readonly onGap: (detail: string) => void;
}

export class PodLogs {
  readonly #outputs = new Map<string, ContainerOutput>();
  readonly #logs = new Map<string, StreamedLog>();
  readonly #closing = new AbortController();

  constructor(private readonly options: PodLogsOptions) {
    setMaxListeners(0, this.#closing.signal);
  }

  /**
   * Follows a container, unless that is being done already. Its output goes `into` the log of a node, or else into a log
   * of its own. Resolves with the latest lines when the stream is open or, if the container has ended, has been read.
   * Never rejects.
   */
  async follow(
    pod: V1Pod,
    id: string | undefined,
    { into, ...choice }: LineChoice & { readonly into?: StreamedLog } = {},
  ): Promise<readonly string[]> {
    const { signal } = this.#closing;
    const status = containerWith(pod, id);
    if (status === undefined || id === undefined || signal.aborted) return [];

    const log = into ?? this.#logNamed(`${nameOf(pod)}.${status.name}`);
    const onGap = (why: string): void => {
      log.note(`minos: lines may be missing here: ${why}`);
      if (into !== undefined) this.options.onGap(`the log of ${nameOf(pod)} has a gap, which may hide a crash: ${why}`);
    };

    const key = `${id} ${log.path}`;
    let output = this.#outputs.get(key);
    if (output === undefined) {
      output = new ContainerOutput({ ...this.options, ...choice, pod, id, signal, onGap });
      this.#outputs.set(key, output);
      log.copy(output.lines);
    }

    await within(answerWithinMs, runningIdOf(status) === id ? output.opened : output.finished);
    return output.lastLines;
  }

  /** Call this at the end of a run, when a stream that is still broken can no longer catch up. */
  reportGaps(): void {
    for (const output of this.#outputs.values()) output.reportGap();
  }

  addEvent(event: CoreV1Event): void {
    if (!this.#closing.signal.aborted) this.#logNamed("kubernetes-events").note(lineOfEvent(event));
  }

  addRefusal(refused: RefusedConnection): void {
    const line = `Warning: ${describeRefusalWithConsent(refused)}`;
    if (!this.#closing.signal.aborted) this.#logNamed("refused-connections").note(line);
  }

  close(): void {
    this.#closing.abort();
    for (const log of this.#logs.values()) log.close();
  }

  #logNamed(name: string): StreamedLog {
    const { directory, onProblem } = this.options;
    const log = this.#logs.get(name) ?? new StreamedLog(serviceLog(directory, name), onProblem);
    this.#logs.set(name, log);
    return log;
  }
}

/** For example "Warning NodeNotReady pod/pg-1: Node is not ready". */
export function lineOfEvent({ type, reason, involvedObject, message = "" }: CoreV1Event): string {
  const subject = `${involvedObject.kind?.toLowerCase()}/${involvedObject.name}`;
  return `${type} ${reason} ${subject}: ${message.trim().replaceAll("\n", " ")}`;
}

const startOfPanic = /^(?:panic: |fatal error: |Traceback \(|Exception in thread |thread '.* panicked )/;

/** Makes a filter for the log of a shared operator, whose other lines are about other people's systems. */
export function linesAbout(namespace: string): (line: string) => boolean {
  let isInPanic = false;
  return (line) => {
    isInPanic = startOfPanic.test(line) || (isInPanic && isTrailer(line));
    return isInPanic || line.includes(namespace);
  };
}
