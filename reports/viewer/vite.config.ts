// Builds the viewer, the page of a report without any data, into one self-contained file: dist/reports/viewer.html.
// Every report contains a copy of the viewer. So its script is stored deflated, which halves the size of that copy, and
// a small boot script (src/boot.ts) inflates it when the page opens.
import { fileURLToPath } from "node:url";
import { deflateRawSync } from "node:zlib";
import { buildSync } from "esbuild";
import { defineConfig, type Plugin } from "vite";
import { viteSingleFile } from "vite-plugin-singlefile";

const inlineScript = /<script type="module"[^>]*>([\s\S]*?)<\/script>/;

function bootScript(): string {
  const entryPoints = [fileURLToPath(new URL("src/boot.ts", import.meta.url))];
  const { outputFiles } = buildSync({ entryPoints, bundle: true, minify: true, format: "esm", write: false });
  return outputFiles.map(({ text }) => text.trim()).join("");
}

/** Replaces the inlined script with its deflated form and the boot script. */
function deflateScript(): Plugin {
  return {
    name: "minos-deflate-script",
    enforce: "post",
    generateBundle: {
      order: "post",
      handler(_options, bundle) {
        for (const file of Object.values(bundle)) {
          if (file.type !== "asset" || !file.fileName.endsWith(".html")) continue;
          const page = String(file.source);
          const [element, script] = inlineScript.exec(page) ?? [];
          if (element === undefined || script === undefined) throw new Error("the viewer's script was not inlined");

          const base64 = deflateRawSync(script, { level: 9 }).toString("base64");
          const parts = [
            `<script type="application/octet-stream" id="minos-viewer">${base64}</script>`,
            `<script type="module" id="minos-boot">${bootScript()}</script>`,
          ];
          // With a function as its argument, `replace` gives no special meaning to a `$` in the scripts.
          file.source = page.replace(element, () => parts.join("\n    "));
        }
      },
    },
  };
}

export default defineConfig({
  root: fileURLToPath(new URL(".", import.meta.url)),
  plugins: [viteSingleFile({ removeViteModuleLoader: true }), deflateScript()],
  oxc: { jsx: { runtime: "automatic", importSource: "preact" } },
  build: {
    outDir: fileURLToPath(new URL("../../dist/reports", import.meta.url)),
    emptyOutDir: true,
    license: { fileName: "LICENSES.md" },
    target: "es2022",
    rollupOptions: { input: fileURLToPath(new URL("viewer.html", import.meta.url)) },
  },
  logLevel: "warn",
});
