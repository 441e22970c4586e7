// What a dry run says about the faults of the outside service.
import { expect, test } from "vitest";
import { clientWith } from "../../../cli/testing/client.js";
import { folderWith } from "../../../cli/testing/perform.js";

test("a message does not call the user's system by the name of its backend", async () => {
  const { out } = await folderWith({}).minos("run", "--dry-run", "--json", ...clientWith("get", "put"));

  expect(out).toContain("the system does not call the outside service");
});
