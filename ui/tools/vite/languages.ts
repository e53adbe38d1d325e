/** Gives the page its catalogues as JSON files, and their addresses in a meta element, which the script in index.html can read, too. */
import { createHash } from "node:crypto";
import { createJiti } from "jiti";
import type { Plugin } from "vite";
import { pseudoTag } from "../../src/i18n/choice.ts";
import type { CatalogFile, Translations } from "../../src/i18n/text.ts";

export function languages(): Plugin {
  const files = new Map<string, string>();
  const add = (name: string, content: CatalogFile | Translations): string => {
    const json = JSON.stringify(content);
    const fileName = `assets/${name}-${createHash("sha256").update(json).digest("hex").slice(0, 8)}.json`;
    files.set(fileName, json);
    return fileName;
  };
  /** Returns tag=address for each language. */
  const addAll = async (): Promise<string[]> => {
    // Node cannot load the page's modules by itself.
    const source = await createJiti(import.meta.url).import<typeof import("../gettext/catalogs.ts")>("../gettext/catalogs.ts");
    return [...source.translatedTags(), pseudoTag].map((tag) => {
      const { core, ...first } = source.readCatalog(tag);
      return `${tag}=${add(`${tag}.catalog`, { ...first, coreAddress: add(`${tag}.catalog-core`, core) })}`;
    });
  };
  return {
    name: "languages",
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
      async handler(html) {
        const list = (await addAll()).join(" ");
        return html.replace("<title>", `<meta name="raftplay-catalogs" content="${list}" />\n    <title>`);
      },
    },
    generateBundle() {
      for (const [fileName, source] of files) this.emitFile({ type: "asset", fileName, source });
    },
  };
}
