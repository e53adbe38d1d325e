import { expect, test } from "vitest";
import { parseLesson } from "../../../lesson/parseLesson";
import { tabOfStep } from "./stepTab";

test.each([
  ["show timeline", "messages"],
  ["show clients", "clients"],
  ["show events\nshow details of S1", "details"],
  ["point at the map\nshow events", "regions"],
  ["show logs\npoint at S1", undefined],
])("a step with %j selects the tab %s", (script, tab) => {
  const text = `# Title\n\nSummary.\n\n\`\`\`scene\nseed 68\n\`\`\`\n\nLook.\n\n\`\`\`\n${script}\n\`\`\`\n`;
  const { steps, mistakes } = parseLesson(text);
  expect(mistakes).toEqual([]);
  expect(tabOfStep(steps[0])).toBe(tab);
});
