// Everything that shows runs to people: the HTML report of a run, its picture, its text for an issue, and the pages
// about many runs. `README.md` describes the parts and defines their terms.
export { writeReport, type ReportInput, type StreamedReport } from "./build.js";
export { campaignPage, resultsPage, type CampaignPageRun, type MachineLoad } from "./campaign-page.js";
export { ciPage, type CiPage, type CiPageCheck } from "./ci-page.js";
export type { FindCard } from "./campaign-finds.js";
export type { Growth, PairCell } from "./campaign-reach.js";
export { sinceLoad, type ReportStatusSample } from "./nodes.js";
export type { ScoreTable } from "./campaign-sections.js";
export { issueParagraphs, markdownList } from "./issue.js";
export { drawPicture } from "./picture/picture.js";
export { findChromium, writePng } from "./picture/png.js";
export {
  examplesNoteOf,
  figuresOf,
  isolationOf,
  meaningOf,
  nameOf,
  ownerSentences,
  stillHolding,
  systemOfPlan,
} from "./verdict-labels.js";
export { gatherFaults } from "./gather.js";
export { summaryOf, violationTitle, type OfferedCommand, type ReportSummary } from "./summary.js";
export { reportOfHistory } from "./recorded-history.js";
export type { FaultRecord, GroupRecord, ReportPlan, ReportSubject } from "./payload.js";
export { decodeReport } from "./decode-report.js";
export { foldedLogOf, repeatsText } from "./logs/excerpt.js";
export { parseLine, withoutTimestamp } from "./logs/line.js";
export type { NodeLog } from "./logs/table.js";
export { notesOf, sentencesOf, storyPartsOf } from "./story/story.js";
export type { Story, StoryFigure, StoryParts } from "./story/story.js";
export { introductionOfLogLine } from "./story/phrases.js";
export { confirmationFileName, confirmationOf, type Confirmation } from "./story/confirmation.js";
export { PackedHistory } from "./encoding/pack-events.js";
export type { DrawingInput, Panel, PanelInput, ReportsExtension, StorySources } from "./extension.js";

// Only extensions use the following, outside of this folder.
export type { OperationEvents } from "./encoding/columns.js";
export { logEntriesOf, type LogEntry, type LogTable } from "./logs/entries.js";
export { byName, nearest } from "./order.js";
export type { Drawn } from "./picture/core.js";
export { svgOf, text, wrapped } from "./picture/shapes.js";
export { describeMachine } from "./story/cluster.js";
export { describeFaults, phraseOf } from "./story/fault-phrases.js";
export { listed, shortened } from "./story/phrases.js";
export { sceneOf, type Scene } from "./story/scene.js";
export { countCards } from "./campaign-finds.js";
