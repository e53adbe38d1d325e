export { fromCore, fromTest } from "./coreText";
export { followLanguage } from "./followLanguage";
export * from "./text";
