/** What the inspector shows instead of details: the legend, the list of commands or the rules, until the user selects something. */
export type Reference = "none" | "legend" | "commands" | "rules";

/** rule: the name of the one that the panel of rules is about to bring into view. */
export const reference = $state<{ shown: Reference; rule: string }>({ shown: "none", rule: "" });

export function toggleReference(which: Reference): void {
  reference.shown = reference.shown === which ? "none" : which;
}

export function showRules(rule = ""): void {
  reference.shown = "rules";
  reference.rule = rule;
}
