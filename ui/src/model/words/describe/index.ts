/** Text for events, messages, entries and commands: describeX returns a sentence, xLabel a few words. */
export * from "./responses";
export * from "./events";
export * from "./faults";
export * from "./messages";
export * from "./names";
export * from "./operations";
export * from "./stores";
export * from "./verdicts";
export * from "./workloads";
