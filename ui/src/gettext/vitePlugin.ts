/** Gives the page its catalogues as JSON files, and their addresses in a meta element, which the script in index.html can read, too. */
import { createHash } from "node:crypto";
import type { Plugin } from "vite";
import { pseudoTag } from "../i18n/choice";
import type { CatalogFile, Translations } from "../i18n/text";
import { readCatalog, translatedTags } from "./catalogs";

export function catalogs(): Plugin {
  const files = new Map<string, string>();
  const add = (name: string, content: CatalogFile | Translations): string => {
    const json = JSON.stringify(content);
    const fileName = `assets/${name}-${createHash("sha256").update(json).digest("hex").slice(0, 8)}.json`;
    files.set(fileName, json);
    return fileName;
  };
  const addLanguage = (tag: string): string => {
    const { core, ...first } = readCatalog(tag);
    return add(`${tag}.catalog`, { ...first, coreAddress: add(`${tag}.catalog-core`, core) });
  };
  return {
    name: "catalogs",
    apply: (_config, { isSsrBuild }) => !isSsrBuild,
    configureServer(server) {
      server.middlewares.use((request, response, next) => {
        const json = files.get(request.url?.slice(1) ?? "");
        if (json) response.setHeader("Content-Type", "application/json").end(json);
        else next();
      });
    },
    transformIndexHtml: {
      order: "pre",
      handler(html) {
        const list = [...translatedTags(), pseudoTag].map((tag) => `${tag}=${addLanguage(tag)}`).join(" ");
        return html.replace("<title>", `<meta name="raftplay-catalogs" content="${list}" />\n    <title>`);
      },
    },
    generateBundle() {
      for (const [fileName, source] of files) this.emitFile({ type: "asset", fileName, source });
    },
  };
}
