// The environment of the processes that tests start.
import "../../extensions/install.js";
import { forgetSecrets } from "../../history/testing/forget-secrets.js";
import { setPageClock } from "../../reports/viewer/src/format.js";

// Test files share their process, and the words of one file's project must not be masked in the next.
forgetSecrets();
// Decoding a report sets the clock of all printed times, and the last report of one file may count lines.
setPageClock();

// Node.js parses the certificates of NODE_EXTRA_CA_CERTS at each start, which can triple the
// cost of a start. Tests start hundreds of processes, and only npm needs the certificates.
const certificates = process.env["NODE_EXTRA_CA_CERTS"];
if (certificates !== undefined) process.env["MINOS_NPM_CA_CERTS"] = certificates;
delete process.env["NODE_EXTRA_CA_CERTS"];
// A run that a test makes must not report to the job that runs the tests.
delete process.env["GITHUB_ACTIONS"];
delete process.env["GITHUB_STEP_SUMMARY"];

/** For npm, which may have to reach its registry. */
export const npmEnvironment = { ...process.env, NODE_EXTRA_CA_CERTS: process.env["MINOS_NPM_CA_CERTS"] };
