/** The places of the page, and their addresses. A step or a cluster counts from 0 here, and from 1 in an address. */
export type Route =
  | PlaygroundRoute
  /**
   * name: as it stands in a URL; "" for the list of lessons. file: the id of the files that have the lesson. link: the one that
   * carries the lesson. tool: the editor with the user's draft, the check of all of a teacher's lessons, or a grading.
   * A grading has its id as the name, and the cell that is open as the step.
   */
  | {
      readonly kind: "learn";
      readonly name: string;
      readonly step: number;
      readonly file?: string;
      readonly link?: string;
      readonly tool?: "edit" | "check" | "grade";
    }
  /** What a student has handed in. */
  | { readonly kind: "solution"; readonly link: string }
  | { readonly kind: "live" }
  | { readonly kind: "recording"; readonly file: string; readonly cluster: number }
  /** A cluster that the class shows. over: where the page returns afterwards. */
  | { readonly kind: "class"; readonly over: Route }
  /** The playground, with the dialog for logs. */
  | { readonly kind: "logs" }
  /** The playground, with the panel of rules. rule: the one to show; "" for none. */
  | { readonly kind: "rules"; readonly rule: string }
  /** The playground, with the source. address: of a line, as in raft/log.go:442, or of a function; "" for none. */
  | { readonly kind: "code"; readonly address: string }
  /** These two lead to no place: the page stays where it is. */
  | { readonly kind: "join"; readonly code: string }
  | { readonly kind: "unknown"; readonly text: string };

export interface PlaygroundRoute {
  readonly kind: "playground";
  /** The share link that the run comes from; "" for the user's own run, and "#teacher" for that of a class. */
  readonly link: string;
  /** The id of one of the user's runs. Only this browser knows it, so it is in the entry of the history, and not in the address. */
  readonly run?: string;
}

export const ownRun: PlaygroundRoute = { kind: "playground", link: "" };

export const teachersRun = { kind: "playground", link: "#teacher" } as const;

export const lessonRoute = (name = "", step = 0): Route => ({ kind: "learn", name, step });

export const editorRoute = (step = 0): Route => ({ kind: "learn", name: "", step, tool: "edit" });

/** The id of the files that a place shows; "" if it shows none. */
export const fileOf = (route: Route): string => ("file" in route && route.file) || "";

/** Leaves what is no valid escape as it is. */
function decode(text: string): string {
  return text.replace(/(%[\da-f]{2})+/gi, (escaped) => new URLSearchParams(`=${escaped}`).get("")!);
}

const insidePattern = /[#/]inside\/S(\d{1,9})\W*$/i;

/** The store whose inside an address shows, as in #inside/S2 or #live/inside/S2; 0: none. */
export const parseInside = (hash: string): number => Number(insidePattern.exec(decode(hash))?.[1] ?? 0);

export const withInside = (hash: string, storeId: number): string => (storeId > 0 ? `${hash ? `${hash}/` : "#"}inside/S${storeId}` : hash);

/** It also takes what chat and mail programs make of an address: escaped once more, with spaces in it, or with something after it. */
export function parseRoute(hash: string): Route {
  const text = decode(hash)
    .replace(insidePattern, "")
    .replace(/^(#|%23|\/|\s)+/, "");
  // A reply quotes each line of a wrapped link with >.
  const compact = decode(text).replace(/[\s\p{Cf}\\>]/gu, "");
  const [, word, rest] = /^([a-z]*)(.*)/i.exec(compact)!;
  const [, value] = /^=([\w-]*)/.exec(rest.replace(/—/g, "--")) ?? [];
  const [, name = "", number] = text.split(/\/|%2F/i);
  const [id] = /^\w*/.exec(name)!;
  const indexOf = (written: string): number => Math.max(0, (parseInt(written) || 0) - 1);
  const at = indexOf(number);
  switch (word.toLowerCase()) {
    case "run":
      return { kind: "playground", link: `#run=${value ?? ""}` };
    case "lesson":
      return value === undefined ? { kind: "unknown", text } : { kind: "learn", name: "", step: indexOf(name), link: `#lesson=${value}` };
    case "solution":
    case "handin":
      return { kind: "solution", link: `#${word.toLowerCase()}=${value ?? ""}` };
    case "grade":
      return { kind: "learn", name: /^[\w~]*/.exec(name)![0], step: at, tool: "grade" };
    case "edit":
      return editorRoute(indexOf(name));
    case "check":
      return { kind: "learn", name: "", step: 0, tool: "check" };
    case "class":
      return rest[0] === "=" ? { kind: "join", code: rest.slice(1) } : { kind: "class", over: parseRoute(hash.replace(/^[#/]*[^/]*/, "")) };
    case "learn":
      return lessonRoute(encodeURIComponent(name), at);
    case "file":
      return { kind: "learn", name: "", step: at, file: id };
    case "recording":
      return { kind: "recording", file: id, cluster: at };
    case "teacher":
      return teachersRun;
    case "live":
      return { kind: "live" };
    case "logs":
      return { kind: "logs" };
    case "rules":
      return { kind: "rules", rule: /^[a-z-]*/.exec(name.toLowerCase())![0] };
    case "code":
      return { kind: "code", address: /^(?:\/([\w/.]*\w(?::\d+)?))?/.exec(rest)![1] ?? "" };
    default:
      return /[\p{L}\d]/u.test(text) ? { kind: "unknown", text } : ownRun;
  }
}

export function formatRoute(route: Route): string {
  const path = (word: string, name: string, at = 0): string => `#${[word, name, at && at + 1].filter(Boolean).join("/")}`;
  switch (route.kind) {
    case "playground":
    case "solution":
      return route.link;
    case "learn":
      if (route.link) return path(route.link.slice(1), "", route.step);
      if (route.tool) return path(route.tool, route.name, route.step);
      return route.file ? path("file", route.file, route.step) : path("learn", route.name, route.step);
    case "recording":
      return path("recording", route.file, route.cluster);
    case "class":
      return path("class", formatRoute(route.over).slice(1));
    case "rules":
      return path("rules", route.rule);
    case "code":
      return path("code", route.address);
    default:
      return `#${route.kind}`;
  }
}
