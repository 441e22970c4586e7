// The records of power cuts come from a Perl script, which no compiler checks. These tests stand in for one.
import { PassThrough } from "node:stream";
import { expect, test } from "vitest";
import { scriptText } from "../../common/index.js";
import type { ClusterEvent } from "../cluster.js";
import { nodeName } from "../names.js";
import { LoopDisk } from "./loop-disk.js";

/** A disk whose holder gives this answer to its first request. */
function diskThatAnswers(json: string) {
  const answers = new PassThrough();
  const events: ClusterEvent[] = [];
  const holders = [{ requests: new PassThrough(), answers }];
  const disk = new LoopDisk({ node: nodeName("n1"), holders, emit: (event) => void events.push(event) });

  answers.end(`ok ${json}\n`);
  return { disk, events };
}

/** One record of a cut, made from the format string that the script itself uses. */
function recordOfScript(): string {
  const [, format = ""] = /'(\{"cut_ms_ago".*\})'/.exec(scriptText("cluster/scripts/disk-holder.pl")) ?? [];
  return format.replace(/%s\}$/, "true}").replaceAll("%s", "40");
}

test("the script's record of a cut has the fields that the witnesses of power cuts read", async () => {
  const { disk } = diskThatAnswers(`[${recordOfScript()}]`);

  expect(await disk.cuts()).toEqual([
    { cut_ms_ago: 40, written_ms_ago: 40, read_back_ms_ago: 40, torn_read_back_ms_ago: 40, had_new_names: true },
  ]);
});

test("a record that lacks a field ends the run, and is not taken for a node that wrote nothing", async () => {
  const { disk, events } = diskThatAnswers(`[${recordOfScript().replace("written_ms_ago", "changed_ms_ago")}]`);

  await expect(disk.cuts()).rejects.toThrow('needs a number or null as "0.written_ms_ago", found nothing');
  expect(events).toMatchObject([{ type: "error", endsRun: true }]);
});
