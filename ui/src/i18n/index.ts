export { fromCore } from "./coreText";
export * from "./text";
