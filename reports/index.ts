// The report: one HTML file that shows what broke, when and why. This folder puts a run's data into
// the viewer, which is prebuilt from `viewer/` (Vite, Preact, uPlot, canvases). The file needs no
// network, and no value of a run can become markup in it.
export { reportPage, writeReport, type ReportInput, type StreamedReport } from "./build.js";
export * from "./results-pages.js";
export { campaignPage, type CampaignPageRun, type MachineLoad } from "./campaign-page.js";
export { sinceLoad, type ReportStatusSample } from "./nodes.js";
export type { CanaryRow } from "./campaign-sections.js";
export { issueParagraphs, markdownList } from "./issue.js";
export { drawPicture } from "./picture/picture.js";
export { findChromium, writePng } from "./picture/png.js";
export { findBreaches } from "./trace/breaches.js";
export { drawTrace } from "./trace/diagram.js";
export { filterTrace, type TraceFilter } from "./trace/filter.js";
export { traceText } from "./trace/text.js";
export { figuresOf, isolationOf, meaningOf, stillHolding, verdictNames, systemOfPlan } from "./verdict-labels.js";
export { reportOfHistory } from "./recorded-history.js";
export type { LogExcerpt, ReportPlan, ReportSubject } from "./payload.js";
export { PackedHistory } from "./encoding/pack-events.js";
