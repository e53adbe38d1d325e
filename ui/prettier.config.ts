import type { Config } from "prettier";
import { filesToLint } from "./tools/lint/oldFiles.ts";
import options from "./tools/lint/prettierOptions.ts";

export default {
  ...options,
  // No file has the pragma, so an editor formats only the new ones.
  requirePragma: true,
  overrides: [{ files: filesToLint().map((path) => `./${path}`), options: { requirePragma: false } }],
} satisfies Config;
