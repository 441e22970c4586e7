// Everything that shows runs to people: the HTML report of a run, its picture, its text for an issue, and the pages
// about many runs. `README.md` describes the parts and defines their terms.
export { writeReport, type ReportInput, type StreamedReport } from "./build.js";
export { campaignPage, resultsPage, type CampaignPageRun, type MachineLoad } from "./campaign-page.js";
export type { FindCard } from "./campaign-finds.js";
export type { Growth, PairCell } from "./campaign-reach.js";
export { sinceLoad, type ReportStatusSample } from "./nodes.js";
export type { ScoreTable } from "./campaign-sections.js";
export { issueParagraphs, markdownList } from "./issue.js";
export { drawPicture } from "./picture/picture.js";
export { findChromium, writePng } from "./picture/png.js";
export {
  describeFurtherViolations,
  figuresOf,
  isolationOf,
  meaningOf,
  nameOf,
  ownerSentences,
  stillHolding,
  systemOfPlan,
} from "./verdict-labels.js";
export { reportOfHistory } from "./recorded-history.js";
export type { ReportPlan, ReportSubject } from "./payload.js";
export { decodeReport } from "./decode-report.js";
export { foldedLogOf, repeatsText } from "./logs/excerpt.js";
export { parseLine } from "./logs/line.js";
export type { NodeLog } from "./logs/table.js";
export { notesOf, sentencesOf } from "./story/story.js";
export { PackedHistory } from "./encoding/pack-events.js";
export type { Panel, PanelInput, ReportsExtension } from "./extension.js";
