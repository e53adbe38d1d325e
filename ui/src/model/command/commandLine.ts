/** What the command line needs once somebody types. The page loads it later, as one file. */
export { nearestCommand, withValue } from "./nearMiss";
export { completeCommand, parseCommand } from "./parseCommand";
