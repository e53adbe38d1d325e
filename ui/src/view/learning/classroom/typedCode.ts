/** Finds the code of a class in what a student has entered. */
import { classCode } from "../../../model/command/typedText";

/** Longer than any code, and short enough for a message to the server. */
const codeLengthMax = 20;

/** The code in what was typed, or in a link that was pasted. */
export function codeIn(typed: string): string {
  const linked = /class(?:=|%3D)([^\s&]*)/i.exec(typed.normalize("NFKC"))?.[1].replace(/%[\da-f]{2}/gi, "");
  return classCode(linked ?? typed).slice(0, codeLengthMax);
}
