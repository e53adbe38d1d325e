/** A stored run of another revision is not lost, whatever happens to its migration. */
import { clone, create, fromBinary, toBinary } from "@bufbuild/protobuf";
import { ActionSchema } from "../src/pb/sessionpb/v1/run_pb";
import { BranchListSchema, BranchSchema, type BranchList } from "../src/pb/sessionpb/v1/session_pb";
import { load, test } from "./baseline/baseline";
import { writeStorage, type Stored } from "./baseline/storage";
import { expect, Playground } from "./playground";
import { storedSoFar } from "./storedSoFar";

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
    if (isClosed) await playground.button("Continue it").click();
    await playground.button("Stop here").click();
    await playground.button(isClosed ? "Continue it" : "Try again").click();
    await expect(playground.button("Stop here")).toBeVisible();
    // Without the other branch, the run would open at once.
    await page.reload();
    await playground.button("Stop here").click();
    await expect(playground.button("Try again")).toBeVisible();

    await page.close();
    const nextVisit = new Playground(await context.newPage());
    await nextVisit.page.goto("./healthz");
    await expect.poll(() => nextVisit.page.evaluate(async () => (await navigator.locks.query()).held)).toEqual([]);
    await nextVisit.page.goto("./");
    await nextVisit.button("Continue it").click();
    await expect(nextVisit.button("Stop here")).toBeVisible();
  });
}

test("a closed tab's run is offered only once, and does not take away the user's later actions", async ({ page, playground }) => {
  const stored = storedWith(() => {}, true);
  await writeStorage(page, stored);
  await page.goto("./");
  await expect(playground.button("Continue it")).toBeVisible();
  await playground.order("crash S4");
  await playground.button("Continue it").click();
  await expect(playground.store(/^S2, down/)).toBeVisible();
  const { name } = stored.databases.find(({ stores }) => stores.run)!;
  await expect.poll(async () => (await storedSoFar(page)).runs.find(({ database }) => database === name)?.offered).toBe(true);
  await playground.button("Restore the previous run").click();
  await expect(playground.store(/^S4, down/)).toBeVisible();
});

test("leaving or reloading during a migration keeps the actions that the user has made since", async ({ page, playground }) => {
  await writeStorage(page, storedWith(makeEndless, true));
  await page.goto("./");
  await expect(playground.button("Continue it")).toBeVisible();
  await playground.order("crash S4");
  await playground.button("Pause").click();
  await playground.button("Continue it").click();
  await expect(playground.button("Stop here")).toBeVisible();
  await playground.button("Learn").click();
  await expect(page.getByRole("list", { name: "Lessons" })).toBeVisible();
  await playground.button("Simulation").click();
  await expect(playground.store(/^S4, down/)).toBeVisible();
  await playground.button("Continue it").click();
  await expect(playground.button("Stop here")).toBeVisible();
  await page.reload();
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
