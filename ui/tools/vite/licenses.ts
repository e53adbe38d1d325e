/** Writes licenses.txt: the licences of everything that is built into the page or into the program, for any system. */
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import type { Plugin } from "vite";

/** A Go module or an npm package, and a folder in it whose code is used. */
interface Dependency {
  readonly name: string;
  readonly root: string;
  readonly folder: string;
  /** A bundled file, for packages that have their licence only at the top of their files. */
  readonly source?: string;
}

const repository = join(import.meta.dirname, "../../..");

/** Returns a plugin for the page's build, and one for the builds of its workers, which end before that. */
export function licenses(): { page: Plugin; workers: Plugin } {
  const bundled = new Set<string>();
  const workers: Plugin = {
    name: "licenses",
    renderChunk(_code, chunk) {
      for (const id of chunk.moduleIds) bundled.add(id);
    },
  };
  const page: Plugin = {
    ...workers,
    apply: (_config, { command, isSsrBuild }) => command === "build" && !isSsrBuild,
    generateBundle() {
      this.emitFile({ type: "asset", fileName: "licenses.txt", source: describe([...goDependencies(), ...npmDependencies(bundled)]) });
    },
  };
  return { page, workers };
}

function npmDependencies(files: Iterable<string>): Dependency[] {
  return [...files].flatMap((file) => {
    const root = /^[^\0]*\/node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0];
    if (!root) return [];
    const { name, version } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as { name: string; version: string };
    return [{ name: `${name} ${version} (npm)`, root, folder: root, source: file.replace(/\?.*/, "") }];
  });
}

function goDependencies(): Dependency[] {
  const go = (env: Record<string, string>, ...args: string[]): string[] =>
    execFileSync("go", args, { cwd: repository, env: { ...process.env, CGO_ENABLED: "0", ...env }, encoding: "utf8" })
      .split("\n")
      .filter((line) => line !== "");
  const format = "{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}}\t{{.Dir}}\t{{$.Dir}}{{end}}{{end}}";
  const lines = [
    ...["linux", "darwin", "windows"].flatMap((GOOS) => go({ GOOS, GOARCH: "amd64" }, "list", "-deps", "-f", format, "./server/raftplay")),
    ...go({ GOOS: "js", GOARCH: "wasm" }, "list", "-deps", "-f", format, "./wasm/...", "./server/internal/classroom/device/wasm"),
  ];
  const modules = lines.map((line) => line.split("\t")).map(([name, root, folder]) => ({ name: `${name} (Go)`, root, folder }));
  // Go has the same licence as its x modules. Not every installation of Go has the file.
  const sameAsGo = modules.find(({ name }) => name.startsWith("golang.org/x/sys "))!.root;
  return [{ name: "Go's runtime and standard library", root: sameAsGo, folder: sameAsGo }, ...modules];
}

/** The licence files in a dependency's used folder and above it. */
function licenseFiles({ root, folder }: Dependency): string[] {
  const here = readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile() && /^(licen[cs]e|copying|notice|patents)(?!.*\.go$)/i.test(entry.name))
    .map((entry) => join(folder, entry.name));
  return relative(root, folder) === "" ? here : [...here, ...licenseFiles({ name: "", root, folder: dirname(folder) })];
}

function licenseTexts(dependency: Dependency): string[] {
  const files = licenseFiles(dependency);
  if (files.length > 0) return files.map((file) => readFileSync(file, "utf8").trim());
  const comment = dependency.source && /^(\/\/.*\n)+/.exec(readFileSync(dependency.source, "utf8"))?.[0];
  if (!comment?.includes("Copyright")) throw new Error(`no licence was found for ${dependency.source ?? dependency.name}`);
  return [comment.replace(/^\/\/ ?/gm, "").trim()];
}

/** Each text stands once, below the names of all that have it. */
function describe(dependencies: readonly Dependency[]): string {
  const namesByText = new Map<string, Set<string>>();
  for (const dependency of [{ name: "raftplay", root: repository, folder: repository }, ...dependencies]) {
    for (const text of licenseTexts(dependency)) namesByText.set(text, (namesByText.get(text) ?? new Set<string>()).add(dependency.name));
  }
  const rule = "=".repeat(80);
  const sections = [...namesByText].map(([text, names]) => `${rule}\n${[...names].sort().join("\n")}\n${rule}\n\n${text}\n`);
  const introduction =
    "raftplay's program and its page contain the following software. Its source code is in the Go module or\n" +
    "the npm package with the given name and version.\n";
  return [introduction, ...sections.sort()].join("\n");
}
