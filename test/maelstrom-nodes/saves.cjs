// Right and wrong ways to keep state in a file. The argument names one.
const fs = require("node:fs");
const serve = require("./primary.cjs");

const file = "state.json";
const load = () => (fs.existsSync(file) ? JSON.parse(fs.readFileSync(file, "utf8")) : {});

function syncFolder() {
  const folder = fs.openSync(".", "r");
  fs.fsyncSync(folder);
  fs.closeSync(folder);
}

/** Puts the file `next` in place, once `write` has made it. */
const replacing = (write) => async (text) => {
  await write(text);
  fs.renameSync("next", file);
  syncFolder();
};

const ways = {
  // These are correct under kills and power cuts.
  flush: replacing((text) => fs.writeFileSync("next", text, { flush: true })),
  promises: replacing(async (text) => {
    const next = await fs.promises.open("next", "w");
    await next.writeFile(text);
    await next.datasync();
    await next.close();
  }),
  stream: replacing(
    (text) => new Promise((resolve) => fs.createWriteStream("next", { flush: true }).on("close", resolve).end(text)),
  ),

  // These empty their only copy to write the next one.
  "in-place-sync": (text) => fs.writeFileSync(file, text, { flush: true }),
  "in-place-async": (text) => fs.promises.writeFile(file, text, { flush: true }),

  // These are wrong only under power cuts.
  "no-file-sync": replacing((text) => fs.writeFileSync("next", text)),
  "no-folder-sync"(text) {
    fs.writeFileSync("next", text, { flush: true });
    fs.renameSync("next", file);
  },
};

serve({ load, save: ways[process.argv[2]] });
