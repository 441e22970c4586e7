// Runs the commands of the pages that test the included store.
import { pagesOf } from "./commands.js";
import { testPages } from "./project.js";

testPages(pagesOf("store"));
