/** Writes plain text as a paragraph of a lesson. The text can have any key or value in it. */

/** The characters that begin something inline. An underscore inside a word does not. */
const inline = /[\\`*[\]~]|<(?=\S)|&(?=[#\w]+;)|(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])/gu;
/** What the page would turn into a link: the end of a scheme, "www." and mail addresses. */
const link = /:(?=\/\/)|(?<=\bwww)\.|(?<=\w)@|(?<=\/)\//gi;
/** What begins a hint, a heading, a list or a rule. */
const blockMark = /^(\d*)([>#+=|-]|(?<=\d)[.)](?= ))/;

export function escapeParagraph(text: string): string {
  return (
    text
      .replace(/\s*[\n\r]\s*/g, " ")
      .trim()
      .replace(inline, "\\$&")
      .replace(link, "\\$&")
      // Comments are removed before Markdown is read, so a backslash in front does not stop them.
      .replaceAll("<!--", "<\\!--")
      .replace(blockMark, "$1\\$2")
  );
}
