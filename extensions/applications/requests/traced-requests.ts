// Reads the requests between services that a run has recorded (events.ts). The file may be absent, or end in
// the middle of a line if the run was killed. A report then shows what there is.
import * as v from "valibot";
import { requestBreakages } from "../../../history/index.js";
import type { ReportInput } from "../../../reports/index.js";
import { requestsFileName, type TracedRequest } from "./events.js";

const requestSchema: v.GenericSchema<TracedRequest> = v.object({
  time: v.number(),
  caller: v.string(),
  server: v.string(),
  connection: v.number(),
  kind: v.string(),
  shown: v.optional(v.string()),
  ids: v.array(v.number()),
  transaction: v.optional(v.number()),
  pushed: v.optional(v.literal(true)),
  answer: v.optional(v.object({ time: v.number(), summary: v.string() })),
  broken: v.optional(v.picklist(requestBreakages)),
});

export const readTracedRequests = ({ readLines }: Pick<ReportInput, "readLines">): readonly TracedRequest[] =>
  (readLines?.(requestsFileName) ?? []).filter((line) => v.is(requestSchema, line));
