// Encodes the payload of a report, which is all the data about its run (`payload.ts`), in one pass over the events. The
// calls of operations and their ends (`ok`, `fail` or `info`) become compressed columns. Faults, phases and other
// events become small JSON records. The events may come from a generator, so that millions of them are never in memory
// at once.
import { redactedValue, type HistoryEvent, type JsonValue, type ReadonlyList } from "../history/index.js";
import { keepsBound, describeMeasure, type Verdict } from "../checker/index.js";
import type { TraceDocument } from "../cluster/index.js";
import type { FaultDefinition } from "../nemesis/index.js";
import { ByteWriter } from "./encoding/bytes.js";
import { pairEvents, type OperationEvents } from "./encoding/columns.js";
import { gatherFaults, gatherGroups, gatherMarks, gatherPhases } from "./gather.js";
import { writeLinearization, type KeyPositions } from "./encoding/linearizations.js";
import type { NodeLog } from "./logs/table.js";
import { gatherNodes, progressAt, sinceLoad, type ReportStatusSample } from "./nodes.js";
import { EventPacker, PackedHistory, type PackedEvents } from "./encoding/pack-events.js";
import { isRecorded, payloadVersion, type ExactTimes, type ReportSubject } from "./payload.js";
import type { PanelRecord, Payload, PayloadVerdict, RecordedFile, ReportPlan } from "./payload.js";
import { summaryOf, withGapsOf, type OfferedCommand } from "./summary.js";
import { installedExtensions } from "../common/index.js";
import type { PanelInput, ReportsExtension } from "./extension.js";

/** What a report asks of each kind of fault, by the kind's name. */
export type ReportedKinds = ReadonlyMap<string, Pick<FaultDefinition, "description" | "phrase" | "strikesLater">>;

/** Everything that a report shows. */
export interface ReportInput<Events = ReadonlyList<HistoryEvent>> {
  /** The plan of the run, or a description of the file if the history was read from one. */
  readonly plan: ReportPlan | RecordedFile;
  readonly subject?: ReportSubject | undefined;
  /** The content of the run's `environment.json`: versions, hashes and options. */
  readonly environment: unknown;
  readonly events: Events;
  readonly verdict: Verdict;
  /** The kinds give the story its words. A fault of any other kind is told by its title. */
  readonly faultKinds: ReportedKinds;
  /** The statuses that Minos polled from the nodes. They tell who led which replica group, and who gave no answer. */
  readonly status?: readonly ReportStatusSample[];
  readonly logs?: readonly NodeLog[];
  /** Reads a JSON Lines file that an extension has left in the run's folder. The lines are not checked. */
  readonly readLines?: (fileName: string) => readonly unknown[];
  /**
   * The messages and state changes of the nodes. A run has a trace only if Minos itself carries the nodes' messages,
   * which it does in a simulation, and for programs that speak the protocol of Jepsen's Maelstrom.
   */
  readonly trace?: TraceDocument;
  /** The command that prints that trace. */
  readonly traceCommand?: string;
  /** The command line that repeats this run. */
  readonly rerun: string;
  /** The commands that the run offers beside that one. */
  readonly next?: readonly OfferedCommand[];
}

/** A report's input whose events may be a generator, or have been compressed during the run (`PackedHistory`). */
export type StreamedReport = Omit<ReportInput, "events"> & { readonly events: Iterable<HistoryEvent> | PackedHistory };

// The payload is a list of sections, each a string of bytes that is compressed separately. These are the indices of the
// first two sections. The columns of the operations follow them.
const jsonSection = 0;
const linearizationsSection = 1;

interface PackedRun extends PackedEvents {
  /** The exact times of the operations that a violation names. */
  readonly exact: readonly ExactTimes[];
  /** All operations if the run has a trace, because a panel that shows the trace needs them. Otherwise the list is empty. */
  readonly operations: readonly OperationEvents[];
}

