export { fromCore, fromTest } from "./coreText";
export * from "./text";
export * from "./userText";
export * from "./wording";
