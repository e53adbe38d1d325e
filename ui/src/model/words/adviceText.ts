/** Finds the commands and links in advice and notes about logs. They may quote logs, so only links to documentation count. */

export interface TextPart {
  readonly kind: "words" | "code" | "link";
  readonly text: string;
}

const trustedLink = /^https:\/\/(etcd\.io|tikv\.org|docs\.pingcap\.com|kubernetes\.io|github\.com\/etcd-io)(\/[\w./#-]*)?$/;

export const isTrustedLink = (url: string): boolean => trustedLink.test(url) && !url.includes("..");

export function textParts(text: string, hasLinks: boolean): TextPart[] {
  // What ends a sentence is not part of a link. In Chinese, there is no space around punctuation.
  return text.split(/(`[^`]+`|(?<![^\s(（：，])https:\/\/[^\s，。；）]*[^\s.,;:)，。；）])/).flatMap((part, at): TextPart[] => {
    if (at % 2 === 1 && part.startsWith("`")) return [{ kind: "code", text: part.slice(1, -1) }];
    return part ? [{ kind: at % 2 === 1 && hasLinks && isTrustedLink(part) ? "link" : "words", text: part }] : [];
  });
}
