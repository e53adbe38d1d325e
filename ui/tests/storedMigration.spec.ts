/** A stored run of another revision is not lost, whatever happens to its migration. */
import { clone, create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { ActionSchema } from "../src/pb/sessionpb/v1/run_pb";
import { BranchListSchema, BranchSchema, type BranchList } from "../src/pb/sessionpb/v1/session_pb";
import { load, test } from "./baseline/baseline";
import { writeStorage, type Stored } from "./baseline/storage";
import { expect, Playground } from "./playground";

/** What 0.4 has stored of a run with two branches, after an edit to them. Only its database has the run. */
function storedWith(edit: (list: BranchList) => void, isClosed: boolean): Stored {
  const stored = structuredClone(load("version-0.4.0-b97bfa60", "branches-of-revision-1.json.gz")) as Stored;
  for (const [, [, fields]] of stored.databases.flatMap(({ stores }) => stores.run ?? []).filter(([[, key]]) => key === "run")) {
    const bytes = new Map(fields as [string, [string, string]][]).get("branches")!;
    const list = fromBinary(BranchListSchema, Buffer.from(bytes[1], "base64"));
    edit(list);
    bytes[1] = Buffer.from(toBinary(BranchListSchema, list)).toString("base64");
  }
  delete stored.session["raftplay.run"];
  return isClosed ? { ...stored, session: {} } : stored;
}

/** The branch that is not open gets an action which no test waits for. */
function makeEndless({ branches, branchId }: BranchList): void {
  const action = { case: "crashStore", value: { storeId: 1n } } as const;
  branches
    .find(({ id }) => id !== branchId)!
    .run!.actions.push(create(ActionSchema, { atMicros: 3_600_000_000_000n, byTime: true, action }));
}

for (const isClosed of [false, true]) {
  test(`a run of ${isClosed ? "a closed tab" : "this tab"} outlasts a stop and a reload during its migration`, async ({
    page,
    playground,
    context,
  }) => {
    await writeStorage(page, storedWith(makeEndless, isClosed));
    await page.goto("./");
    if (isClosed) await playground.openFromYourRuns();
    await playground.button("Stop here").click();
    await expect(page.getByText("The run was not opened, because you stopped it")).toBeVisible();
    await playground.openFromYourRuns();
    await expect(playground.button("Stop here")).toBeVisible();
    // Without the other branch, the run would open at once.
    await page.reload();
    await playground.button("Stop here").click();

    await page.close();
    const nextVisit = new Playground(await context.newPage());
    await nextVisit.page.goto("./");
    await nextVisit.openFromYourRuns();
    await expect(nextVisit.button("Stop here")).toBeVisible();
  });
}

test("the runs of closed tabs are taken over once, and their databases are then deleted", async ({ page, playground }) => {
  await writeStorage(
    page,
    storedWith(() => {}, true),
  );
  const databases = (): Promise<string> => page.evaluate(async () => (await indexedDB.databases()).map(({ name }) => name).join());
  await page.goto("./");
  await expect.poll(databases).not.toContain("raftplay run ");
  await page.reload();
  await expect(await playground.yourRuns()).toHaveText([/crash S\d.*2 branches/]);
});

test("leaving during a migration keeps the actions that the user has made before", async ({ page, playground }) => {
  await writeStorage(page, storedWith(makeEndless, true));
  await playground.open();
  await playground.order("crash S4");
  await playground.openFromYourRuns("2 branches");
  await expect(playground.button("Stop here")).toBeVisible();
  await playground.button("Learn").click();
  await expect(page.getByRole("list", { name: "Lessons" })).toBeVisible();
  await playground.button("Playground").click();
  await playground.openFromYourRuns(/^\s*crash S4/);
  await expect(playground.store(/^S4, down/)).toBeVisible();
});

test("the originals of 14 branches are saved as 14 files", async ({ page, playground }) => {
  const addBranches = ({ branches }: BranchList): void => {
    while (branches.length < 14) {
      const branch = { ...clone(BranchSchema, branches[1]), id: branches.at(-1)!.id + 1 };
      branch.run!.actions.push(
        create(ActionSchema, {
          atMicros: BigInt(branch.id) * 10_000_000n,
          byTime: true,
          action: { case: "crashStore", value: { storeId: 1n } },
        }),
      );
      branches.push(branch);
    }
  };
  await writeStorage(page, storedWith(addBranches, false));
  await page.goto("./");
  const names = new Set<string>();
  page.on("download", (file) => names.add(file.suggestedFilename()));
  await playground.button("Save the original").click();
  await expect.poll(() => names.size).toBe(14);
});
