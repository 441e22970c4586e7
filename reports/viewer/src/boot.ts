// Starts the viewer, the code that shows a report in the browser. That code makes up most of a small report's size, so
// `vite.config.ts` stores it deflated in the element `#minos-viewer`. This script inflates the code and runs it. It is
// the only script that a report holds as plain text.
import { fromBase64, inflated, showUnreadable } from "./unpack.js";

async function start(): Promise<void> {
  const packed = document.querySelector("#minos-viewer");
  const viewer = document.createElement("script");
  viewer.type = "module";
  viewer.textContent = await inflated(fromBase64(packed?.textContent ?? "")).text();
  packed?.remove();
  document.querySelector("#minos-boot")?.remove();
  document.head.append(viewer);
}

start().catch(showUnreadable);
