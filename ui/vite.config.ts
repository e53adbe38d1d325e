import { createHash } from "node:crypto";
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { svelte } from "@sveltejs/vite-plugin-svelte";
import type { Plugin } from "vite";
import { defineConfig } from "vitest/config";
import { hashText } from "./src/lesson/hashText.ts";
import { builtInlineHashes, inlineCode } from "./tools/vite/inlineCode.ts";
import { languages } from "./tools/vite/languages.ts";
import { licenses } from "./tools/vite/licenses.ts";
import { RepeatReporter } from "./tools/reporters/vitestReporter.ts";

/** Names the simulation in the page, for programs that measure or check it. A preload would hold up the small files on a slow network. */
function nameWasm(): Plugin {
  return {
    name: "name-wasm",
    transformIndexHtml: {
      order: "post",
      handler(_html, { bundle }) {
        const wasm = Object.keys(bundle ?? {}).find((name) => /\braftplay-.*\.wasm$/.test(name));
        return wasm ? [{ tag: "meta", attrs: { name: "raftplay-core", content: `./${wasm}` }, injectTo: "head" }] : [];
      },
    },
  };
}

/** Builds the service worker and tells it which files there are. */
function serviceWorker(): Plugin {
  const fileName = "sw.js";
  return {
    name: "service-worker",
    apply: (_config, { command, isSsrBuild }) => command === "build" && !isSsrBuild,
    buildStart() {
      this.emitFile({ type: "chunk", id: "src/serviceWorker.ts", fileName });
    },
    writeBundle({ dir = "" }) {
      const files = readdirSync(dir, { recursive: true, withFileTypes: true })
        .filter((f) => f.isFile() && !f.name.startsWith(".") && f.name !== fileName)
        .map((f) => join(f.parentPath, f.name).slice(dir.length + 1))
        // Without a server, there is no class, and only other sites show the preview of a link.
        .filter((name) => !/\bstore-.*\.wasm$|^preview\.png$/.test(name))
        .sort();
      const hash = createHash("sha256");
      for (const name of files) hash.update(readFileSync(join(dir, name)));
      const code = readFileSync(join(dir, fileName), "utf8").replace("FILES", () => JSON.stringify(files));
      // Browsers look for a new version by comparing this file.
      writeFileSync(join(dir, fileName), `${code}// ${hash.digest("hex")}\n`);
    },
  };
}

/** By these, the page tells its own lessons from a teacher's files of the same names. */
function courseHashes(): string[] {
  const folder = new URL("public/lessons/en/", import.meta.url);
  const names = readdirSync(folder).filter((name) => name.endsWith(".md"));
  return names.map((name) => hashText(readFileSync(new URL(name, folder), "utf8")));
}

/** Each also gets what its modules import, unless an earlier one has that. */
const chunkGroups = [
  { name: "first", tags: ["$initial" as const], test: (id: string) => !/\/(index\.html|src\/(main|serviceWorker)\.ts)$/.test(id) },
  // The sentence above the stage needs the tokenizer, and no other part of the commands.
  { name: "page", test: /src\/(page|model\/command\/tokenizer)\.ts$/ },
  { name: "commands", test: /src\/model\/command\/(commandLine|commandActions|conditions)\.ts$|\/CommandMenu\.svelte$/ },
  { name: "timeTravel", test: /src\/source\/simulation\/timeTravel\.ts$/ },
  // As files of their own, these would be smaller than their headers and their loss in compression.
  { name: "small", test: /\/(termColour|inputMethod|storeLogs|keptFiles|chosenFiles|plantedBugs|unseenSimulation|openFiles|answerOrder|paperSettings|openComparison|hashText|lessonProgress)\.ts$/ },
];

/** These tests call vi.mock. */
const replaceModules = ["src/lesson/handIn/backgroundJudge.test.ts", "src/lesson/heldPicture.test.ts", "src/lesson/openings.test.ts", "src/source/simulation/loadWasm.test.ts", "src/places.test.ts", "src/source/simulation/insideQuery.test.ts", "src/source/simulation/linearizabilityCheck.test.ts", "src/source/simulation/longSession.test.ts", "src/source/simulation/reload.test.ts", "src/source/simulation/timeTravel.test.ts"];
/** These play random walks, long runs, many files or all lessons, so `make test` leaves them to `make test-all`. */
const longTests = [
  "src/lesson/handIn/handIn.test.ts",
  "src/lesson/homework/gradebook.test.ts",
  "src/lesson/homework/studentVersion.test.ts",
  "src/lesson/openings.test.ts",
  "src/places.test.ts",
  "src/source/find/runSearch.test.ts",
  "src/source/logs/findingTexts.test.ts",
  "src/source/recording/recording.test.ts",
  "src/source/simulation/longSession.test.ts",
  "src/source/simulation/reload.test.ts",
  "src/source/simulation/timeTravel.test.ts",
  "tools/claims/language.test.ts",
  "tools/code/keyLines.test.ts",
  "tools/lessons/randomLessons.test.ts",
  "tools/lessons/tasks.test.ts",
  "tools/testing/labelsOfLogs.test.ts",
];
/** Like components, their names begin with a capital. */
const componentTests = "src/**/[A-Z]*.test.ts";

