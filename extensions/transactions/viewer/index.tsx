// What this extension adds to the page of a report.
import { Isolation } from "./isolation.js";
import "./isolation.css";

export { ViolationOfLevel as Counterexample } from "./isolation.js";
export const components = { isolation: Isolation };
