/**
 * Keeps text from outside, such as a link's note or a server's name, from acting on what shows it. There is one function for each kind of
 * output. Go has its own in internal/text/usertext.
 */

const directionControl = /\p{Bidi_Control}/u;
const beginsIsolate = /[\u2066-\u2068]/;
const firstStrongIsolate = "\u2068";
const endOfIsolate = "\u2069";
/** The text between the characters that end a paragraph, and with it every isolate. */
// eslint-disable-next-line no-control-regex
const paragraph = /[^\n\r\x1c-\x1e\x85\u2029]+/g;

/** For a value in a sentence: whatever direction the value sets ends with it. Most values set none, and stay as they are. */
export function inSentence(text: string): string {
  return directionControl.test(text) ? text.replace(paragraph, isolate) : text;
}

/** The text must neither end the isolate around it early, nor take its end for an isolate of its own. */
function isolate(text: string): string {
  let balanced = "";
  let open = 0;
  for (const character of text) {
    if (character === endOfIsolate && open === 0) continue;
    if (character === endOfIsolate) open--;
    if (beginsIsolate.test(character)) open++;
    balanced += character;
  }
  return firstStrongIsolate + balanced + endOfIsolate.repeat(open + 1);
}

/** What XML 1.0 does not allow, not even as a reference. That includes half a surrogate pair. */
const notXml = /[^\t\n\r -\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu;

/** For a whole document. XMLSerializer escapes markup, but writes these characters as they are. */
export function inXml(serialized: string): string {
  return serialized.replace(notXml, "\ufffd");
}

/** What JSON.stringify leaves as it is, although a terminal would obey it or an editor would hide it. */
const invisible = /[\x7f-\x9f\p{Cf}\p{Zl}\p{Zp}]/gu;

/** For a whole document, which keeps its value. */
export function inJson(serialized: string): string {
  const escapeUnit = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return serialized.replace(invisible, (character) => character.split("").map(escapeUnit).join(""));
}
