/** Gives the page its catalogues as JSON files, and their addresses in a meta element, which the script in index.html can read, too. */
import { createHash } from "node:crypto";
import type { Plugin } from "vite";
import { readCatalog, translatedTags } from "./catalogs";
import { pseudoTag } from "./pseudoLanguage";

export function catalogs(): Plugin {
  let files = new Map<string, { readonly name: string; readonly json: string }>();
  const read = (): void => {
    files = new Map(
      [...translatedTags(), pseudoTag].map((tag) => {
        const json = JSON.stringify(readCatalog(tag));
        return [tag, { name: `assets/${tag}.catalog-${createHash("sha256").update(json).digest("hex").slice(0, 8)}.json`, json }];
      }),
    );
  };
  return {
    name: "catalogs",
    apply: (_config, { isSsrBuild }) => !isSsrBuild,
    configureServer(server) {
      server.middlewares.use((request, response, next) => {
        const file = [...files.values()].find(({ name }) => request.url === `/${name}`);
        if (file) response.setHeader("Content-Type", "application/json").end(file.json);
        else next();
      });
    },
    transformIndexHtml: {
      order: "pre",
      handler(html) {
        read();
        const list = [...files].map(([tag, { name }]) => `${tag}=${name}`).join(" ");
        return html.replace("<title>", `<meta name="raftplay-catalogs" content="${list}" />\n    <title>`);
      },
    },
    generateBundle() {
      for (const { name, json } of files.values()) this.emitFile({ type: "asset", fileName: name, source: json });
    },
  };
}
