/** The test that the page shows. */
import type { RecordedTest } from "./recordedTest";

let shown = $state.raw<RecordedTest>();

export const shownTest = (): RecordedTest => shown!;
export const showTest = (test: RecordedTest): void => void (shown = test);
