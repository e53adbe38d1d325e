/** The panel of rules. tools/lessons/rules.test.ts has the details. */
import { expect, test, violations } from "./playground";
import { slideProblems } from "./slideProblems";

test.use({ viewport: { width: 1280, height: 720 }, panels: {}, reducedMotion: "reduce" });

test("a rule plays until it applies, and its change stays with the run", async ({ page, playground }) => {
  const loaded: string[] = [];
  page.on("request", (request) => /RulesPanel/.test(request.url()) && loaded.push(request.url()));
  await playground.open();
  await playground.elect();
  expect(loaded).toEqual([]);
  await playground.tab("Rules");
  const panel = page.getByRole("region", { name: "Rules" });
  const rule = panel.locator('[data-rule="up-to-date"]');
  await playground.order("crash S1");
  await playground.selectStore("S1");
  await rule.getByRole("button", { name: /^Vote only if/ }).click();
  await expect(panel).toContainText("No later use of this rule by S1 was found");
  await playground.button("All stores").click();
  await rule.getByRole("button", { name: /^Vote only if/ }).click();
  await expect(rule).toHaveAttribute("aria-current", "step");
  await expect(panel.getByRole("log")).toContainText("Granted: both last terms are 1");

  await rule.getByText("Change this rule").click();
  await rule.getByRole("checkbox", { name: "Demand a newer log" }).click();
  await expect(playground.stage).toContainText("Changed rule: Demand a newer log");
  await expect(playground.leader()).toHaveCount(0);
  expect(await violations(page, { part: '[aria-label="Rules"]' })).toEqual([]);
  await rule.getByRole("button", { name: "Try both" }).click();
  await expect(page.getByRole("heading", { name: "Rule intact" })).toBeVisible();
  await playground.button("End the comparison").click();

  await playground.order("change rule none");
  await expect(playground.stage).not.toContainText("Changed rule");
  await playground.fromPageMenu("Present");
  await playground.button("Rule").click();
  await expect(page.getByRole("region", { name: "Rule", exact: true })).toContainText(/S\d: /);
  expect(await page.evaluate(slideProblems)).toEqual([]);
});
