/** Reads and writes gettext's PO files, and their templates. */
import { po, type GetTextTranslation } from "gettext-parser";

export interface Entry {
  readonly context: string;
  readonly text: string;
  /** "" if the text has no count. */
  readonly plural: string;
  readonly files: readonly string[];
  /** From the source, for translators. */
  readonly note: string;
  /** One for each plural form. */
  readonly translations?: readonly string[];
  /** A translator has marked the translation as unfinished. */
  readonly fuzzy?: boolean;
  /** By a translator. */
  readonly comment?: string;
}

export interface PoFile {
  readonly headers: Readonly<Record<string, string>>;
  readonly entries: readonly Entry[];
}

/** The page's own texts, and the format strings of Go. */
export const domains = ["page", "core"] as const;
export type Domain = (typeof domains)[number];

/** It lets translators' tools check the placeholders. */
const formatFlag = "python-brace-format";

export const keyOf = ({ context, text }: Entry): string => (context ? `${context}\u0004${text}` : text);

export const isTranslated = ({ translations = [], fuzzy }: Entry): boolean =>
  !fuzzy && translations.length > 0 && !translations.includes("");

export function readPo(source: string): PoFile {
  const { headers, translations } = po.parse(source.replace(/^\ufeff/, "").replace(/\r\n?/g, "\n"));
  const all = Object.values(translations).flatMap((byText) => Object.values(byText));
  const entries = all.map(({ msgctxt = "", msgid, msgid_plural = "", msgstr, comments = {} }) => ({
    context: msgctxt,
    text: msgid,
    plural: msgid_plural,
    files: comments.reference?.split(/\s+/) ?? [],
    note: comments.extracted ?? "",
    translations: msgstr,
    fuzzy: /\bfuzzy\b/.test(comments.flag ?? ""),
    comment: comments.translator,
  }));
  return { headers, entries: entries.filter((entry) => entry.text !== "") };
}

export function writePo({ headers, entries }: PoFile): string {
  const forms = Number(/nplurals=(\d)/.exec(headers["Plural-Forms"] ?? "")?.[1] ?? 2);
  const order = new Map<GetTextTranslation, number>();
  const translations: Record<string, Record<string, GetTextTranslation>> = {};
  for (const { context, text, plural, files, note, translations: msgstr, fuzzy, comment } of entries) {
    const flag = [fuzzy && "fuzzy", /\{\w+\}/.test(text + plural) && formatFlag].filter(Boolean).join(", ");
    const written = {
      msgctxt: context || undefined,
      msgid: text,
      msgid_plural: plural || undefined,
      msgstr: msgstr ? [...msgstr] : Array<string>(plural ? forms : 1).fill(""),
      comments: { translator: comment, reference: files.join(" "), extracted: note, flag },
    };
    (translations[context] ??= {})[text] = written;
    order.set(written, order.size);
  }
  const sort = (a: GetTextTranslation, b: GetTextTranslation): number => order.get(a)! - order.get(b)!;
  const all = { "Content-Type": "text/plain; charset=utf-8", ...headers };
  return `${po.compile({ charset: "utf-8", headers: all, translations }, { foldLength: 0, sort }).toString().trimEnd()}\n`;
}

/** The entries of the template, with the translations that the file has for them. */
export function merge(template: readonly Entry[], file: PoFile): PoFile {
  const known = new Map(file.entries.map((entry) => [keyOf(entry), entry]));
  const entries = template.map((entry) => {
    const old = known.get(keyOf(entry));
    if (!old || !old.plural !== !entry.plural) return { ...entry, translations: undefined };
    return { ...entry, translations: old.translations, fuzzy: old.fuzzy || old.plural !== entry.plural, comment: old.comment };
  });
  return { headers: file.headers, entries };
}
