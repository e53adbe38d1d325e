import type { Config } from "prettier";

/** How new files are formatted. prettier.config.ts adds which files those are, for editors. */
export default { printWidth: 140, plugins: ["prettier-plugin-svelte"] } satisfies Config;
