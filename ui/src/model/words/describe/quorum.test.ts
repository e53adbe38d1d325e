import { describe, expect, test } from "vitest";
import { Role } from "../../../pb/sessionpb/v1/event_pb";
import { Bug, DiskFault, FilterAction, MessageType } from "../../../pb/sessionpb/v1/fault_pb";
import { applyEvent } from "../../state/reducer/clusterReducer";
import { noCluster, type Cluster } from "../../state/state";
import { entry, EventScript } from "../../../../tools/testing/eventScript";
import { analyzer } from "../../../../tools/testing/analyzer";
import { describeLoss, describeVoter } from "./quorum";

const lose = (of: Cluster, lost: number[]) => describeLoss(of, 1, lost, analyzer.predict);

/** S1 leads term 1 with three entries. S2 has all of them, S3 the first two, and S4 and S5 one. */
function cluster(change: (script: EventScript) => void = () => {}): Cluster {
  const script = new EventScript(5);
  script.changeRole(1, Role.LEADER, 1, { vote: 1, leader: 1, votes: [1, 2, 3], termBefore: 0 });
  [3, 3, 2, 1, 1].forEach((length, at) => {
    script.write(at + 1, at + 1, Array.from({ length }, (_, i) => entry(i + 1, 1)), length);
    script.sync(at + 1, at + 1);
  });
  change(script);
  return script.events.reduce(applyEvent, noCluster);
}

const voters = (of: Cluster) => of.stores.map((s) => describeVoter(of, 1, s.id));

describe("voters", () => {
  test("those whose log is behind too many others could not lead", () => {
    expect(voters(cluster())).toEqual(["leads and can commit", "could lead", "could lead", "could not lead: its log is behind", "could not lead: its log is behind"]);
  });

  test("cut links and stores that are down count", () => {
    const of = cluster((script) => {
      for (const id of [2, 3]) script.add(id, { case: "storeCrashed", value: {} });
      script.add(0, { case: "settingsChanged", value: { links: [{ fromStore: 1n, toStore: 5n, cut: true }] } });
    });
    expect(voters(of)).toEqual(["leads, but reaches no majority", "down", "down", "could not lead: its log is behind", "reaches no majority"]);
  });

  test("with a raised matchIndex, a leader may commit without a majority", () => {
    const of = cluster((script) => {
      for (const id of [2, 3, 4]) script.add(id, { case: "storeCrashed", value: {} });
    });
    const changed = { ...of, config: { ...of.config!, bugs: [Bug.RAISE_MATCH_INDEX] } };
    expect(voters(changed)[0]).toBe("leads; not known whether it can commit");
  });

  test("a leader that lacks an applied entry is not said to commit", () => {
    const of = cluster((script) => {
      script.add(2, { case: "applied", value: { regionId: 1n, index: 2n, term: 1n } });
      script.changeRole(5, Role.LEADER, 2, { vote: 5, leader: 5, termBefore: 1 });
    });
    expect(voters(of)[4]).toBe("leads; not known whether it can commit");
  });

  test("a store that is about to stop saves no entries and no votes", () => {
    const of = cluster((script) => {
      for (const id of [2, 3, 4]) script.add(id, { case: "faultScheduled", value: { diskFault: DiskFault.SYNC_ERROR } });
    });
    expect(voters(of)).toEqual(["leads, but no majority can save its entries", ...Array(3).fill("will stop at its next sync"), "could not lead: no majority can save its vote"]);
  });

  test("a candidate may win with votes that are on their way, although its requests no longer arrive", () => {
    const of = cluster((script) => {
      script.add(1, { case: "storeCrashed", value: {} });
      script.changeRole(2, Role.CANDIDATE, 2, { vote: 2, termBefore: 1 });
      for (const id of [3, 4]) script.send(id, id, 2, MessageType.VOTE_RESPONSE, { term: 2n });
      script.deliver(3, 2);
      script.add(0, { case: "settingsChanged", value: { filters: [{ type: MessageType.VOTE, action: FilterAction.DROP }] } });
    });
    expect(voters(of)).toEqual(["down", "could lead", ...Array(3).fill("reaches no majority")]);
  });
});

describe("losses", () => {
  test("without a loss, it says how many are tolerable", () => {
    expect(lose(cluster(), [])).toEqual(["Any 2 of the 5 voters can be lost: the others still elect a leader, and committed entries survive."]);
  });

  test("the entries that only lost stores have are lost, and others may be", () => {
    expect(lose(cluster(), [1, 2])).toEqual(["The other stores still elect a leader.", "Entries up to 2 survive.", "Entry 3 is lost: only S1 and S2 have it."]);
    expect(lose(cluster(), [1])).toEqual(["The other stores still elect a leader.", "Entries up to 2 survive.", "Entry 3 may be lost: not every store that could be elected has it."]);
    // S3 would need the votes of S1 and S2.
    expect(lose(cluster(), [4, 5])).toEqual(["The other stores still elect a leader.", "All entries survive."]);
  });

  test("without a majority, nobody is elected", () => {
    expect(lose(cluster(), [1, 2, 3])).toEqual(["No leader can be elected: only 2 of 5 voters are left, and 3 are needed."]);
  });
});

describe("logs that differ", () => {
  function withLogs(logs: string, change: (script: EventScript) => void = () => {}): Cluster {
    const all = logs.split("; ").map((log) => [...log].map((term, at) => entry(at + 1, Number(term))));
    const script = new EventScript(all.length);
    all.forEach((entries, at) => {
      script.write(at + 1, at + 1, entries, entries.length);
      script.sync(at + 1, at + 1);
    });
    change(script);
    return script.events.reduce(applyEvent, noCluster);
  }

  test("every log is judged, also those that must be overwritten", () => {
    expect(lose(withLogs("124; 124; 124; 1; 13"), [4]).slice(1)).toEqual([
      "The entries of S1 up to 3 survive.",
      "Entry 2 of S5 is lost: no store that has it can be elected.",
    ]);
  });

  test("a store that cannot win now may win later", () => {
    expect(lose(withLogs("; 11; 12; 3; 3"), [])).toContain("Entry 2 of S2 may be lost: not every store that could be elected has it.");
  });

  test("what a lost leader has sent may still overwrite an entry", () => {
    const logs = "13; 12; 12; 12; 1";
    expect(lose(withLogs(logs), [1])).toContain("The entries of S2 up to 2 survive.");
    const append = { term: 3n, index: 1n, logTerm: 1n, entryTerms: [3n] };
    expect(lose(withLogs(logs, (script) => script.send(1, 1, 5, MessageType.APPEND, append)), [1]).slice(1)).toEqual([
      "The entries of S2 up to 1 survive.",
      "Entry 2 of S1 may be lost: not every store that could be elected has it.",
      "Entry 2 of S2 may be lost: not every store that could be elected has it.",
    ]);
  });
});
