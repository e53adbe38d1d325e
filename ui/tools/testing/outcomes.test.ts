import { beforeAll, expect, test } from "vitest";
import { reverseVote } from "../../src/model/actions/builders";
import { leaderStillHeard } from "../../src/model/words/outcome/campaign";
import { describeOutcome, type Intervention } from "../../src/model/words/outcome/outcome";
import { MessageType } from "../../src/pb/sessionpb/v1/fault_pb";
import { StepUnit } from "../../src/pb/sessionpb/v1/session_pb";
import { TypedRun } from "./typedRun";

let run: TypedRun;
beforeAll(async () => {
  run = await TypedRun.start();
});

const describe = (intervention: Intervention) => describeOutcome(intervention, { ...run.core.state, regionId: 1 });

/** The outcome of an action, as it is when a menu has sent it, after some time. */
async function outcomeOf(line: string, micros = 0): Promise<string | null> {
  const afterSeq = run.cluster.seq;
  const what = (await run.type(line)).at(-1)!;
  const throughSeq = run.cluster.seq;
  if (micros > 0) await run.pass(micros);
  return describe({ what, afterSeq, throughSeq });
}

async function outcomeOfStep(what: "tick" | "message"): Promise<string | null> {
  const afterSeq = run.cluster.seq;
  await run.step(what === "tick" ? StepUnit.TICK_ALL : StepUnit.MESSAGE);
  return describe({ what, afterSeq, throughSeq: run.cluster.seq });
}

test.each([
  [[], "S2 asked for pre-votes. The others still hear S1, and ignored it."],
  [["crash S5"], "S2 asked for pre-votes. S3 and S4 still hear S1, and ignored it. Its request to S5 was lost."],
  [["partition S2"], "S2 asked for pre-votes. Its requests to S1, S3, S4 and S5 were lost."],
  [["pause S4"], "S2 asked for pre-votes. S3 and S5 still hear S1, and ignored it. Not all of its requests have arrived yet."],
])("a follower that times out after %j is told why no election follows", async (faults, outcome) => {
  await run.elect();
  for (const fault of faults) await run.type(fault);
  expect(await outcomeOf("timeout S2", 300_000)).toBe(outcome);
});

test("without check quorum, nobody ignores the follower: it gives up, wins, or is refused for its log", async () => {
  await run.elect(({ raft }) => Object.assign(raft!, { checkQuorum: false, leaseReads: false }));
  expect(await outcomeOf("timeout S2", 500_000)).toBe(
    "S2 asked for pre-votes. It heard from S1 before it had enough answers, and gave up.",
  );
  await run.type("lose heartbeat to S2");
  await run.pass(100_000);
  expect(await outcomeOf("timeout S2", 500_000)).toMatch(/^S2 asked for pre-votes\. S2 becomes leader of term 2/);
  for (const line of ["cut S2 > S3", "put city Kyoto"]) await run.type(line);
  await run.pass(200_000);
  expect(await outcomeOf("timeout S3", 300_000)).toBe("S3 asked for pre-votes. S1, S2, S4 and S5 have refused.");
});

test("the explanation also comes to a user who steps from message to message", async () => {
  await run.elect();
  expect(await outcomeOf("timeout S2")).toBe("S2 asked for pre-votes. Not all of its requests have arrived yet.");
  const outcomes: (string | null)[] = [];
  while (run.cluster.messages.some(({ type }) => type === MessageType.PRE_VOTE)) outcomes.push(await outcomeOfStep("message"));
  expect(outcomes.at(-1)).toBe("S2 asked for pre-votes. The others still hear S1, and ignored it.");
});

