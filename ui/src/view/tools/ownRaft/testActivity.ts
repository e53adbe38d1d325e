/** The recording of a test, which opens at its violation, or else at its end. */
import { t } from "../../../i18n";
import type { Part } from "../../../lesson/lesson";
import type { Report } from "../../../pb/ownraftpb/v1/ownraftpb_pb";
import { noFocus, type Activity } from "../../session/activity";
import { panels } from "../../session/panels.svelte";
import { playback } from "../../session/playback";
import EvidenceMarks from "./EvidenceMarks.svelte";
import { RecordedTest } from "./recordedTest";
import { showTest } from "./shownTest.svelte";
import TestCard from "./TestCard.svelte";
import TestDetails from "./TestDetails.svelte";

export function testActivity(recording: Activity, report: Report): Activity {
  const { violation, lab } = report;
  const events = recording.source.events!;
  const test = new RecordedTest(report, events);
  const wrongAnswers = violation?.rule?.name === "linearizability" ? test.evidence.slice(-1) : [];
  const pointsAt = (violation?.indexes ?? []).map((index): Part => ({ kind: "entry", index: Number(index), storeId: 0 }));
  return {
    ...recording,
    title: report.program,
    get words() {
      return {
        ...recording.words!,
        about: lab
          ? t("Each circle is one of your servers. Select one to see its state and the output, or a message to see its text.")
          : t("Each circle is a node of the tested program. Select a node to see its stderr, or a message to see its text."),
      };
    },
    card: {
      component: TestCard,
      get label() {
        return t("Result of the test");
      },
    },
    details: TestDetails,
    overlay: EvidenceMarks,
    violatingOperations: new Set(wrongAnswers.map(({ event }) => Number(test.startOf(event).seq))),
    brokenRule: violation?.rule?.name,
    metrics: undefined,
    test: lab ? "lab" : "program",
    focus: { ...noFocus, panels: new Set(["timeline", "logs", "details", "events"]), pointsAt },
    enter(signal) {
      showTest(test);
      recording.enter(signal);
      playback.pause();
      void playback.seek(test.resultSeq);
      const hasLogs = recording.viewer.state.cluster.stores.some(({ peers }) => peers[0]?.lastIndex > 0);
      panels.logs = hasLogs ? "open" : "folded";
      panels.select(violation?.rule?.name === "progress" ? "messages" : "details");
    },
  };
}
