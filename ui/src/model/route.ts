/** The places of the page, and their addresses. A step or a cluster counts from 0 here, and from 1 in an address. */
export type Route =
  /** link: the share link that the run comes from; "" for the user's own run. */
  | { readonly kind: "playground"; readonly link: string }
  /** name: as it stands in a URL; "" for the list of lessons. file: the id of the user's files that have the lesson. */
  | { readonly kind: "learn"; readonly name: string; readonly step: number; readonly file?: string }
  | { readonly kind: "live" }
  | { readonly kind: "recording"; readonly file: string; readonly cluster: number }
  /** A cluster that the class shows. over: where the page returns afterwards. */
  | { readonly kind: "class"; readonly over: Route }
  /** These two lead to no place: the page stays where it is. */
  | { readonly kind: "join"; readonly code: string }
  | { readonly kind: "unknown"; readonly text: string };

export const ownRun: Route & { kind: "playground" } = { kind: "playground", link: "" };

export const lessonRoute = (name = "", step = 0): Route => ({ kind: "learn", name, step });

/** The id of the files that a place shows; "" if it shows none. */
export const fileOf = (route: Route): string => ("file" in route && route.file) || "";

export function parseRoute(hash: string): Route {
  const text = hash.slice(1);
  const [word, name = "", number] = text.split("/");
  const at = Math.max(0, (parseInt(number) || 0) - 1);
  if (text === "") return ownRun;
  if (text.startsWith("run=")) return { kind: "playground", link: hash };
  if (text.startsWith("class=")) return { kind: "join", code: text.slice(6) };
  if (word === "class") return { kind: "class", over: parseRoute(text.slice(5)) };
  if (word === "learn") return lessonRoute(name, at);
  if (word === "file") return { kind: "learn", name: "", step: at, file: name };
  if (word === "recording") return { kind: "recording", file: name, cluster: at };
  return word === "live" ? { kind: "live" } : { kind: "unknown", text };
}

export function formatRoute(route: Route): string {
  const path = (word: string, name: string, at = 0): string => `#${[word, name, at && at + 1].filter(Boolean).join("/")}`;
  switch (route.kind) {
    case "playground":
      return route.link;
    case "learn":
      return route.file ? path("file", route.file, route.step) : path("learn", route.name, route.step);
    case "recording":
      return path("recording", route.file, route.cluster);
    case "class":
      return path("class", formatRoute(route.over).slice(1));
    default:
      return `#${route.kind}`;
  }
}
