// Everything that shows runs to people: the HTML report of a run, its picture, its text for an issue, and the pages
// about many runs. `README.md` describes the parts and defines their terms.
export { reportPage, writeReport, type ReportInput, type StreamedReport } from "./build.js";
export * from "./results-pages.js";
export { campaignPage, type CampaignPageRun, type MachineLoad } from "./campaign-page.js";
export { sinceLoad, type ReportStatusSample } from "./nodes.js";
export type { CanaryRow } from "./campaign-sections.js";
export { issueParagraphs, markdownList } from "./issue.js";
export { drawPicture } from "./picture/picture.js";
export { findChromium, writePng } from "./picture/png.js";
export { findBreaches } from "./trace/breaches.js";
export { buildDiagram } from "./trace/diagram.js";
export { filterTrace, type TraceFilter } from "./trace/filter.js";
export { traceText } from "./trace/text.js";
export {
  figuresOf,
  isolationOf,
  meaningOf,
  ownerSentences,
  stillHolding,
  verdictNames,
  systemOfPlan,
} from "./verdict-labels.js";
export { reportOfHistory } from "./recorded-history.js";
export type { LogExcerpt, ReportPlan, ReportSubject } from "./payload.js";
export { PackedHistory } from "./encoding/pack-events.js";
