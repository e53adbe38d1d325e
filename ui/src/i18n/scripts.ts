/** The characters of Chinese and its neighbours. Each string goes between the brackets of a regular expression that has the flag u. */

export const han = String.raw`\p{sc=Han}`;
export const hangul = String.raw`\p{sc=Hangul}`;
/** The letters of Chinese, Japanese and Korean. */
export const cjkLetters = String.raw`${han}\p{sc=Hiragana}\p{sc=Katakana}${hangul}`;
/** Chinese and Japanese put no space between words. Unlike cjkLetters, this has the marks that are written within words, such as ー. */
export const unspaced = String.raw`${han}\p{scx=Hiragana}\p{scx=Katakana}`;
/** Punctuation, digits and Latin letters that are as wide as a Chinese character, and bring their own space. */
export const fullWidth = String.raw`\u3001-\u303f\uff01-\uff60`;
/** No line ends with the first kind of punctuation, or begins with the second. */
export const opening = "（“";
export const closing = "，。：；、）";

/** Finds any one of the characters. */
export const anyOf = (...characters: string[]): RegExp => new RegExp(`[${characters.join("")}]`, "u");
