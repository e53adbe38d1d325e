import { createJiti } from "jiti";

/** @type {typeof import("./tools/lint/oldFiles")} */
const { filesToLint } = await createJiti(import.meta.url).import("./tools/lint/oldFiles.ts");

/** @type {import("prettier").Config} */
export default {
  printWidth: 140,
  plugins: ["prettier-plugin-svelte"],
  // No file has the pragma, so an editor formats only the new ones.
  requirePragma: true,
  overrides: [{ files: filesToLint().map((path) => `./${path}`), options: { requirePragma: false } }],
};
