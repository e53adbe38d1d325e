/** Replaces names and addresses in text from logs. The same thing gets the same placeholder everywhere, so the text still makes sense. */
import { isTrustedLink } from "../../model/words/adviceText";

const ipv4 = String.raw`(?<!\d|\d\.)(?:\d{1,3}\.){3}\d{1,3}(?!\d)`;
const hostWithPort = String.raw`(?<![\w.@-])[a-z][\w.-]*:(?:\d?23(?:77|79|80)|201[68]\d)\b|(?<=\bdial tcp )[a-z][\w.-]*:\d+`;
/** What may be an address, or the folder of a user. #candidate decides. */
const candidates = [
  String.raw`\b[a-z][a-z\d+]{0,15}:\/\/(?:\[[\w:.%]*\]|[^\s"'\x60,;[\]()<>\\])+(?<![.:])`,
  String.raw`[/\\](?:home|Users)[/\\]+[^\s/\\"'\x60]+(?: [^\s/\\"'\x60]+(?=[/\\]))?`,
  String.raw`\[[\da-f]*:[\da-f.]*:[\da-f:.]*(?:%[\w.-]+)?\]`,
  String.raw`(?<![\w.])(?:[\da-f]{1,4}|(?=::))(?::[\da-f]{0,4}){2,8}(?:\.\d+){0,3}(?:%[\w-]+)?(?<!\w:)(?!\w)`,
  // Whatever is before a port of etcd, PD or TiKV, or is dialled, is a host, however it looks.
  hostWithPort,
  String.raw`(?<![\w-])(?:[\w.+-]{1,64}@)?[\w-]+(?:\.[\w-]+)+`,
  // A host without a domain.
  String.raw`(?<![\w-])[a-z][a-z\d-]*(?=:(?:23(?:77|79|80)|201[68]\d|6?443)\b)`,
  String.raw`(?<![\w-])[a-z]+[\d-][a-z\d-]*(?=:\d{4,5}\b)`,
  String.raw`(?<=\blookup )[\w-]+(?= on |:)`,
];

/** Words with dots that are code, files or settings. */
const isNoHost =
  /\.(go|rs|log|gz|zip|tar|txt|json|ya?ml|toml|conf|crt|key|pem|db|wal|snap|tmp|sst|md|service|sock)$|^(raft|raftstore|raft-engine|storage|rocksdb|raftdb|log|server|security|schedule)\.[\w-]+$|^(e\.g|i\.e|go\.etcd\.io|github\.com|app\.kubernetes\.io)$|^(runtime|main|zap)\./;
/** Names that identify nobody, and that the sentences also use as words. */
export const isCommon = /^(.?|\d+|(peer|store|node|region) \d+|(etcd|tikv|pd|k3s)(\.log)?|default|leader|member)$/i;

const anyOf = (words: Iterable<string>): string =>
  [...words]
    .sort((a, b) => b.length - a.length)
    .map((word) => word.replace(/[^\w]/g, "\\$&"))
    .join("|") || "(?!)";

export interface Names {
  /** They are called S1, S2 and so on, as the page calls stores without a name. */
  readonly stores: readonly { readonly id: bigint; readonly name: string }[];
  /** Of other members, of hosts and of pods. */
  readonly others: readonly string[];
  readonly files: readonly string[];
}

export class Anonymizer {
  readonly #known = new Map<string, string>();
  readonly #numbered = new Map<string, Map<string, number>>();
  readonly #candidates: RegExp;
  readonly #names: RegExp;

  constructor({ stores, others, files }: Names) {
    for (const { id, name } of stores) if (!isCommon.test(name)) this.#known.set(name, `S${id}`);
    for (const file of files) if (!this.#known.has(file) && !isCommon.test(file)) this.#known.set(file, this.file(file));
    for (const name of others) if (!this.#known.has(name) && !isCommon.test(name)) this.#known.set(name, this.#placeholder("name", name));
    // Paths and names of several words come first, because parts of them may look like addresses.
    const long = [...this.#known.keys()].filter((name) => /[^\w.-]/.test(name));
    this.#candidates = new RegExp(`(${[anyOf(long), ...candidates].join("|")})`, "i");
    this.#names = new RegExp(String.raw`${ipv4}|\bip(?:-\d{1,3}){4}\b|(?<![a-zA-Z\d])(?:${anyOf(this.#known.keys())})(?![a-zA-Z\d])`, "g");
  }

  file(name: string): string {
    return name && this.#placeholder("log", name);
  }

  text(text: string): string {
    return text
      .split(this.#candidates)
      .map((part, at) => (at % 2 === 1 ? this.#candidate(part) : null) ?? part.replace(this.#names, (name) => this.#host(name)))
      .join("");
  }

  /** Returns null if it is no address. Ports stay, because they tell clients from peers. */
  #candidate(text: string): string | null {
    if (this.#known.has(text)) return this.#host(text);
    const url = /^[a-z\d+]+:\/\/(?:[^/]*@)?(\[[^\]]*\]|[^/:?#]*)(:\d+)?/i.exec(text);
    if (url) return isTrustedLink(text) || /^[A-Z_]+$/.test(url[1]) ? text : this.#host(url[1] || text) + (url.at(2) ?? "");
    const home = /^([/\\]\w+[/\\]+)(.*)/.exec(text);
    if (home) return home[1] + this.#placeholder("user", home[2]);
    const dialled = /^([a-z][\w.-]*)(:\d+)$/i.exec(text);
    if (dialled) return /^[A-Z]+$|\.(go|rs)$/.test(dialled[1]) && !/\..*\./.test(dialled[1]) ? text : this.#host(dialled[1]) + dialled[2];
    if (text.includes(":")) return /[\da-f]::|::[\da-f]|(:.*){7}/i.test(text) ? this.#host(text) : null;
    // Advice has words such as HOST where the user has to fill something in.
    if (!text.includes(".")) return /^[A-Z]+$/.test(text) ? text : this.#host(text);
    return /\.([a-z][a-z\d_-]+|[A-Z]{2,})$/.test(text) && !isNoHost.test(text) ? this.#host(text) : null;
  }

  #host(name: string): string {
    const bare = name.replace(/^\[|\]$/g, "");
    return this.#known.get(name) ?? this.#known.get(bare) ?? this.#placeholder("address", bare.toLowerCase());
  }

  #placeholder(kind: string, thing: string): string {
    const numbers = this.#numbered.get(kind) ?? new Map<string, number>();
    this.#numbered.set(kind, numbers);
    if (!numbers.has(thing)) numbers.set(thing, numbers.size + 1);
    return `${kind} ${numbers.get(thing)}`;
  }
}