test("a request is said to be ignored only if it gets no response, also after a transfer and on a lossy network", async () => {
  let ignored = 0;
  for (const seed of [1n, 2n]) {
    await run.elect((config) => {
      config.seed = seed;
      config.raft!.preVote = seed % 2n === 0n;
    });
    for (const line of ["transfer S2", "transfer S3", "partition S4", "heal", "loss 50%", "pause S3", "heal"]) {
      await run.type(line);
      await run.pass(2_500_000);
    }
    const { eventLog } = run.core.state;
    for (const { message, timeMicros } of eventLog.events.filter((event) => leaderStillHeard(eventLog, event) > 0)) {
      const { from, to, type } = message!;
      const responseType = type === MessageType.VOTE ? MessageType.VOTE_RESPONSE : MessageType.PRE_VOTE_RESPONSE;
      const responses = eventLog.flights.filter((f) => f.from === to && f.to === from && f.type === responseType);
      expect(
        responses.filter(({ sentMicros }) => sentMicros >= timeMicros && sentMicros < timeMicros + 50_000),
        `seed ${seed}`,
      ).toEqual([]);
      ignored++;
    }
  }
  expect(ignored).toBeGreaterThan(0);
});

test("ticks count down to the first timeout, and then tell of the election", async () => {
  await run.reset();
  const outcomes: (string | null)[] = [];
  while (!outcomes.at(-1)?.includes("becomes leader")) outcomes.push(await outcomeOfStep("tick"));
  expect(outcomes[0]).toBe("Every running store has ticked. S1’s election timer has 18 ticks left.");
  expect(outcomes[17]).toBe("Every running store has ticked. S1’s election timer has 1 tick left.");
  expect(outcomes[18]).toBe("S1's election timer fires: it requests pre-votes for term 1.");
  await run.pass(500_000);
  expect(await outcomeOfStep("tick")).toBe("Every running store has ticked.");
});

test.each([
  ["heal", /^There was nothing to repair/],
  ["repair S1 S2", /^Nothing has changed/],
  ["crash S2", /^S2 crashes/],
  ["crash S2 before sync", /S2/],
  ["pause S3", /^S3 is paused/],
  ["add store", /^S6 joins the cluster/],
  ["cut S1 S2", /^The network changes: .*S1/],
  ["disk S2 full", /S2/],
  ["clock S2 2x", /S2/],
  ["replace S3 --with S6", /^S3 is being replaced with S6\.$/],
  ["balance", /^The balance has begun/],
  ["balance --dry-run", /^This is only the plan/],
  ["drop ID", /dropped/],
  ["deliver ID", /delivered manually/],
  ["hold ID", /held/],
  ["delay ID 1s", /arrive|delayed/],
  ["duplicate ID", /^A copy of/],
])("%s has a visible outcome", async (line, outcome) => {
  await run.elect();
  while (run.cluster.messages.length === 0) await run.step(StepUnit.TICK);
  expect(await outcomeOf(line.replace("ID", String(run.cluster.messages[0].id)))).toMatch(outcome);
});

test("heal does not claim to have set a clock", async () => {
  await run.elect();
  await run.type("clock S2 +5s");
  expect(await outcomeOf("heal")).toBe("The faults are repaired, but healing sets no clock: S2's clock is 5 s ahead.");
  expect(await outcomeOf("heal S1 S3")).not.toContain("clock");
});

test("a step that ends before all stores have ticked does not say that they have", async () => {
  await run.reset();
  const afterSeq = run.cluster.seq;
  await run.step(StepUnit.TICK);
  expect(describe({ what: "tick", afterSeq, throughSeq: run.cluster.seq })).toMatch(/^S\d/);
});

test("each reversed vote has an outcome, not only the first", async () => {
  await run.reset();
  await run.type("timeout S1");
  for (let reversed = 0; reversed < 2; reversed++) {
    const grant = () => run.cluster.messages.find(({ type, reject }) => type === MessageType.PRE_VOTE_RESPONSE && !reject);
    while (!grant()) await run.step(StepUnit.MESSAGE);
    const afterSeq = run.cluster.seq;
    const what = reverseVote(grant()!.id);
    await run.core.send({ case: "act", value: { action: what } });
    expect(describe({ what, afterSeq, throughSeq: run.cluster.seq })).toMatch(/^The response now says the opposite/);
  }
});

test("an outcome is not shown at an earlier instant, and that of a step at no other", async () => {
  await run.elect();
  const { seq } = run.cluster;
  const [what] = await run.type("crash S2");
  expect(describe({ what, afterSeq: seq + 5, throughSeq: seq + 6 })).toBeNull();
  expect(describe({ what: "tick", afterSeq: seq - 5, throughSeq: seq })).toBeNull();
});