const { page: pageLicenses, workers: workerLicenses } = licenses();
const inline = builtInlineHashes(new URL("../static/dist/index.html", import.meta.url));

function coreVersion(): string {
  const source = readFileSync(new URL("../core/version.go", import.meta.url), "utf8");
  const version = /^const Version = "(.+)"/m.exec(source)?.[1];
  if (!version) throw new Error("core/version.go has no line `const Version = …`");
  return version;
}

export default defineConfig(({ isSsrBuild, mode }) => ({
  // Relative URLs work under any path of a static host.
  base: "./",
  // Svelte's checks for development double the time of component tests.
  plugins: [svelte(mode === "test" ? { compilerOptions: { dev: false } } : {}), nameWasm(), languages(), inlineCode(), serviceWorker(), pageLicenses],
  define: {
    WASM_BYTES: statSync(new URL("build/raftplay.wasm", import.meta.url), { throwIfNoEntry: false })?.size ?? 0,
    PAGE_VERSION: JSON.stringify(coreVersion()),
    COURSE_HASHES: courseHashes(),
  },
  build: {
    outDir: "../static/dist",
    emptyOutDir: true,
    target: "es2022",
    // The page's content security policy forbids data: scripts.
    assetsInlineLimit: 0,
    // What a part needs is mostly loaded before it. To add a link for each file takes longer than it saves.
    modulePreload: { resolveDependencies: (_file, files, { hostType }) => (hostType === "html" ? files : files.filter((f) => f.endsWith(".css"))) },
    rolldownOptions: {
      // It reads like a warning, in every build on a slow machine.
      checks: { bundlerTimings: false },
      // Otherwise, the stage would bring every module that this one exports into the first chunk.
      treeshake: { moduleSideEffects: (id) => (id.includes("/src/model/words/describe/") ? false : undefined) },
      output: {
        // Only the entry script is called index. Svelte has a module of a similar name.
        chunkFileNames: ({ name }) => `assets/${name.replace(/^index-/, "svelte-")}-[hash].js`,
        // Browsers fetch six files at a time over HTTP/1.1, and each takes a round trip. So what is needed together is one file.
        codeSplitting: isSsrBuild ? undefined : { groups: chunkGroups },
      },
    },
    // A test in server/internal/dev/precompress has a budget for the compressed page, wasm included.
    chunkSizeWarningLimit: 700,
  },
  worker: { format: "es", plugins: () => [workerLicenses], rolldownOptions: { checks: { bundlerTimings: false } } },
  // For `npm run dev`, with the live cluster of a running server.
  server: {
    // ui/src/source imports text files from core/pb.
    fs: { allow: [".."] },
    proxy: {
      "/api": { target: process.env.RAFTPLAY_URL ?? "http://127.0.0.1:8377", ws: true, changeOrigin: true, rewriteWsOrigin: true },
    },
  },
  // The same policy as `raftplay serve` sends, so that a preview reveals violations.
  preview: {
    headers: {
      "Content-Security-Policy":
        `default-src 'none'; script-src 'self' 'wasm-unsafe-eval' ${inline}; style-src 'self' ${inline}; img-src 'self' data:; connect-src 'self'; worker-src 'self'; manifest-src 'self'`,
    },
  },
  // The tests may have to wait for the processor, so the limits are only there for those that never end.
  test: {
    testTimeout: 900_000,
    hookTimeout: 900_000,
    allowOnly: false,
    reporters: ["default", new RepeatReporter()],
    // Most objects of a simulated run are short-lived, so a larger young generation saves collections.
    execArgv: ["--max-semi-space-size=64"],
    // One process runs all tests, so that it loads every module once, except for tests that replace modules for others, too.
    projects: [
      { extends: true, test: { name: "shared", include: ["{src,tools}/**/*.test.ts"], exclude: [...replaceModules, ...longTests, componentTests], isolate: false } },
      { extends: true, test: { name: "isolated", include: replaceModules, exclude: longTests } },
      { extends: true, test: { name: "long", include: longTests } },
      {
        extends: true,
        resolve: { conditions: ["browser", "production"], alias: { "esm-env": join(import.meta.dirname, "tools/testing/productionEnv.ts") } },
        test: { name: "components", include: [componentTests], environment: "happy-dom", isolate: false },
      },
    ],
  },
}));
