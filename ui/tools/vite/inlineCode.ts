/**
 * Puts src/startFailure.ts and src/preloadLesson.ts into index.html, and lists the hashes of the inline script and style there.
 * `raftplay serve` and `raftplay site` copy the list into their content security policies, which allow no other inline code.
 */
import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { minify, transformWithOxc, type Plugin, type Rolldown } from "vite";

/** They become one script, so they can import only each other. */
const sources = ["src/i18n/choice.ts", "src/startFailure.ts", "src/preloadLesson.ts"];

/** While a divider is dragged, paneforge adds an empty style element, and then sets the cursor in it. */
const cursors = ["ew", "e", "w", "ns", "n", "s"];
const dividerStyles = ["", ...cursors.map((cursor) => `*{cursor: ${cursor}-resize!important;}`)];

export function inlineCode(): Plugin {
  return {
    name: "inline-code",
    apply: "build",
    transformIndexHtml: {
      order: "post",
      async handler(html, { bundle = {} }) {
        // It must also run in browsers that are too old for the page.
        const target = "es2017";
        const source = sources.map((name) => readFileSync(new URL(`../../${name}`, import.meta.url), "utf8")).join("\n");
        const { code } = await transformWithOxc(source.replace(/^import .*|^export /gm, ""), "inline.ts", { target });
        const { code: script } = await minify("inline.js", `(() => {${code}})()`, { compress: { target } });
        const hashes = [script, /<style>(.*)<\/style>/s.exec(html)![1], ...dividerStyles].map(
          (text) => `'sha256-${createHash("sha256").update(text).digest("base64")}'`,
        );
        const page = filesOf("page", bundle).filter((name) => !html.includes(name));
        const lists = {
          inline: hashes,
          introduction: Object.keys(bundle).filter((name) => /\bfirst-minute-.*\.opening$/.test(name)),
          page,
          lesson: filesOf("lessonActivity", bundle).filter((name) => !html.includes(name) && !page.includes(name)),
        };
        const metas = Object.entries(lists).map(([name, list]) => `<meta name="raftplay-${name}" content="${list.join(" ")}" />`);
        // The first request gets the connection that is open already, which saves a round trip. That should be the largest file.
        const [largest] = /<link rel="modulepreload"[^>]*\/first-[^>]*>/.exec(html)!;
        // After the stylesheet, the script would block the parser until that has arrived.
        return html
          .replace(largest, "")
          .replace("<style>", () => [largest, ...metas, `<script>${script}</script>`, "<style>"].join("\n    "));
      },
    },
  };
}

/** The scripts and styles that the chunks of a name need. */
function filesOf(chunk: string, bundle: Rolldown.OutputBundle): string[] {
  const files = new Set(Object.keys(bundle).filter((name) => name.startsWith(`assets/${chunk}-`) && name.endsWith(".js")));
  for (const name of files) {
    const file = bundle[name];
    if (file.type === "chunk") for (const other of [...file.imports, ...(file.viteMetadata?.importedCss ?? [])]) files.add(other);
  }
  return [...files];
}

/** The list in a built page; "" if there is none yet. */
export function builtInlineHashes(page: URL): string {
  return existsSync(page) ? (/<meta name="raftplay-inline" content="([^"]*)"/.exec(readFileSync(page, "utf8"))?.[1] ?? "") : "";
}
