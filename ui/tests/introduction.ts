import type { Page } from "@playwright/test";

/** Plays the introduction of a first visit until its last step has ended. */
export async function playIntroduction(page: Page): Promise<void> {
  const button = (name: string | RegExp) => page.getByRole("button", { name });
  await button("Crash S1").click();
  await page.getByRole("heading", { name: "Which store will take over?" }).waitFor();
  await button(/^S3 on the stage/).click();
  await page.getByText("Yes, S3").waitFor();
  await button("Is the data still there?").click();
  await button("Change the city to Lima").click();
  await button("Let me try things").waitFor();
}
