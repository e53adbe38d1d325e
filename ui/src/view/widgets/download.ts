/** Lets the browser save a file. */
export function download(content: BlobPart, type: string, name: string): void {
  const url = URL.createObjectURL(new Blob([content], { type }));
  const a = document.createElement("a");
  a.href = url;
  a.download = name;
  a.click();
  setTimeout(() => URL.revokeObjectURL(url), 10_000);
}

const fileNameLengthMax = 60;

/** Keeps only letters and digits, which every system allows. */
export const fileNameOf = (words: string): string =>
  [...words.replace(/[^\p{L}\p{M}\p{N}]+/gu, " ").trim()].slice(0, fileNameLengthMax).join("");
