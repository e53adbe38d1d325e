/** `npm run texts` brings the template of the page's texts and all PO files up to date. With a tag, it adds that language. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { readLessons, readPoFile, templatePath, translatedTags, translationPath } from "./catalogs";
import { extract, readSources } from "./extract";
import { domains, isTranslated, merge, writePo } from "./poFile";

const { entries, mistakes } = extract(readSources("src"));
for (const mistake of mistakes) console.error(mistake);
if (mistakes.length > 0) process.exitCode = 1;
writeFileSync(templatePath("page"), writePo({ headers: {}, entries }));

for (const tag of new Set([...translatedTags(), ...process.argv.slice(2)])) {
  for (const domain of domains) {
    const path = translationPath(tag, domain);
    const file = merge(readPoFile(templatePath(domain)).entries, readPoFile(path));
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, writePo(file));
    console.log(`${tag}, ${domain}: ${file.entries.filter(isTranslated).length} of ${file.entries.length} texts are translated`);
  }
  const lessons = readLessons(tag);
  console.log(`${tag}, lessons: ${lessons.filter(({ texts }) => texts.length > 0).length} of ${lessons.length} files are translated`);
  for (const { problem } of lessons) if (problem) console.log(`  ${problem}`);
}
