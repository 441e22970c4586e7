// What this extension adds to the page of a report.
import type { PanelComponent } from "../../../reports/viewer/src/sections/panels.js";
import { waysId, type Ways } from "../way/way.js";
import "./ways.css";
import { WayDiagrams } from "./ways.js";

const WaysFigure: PanelComponent<Ways> = ({ content }) => <WayDiagrams {...content} />;

export const components = { [waysId]: WaysFigure };