/** Packs the operations into columns and collects the other facts that the page needs. */
function packEvents({ events, verdict, trace }: StreamedReport): PackedRun {
  const violationOperations = new Set(
    verdict.violations.flatMap(({ operations, writes = [] }) => [...operations, ...writes]),
  );
  if (events instanceof PackedHistory)
    return { ...events.end(), exact: events.timesOf(violationOperations), operations: [] };

  const packer = new EventPacker();
  const exact = new Map<number, ExactTimes>();
  const tracedEvents: HistoryEvent[] = [];
  for (const event of events) {
    // `operation` is the index of the operation to which the event belongs, or null for an event such as a fault.
    const operation = packer.add(event);
    if (operation === null || event.type === "header") continue;
    if (trace !== undefined) tracedEvents.push(event);
    if (!violationOperations.has(operation)) continue;

    // The first event of an operation is its call, and the second one is its end.
    const callTimes = exact.get(operation);
    if (callTimes === undefined) exact.set(operation, { operation, callNs: event.time, endNs: null });
    else exact.set(operation, { ...callTimes, endNs: event.time });
  }

  return {
    ...packer.end(),
    exact: [...violationOperations].flatMap((operation) => exact.get(operation) ?? []),
    operations: pairEvents(tracedEvents),
  };
}

/**
 * Takes the linearizations out of the verdict, because they are too large for JSON, and encodes them in the order of
 * checkers and keys. Also adds a description to each measure of test strength (a number that says how much the run has
 * tested), because the code in the browser cannot look those descriptions up.
 */
function splitVerdict(
  verdict: Verdict,
  positions: KeyPositions,
): { verdict: PayloadVerdict; linearizations: Uint8Array } {
  const writer = new ByteWriter();
  const withGaps = withGapsOf(verdict);
  const checkers = verdict.checkers.map((checker) => ({
    ...checker,
    keys: (checker.keys ?? []).map((key) => {
      writeLinearization(writer, key.linearization, positions);
      return { ...withGaps(key), linearization: null };
    }),
  }));
  const strength = verdict.strength.map((measure) => ({
    ...measure,
    ...describeMeasure(measure),
    enough: keepsBound(measure),
  }));
  return { verdict: { ...verdict, checkers, strength }, linearizations: writer.take() };
}

/** The panels of the extensions that have something to show for this run. */
function panelsOf(run: PanelInput): readonly PanelRecord[] {
  const all = installedExtensions<ReportsExtension>().flatMap(({ panels = [] }) => panels);
  return all.flatMap((panel) => {
    const content = panel.contentOf(run);
    if (content === null) return [];
    return [{ id: panel.id, title: panel.title, explains: panel.explains?.(run.verdict) ?? false, content }];
  });
}

/** The payload in packed sections: JSON, linearizations, then the columns of the operations. */
export function encodePayload(input: StreamedReport): Uint8Array {
  const { packer, dictionaries, otherEvents, exact, positions, endNs, operations } = packEvents(input);
  const { verdict, linearizations } = splitVerdict(input.verdict, positions);
  const header = otherEvents.find((event) => event.type === "header");
  const { plan } = input;
  const faults = gatherFaults(otherEvents);
  const samples = sinceLoad(input.status ?? []);
  const groups = gatherGroups(samples);

  const payload: Payload = {
    version: payloadVersion,
    plan,
    subject: input.subject,
    environment: (input.environment ?? null) as JsonValue,
    verdict,
    summary: summaryOf({ ...input, faults, isRecorded: isRecorded(plan) }),
    rerun: input.rerun,
    traceCommand: input.traceCommand,
    run: {
      id: header?.run ?? plan.name,
      startedAt: header?.startedAt ?? "",
      model: header?.model ?? "",
      workloads: header?.workloads,
      initial: header?.initial ?? null,
      keyed: header?.keyed ?? true,
      build: header?.build ?? plan.build,
    },
    endNs,
    phases: gatherPhases(otherEvents, endNs),
    faults,
    groups,
    nodes: gatherNodes(samples),
    progressAtViolation: progressAt(input.trace, verdict.violations.find(({ timeNs }) => timeNs !== null)?.timeNs),
    marks: gatherMarks(otherEvents),
    exact,
    panels: panelsOf({ ...input, others: otherEvents, operations, faults, groups }),
    operations: dictionaries,
  };

  // The dictionaries of the operations hold the values of the history, and errors that are redacted already.
  packer.add(jsonSection, new TextEncoder().encode(JSON.stringify(redactedValue(payload, ["operations"]))));
  packer.add(linearizationsSection, linearizations);
  return packer.join();
}
