// The headings and the order of the options of a run in `--help`.
import { Help, type Command, type Option } from "commander";

const optionsByHeading = {
  "Main options:": "system compose client set workload nemesis on nodes time-limit seed",
  "The system:": "program system-version upgrade-to replication thresholds toxiproxy base-image",
  "Services of a compose file:": "targets serve exclude allow",
  "Load:": "rate concurrency keys operation-timeout",
  "Checks:": "isolation recovery-bound synced-copies on-violation freeze-for checker-time checker-memory",
  "Plans and results:": "plan allow-code name results explain json junit sarif",
};
const listed = Object.entries(optionsByHeading).flatMap(([heading, names]) =>
  names.split(" ").map((name) => ({ heading, name })),
);

function placeOf(option: Option): number {
  const place = listed.findIndex(({ name }) => name === option.name());
  return place < 0 ? listed.length : place;
}

/** Groups the options of `minos run`. An option that is not listed here comes last. */
export function groupRunOptions(command: Command): void {
  const usual = new Help();
  command.configureHelp({
    visibleOptions: () =>
      usual
        .visibleOptions(command)
        .map((option) => option.helpGroup(listed[placeOf(option)]?.heading ?? "Other options:"))
        .toSorted((one, other) => placeOf(one) - placeOf(other)),
    // Commander would order the headings as their options were added.
    groupItems: (_added, visible, headingOf) => usual.groupItems(visible, visible, headingOf),
  });
}
