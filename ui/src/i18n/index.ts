export { fromCore, fromTest } from "./coreText";
export * from "./text";
export * from "./wording";
