/** A language for tests. It has no ASCII letters, so that English stands out, and is a third longer, so that narrow places do. */

const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
const accented = "áƀçđéƒğĥíĵķĺɱñóþɋŕšţúṽŵẋýžÁƁÇĐÉƑĞĤÍĴĶĹṀÑÓÞɊŔŠŢÚṼŴẊÝŽ";
/** Placeholders, Go's verbs, tags, code, names of stores and the targets of links. */
const kept = /(\bS(?=\d\b|\{)|\{\w+\}|%(?:\[\d+\])?[-+#\d.]*(?:\[\d+\])?[a-zA-Z%]|<(?:code|kbd)>.*?<\/\w+>|<\/?\w+>|`[^`]*`|\]\([^)]*\))/;

export function pseudoText(text: string): string {
  let letters = 0;
  const change = (letter: string): string => accented[plain.indexOf(letter)].repeat(++letters % 3 === 0 ? 2 : 1);
  return text
    .split(kept)
    .map((part, at) => (at % 2 ? part : part.replace(/[a-z]/gi, change)))
    .join("");
}
