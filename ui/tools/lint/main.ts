/** Runs ESLint and Prettier on the page's new files, or on those of them that are named. With --fix, they correct what they can. */
import { spawnSync } from "node:child_process";
import { filesToLint } from "./oldFiles.ts";

function passes(command: string, ...args: string[]): boolean {
  const { status, error } = spawnSync(command, args, { stdio: "inherit" });
  if (error) throw error;
  return status === 0;
}

const fix = process.argv.includes("--fix");
const named = process.argv.slice(2).filter((arg) => arg !== "--fix");
const files = filesToLint().filter((path) => named.length === 0 || named.includes(path));
const scripts = files.filter((path) => /\.([cm]?[jt]s|svelte)$/.test(path));
const linted = scripts.length === 0 || passes("eslint", "--max-warnings=0", ...(fix ? ["--fix"] : []), ...scripts);
// With prettier.config.ts, Prettier would match each file against the paths of all others, which takes longer than to format it.
const config = "--config=tools/lint/prettierOptions.ts";
const formatted = files.length === 0 || passes("prettier", config, "--log-level=warn", fix ? "--write" : "--check", ...files);
if (!linted || !formatted) {
  console.error(`
lint: correct the files above${fix ? "" : "; `npm --prefix ui run format` does what can be done automatically"}.
If one of them is an old file that was moved or renamed, ${fix ? "undo its formatting" : "do not format it"}: change its path in ui/tools/lint/oldFiles.txt.`);
  process.exitCode = 1;
}
