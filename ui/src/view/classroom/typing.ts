/** What students and teachers type into the fields of a class. */
import { classCode } from "../../model/command/typedText";

/** Longer than any code, and short enough for a message to the server. */
const codeLengthMax = 20;

/** The code in what was typed, or in a link that was pasted. */
export function codeIn(typed: string): string {
  const linked = /class(?:=|%3D)([^\s&]*)/i.exec(typed.normalize("NFKC"))?.[1].replace(/%[\da-f]{2}/gi, "");
  return classCode(linked ?? typed).slice(0, codeLengthMax);
}

/** Keeps the Enter that ends a composition from submitting a form. Safari ends the composition first, and only marks the key with 229. */
export function leaveEnterToInputMethod(event: KeyboardEvent): void {
  if (event.key === "Enter" && (event.isComposing || event.keyCode === 229)) event.preventDefault();
}
