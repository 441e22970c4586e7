// Runs the commands of the pages that have a hunt.
import { pagesOf } from "./commands.js";
import { testPages } from "./project.js";

testPages(pagesOf("hunts"));
