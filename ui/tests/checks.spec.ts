import { expect, test } from "./playground";

test.use({ everythingOpen: true });

test("workload clients run, and their history is checked", async ({ playground, page }) => {
  await playground.open();
  await playground.elect();
  await playground.run("put city Kyoto", "ok");
  await playground.tab("Clients");
  for (let i = 0; i < 3; i++) await playground.button("Add a client to registers").click();
  await expect(page.getByRole("status", { name: "Clients on registers" })).toHaveText("3");
  await playground.order("clients counters 1");
  await playground.until("0.7 s pass");
  const lane = page.getByRole("listbox", { name: "Client operations" });
  await expect(page.getByText(/^\d\d+ completed/)).toBeVisible();
  // However busy they are, the list of responses has only the user's own.
  await expect(playground.answers.getByRole("listitem")).toHaveCount(1);

  await lane.focus();
  await page.keyboard.press("End");
  const newest = await lane.getByRole("option").textContent();
  expect(newest).toMatch(/^Client \d: /);
  await page.keyboard.press("ArrowLeft");
  await expect(lane.getByRole("option")).not.toHaveText(newest!);
  await playground.button("Show details").click();
  await expect(playground.panel.getByRole("region", { name: /^Operation \d+$/ })).toContainText("a workload client");

  await playground.tab("Clients");
  await playground.button("Check linearizability").click();
  const result = page.getByRole("region", { name: "Linearizability check" });
  await expect(result.getByRole("heading", { name: "Linearizable" })).toBeVisible();
  await expect(result).toContainText(/\d+ operations were checked/);
  await expect(result.getByRole("list", { name: "Results by key" })).toContainText("key city");
  await playground.fromClusterMenu("Stop load");
  await expect(page.getByRole("tab", { name: "Clients", exact: true })).toHaveText("Clients");
});

test("a slow clock causes a stale lease read, and the check names the response", async ({ playground, page }) => {
  await playground.open();
  const old = await playground.elect();
  await playground.run("put city Kyoto", "ok");
  await playground.order(`clock ${old} 0.2x`);
  await playground.run(`@${old} get city --lease`, "Kyoto");
  const others = ["S1", "S2", "S3", "S4", "S5"].filter((name) => name !== old);
  await playground.order(`partition ${old} | ${others.join(" ")}`);
  // The others elect a leader, while the old one still trusts its lease.
  await playground.until("two stores lead");
  const labels = await playground.leader().evaluateAll((items) => items.map((item) => item.getAttribute("aria-label") ?? ""));
  const next = labels.map((label) => label.split(",")[0]).find((name) => name !== old)!;
  await playground.run(`@${next} put city Osaka`, "ok");
  await playground.run(`@${old} get city --lease`, "Kyoto");
  await expect(page.getByRole("button", { name: /^Assumption violated/ })).toBeVisible();

  await playground.tab("Clients");
  await playground.button("Check linearizability").click();
  const result = page.getByRole("region", { name: "Linearizability check" });
  await expect(result.getByRole("heading", { name: "Not linearizable" })).toBeVisible();
  await expect(result).toContainText(`${old} returned city = "Kyoto"`);
  await expect(result).toContainText('put city = "Osaka"');
});
