// What this extension adds to the page of a report.
import type { PanelComponent } from "../../../reports/viewer/src/sections/panels.js";
import { matrixId } from "../cells/page/content.js";
import { waysId, type Ways } from "../way/way.js";
import "./ways.css";
import "./matrix.css";
import { LinkToMatrix, MatrixSection } from "./matrix.js";
import { WayDiagrams } from "./ways.js";

const WaysFigure: PanelComponent<Ways> = ({ content, run, viewModel }) => (
  <>
    {content.cell !== undefined && <LinkToMatrix cell={content.cell} run={run} viewModel={viewModel} />}
    <WayDiagrams {...content} />
  </>
);

export const components = { [waysId]: WaysFigure, [matrixId]: MatrixSection };
