/** Translates a sentence that Go has made. */
export function fromCore(text: string): string {
  return text;
}
