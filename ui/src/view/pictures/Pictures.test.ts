/** The stage, the table of logs and the inside of a store show what their props say, without a page around them. */
import { fireEvent, screen } from "@testing-library/dom";
import { flushSync, mount, unmount, type Component } from "svelte";
import { expect, onTestFinished, test, vi } from "vitest";
import { pathToFileURL } from "node:url";
import { WasmCluster } from "../../../tools/lessons/wasmCluster";
import { listRegions } from "../../model/state/regions";
import { noSelection } from "../../model/navigation/selection";
import InsideStore from "./inside/InsideStore.svelte";
import LogsPanel from "./logTable/LogsPanel.svelte";
import Stage from "./stage/Stage.svelte";

const core = await WasmCluster.start(pathToFileURL("build/") as URL);
await core.send({ case: "reset", value: { run: { config: core.state.hello!.configDefault } } });
const { cluster } = core.state;
const common = { cluster, regionId: 1, hovered: noSelection, onhover() {} };

function show<Props extends object>(component: Component<Props>, props: NoInfer<Props>): void {
  // The imitated document has no canvases.
  const canvas = vi.spyOn(HTMLCanvasElement.prototype, "getContext").mockReturnValue({ measureText: () => ({ width: 8 }) } as never);
  const mounted = mount(component, { target: document.body, props });
  flushSync();
  onTestFinished(async () => {
    await unmount(mounted);
    canvas.mockRestore();
  });
}

test("the stage shows the stores with their owners, and reports which one is selected and opened", () => {
  const [onselect, onopen] = [vi.fn(), vi.fn()];
  const still = { nowMicros: 0, can: () => false, onaction() {}, onchoose() {} };
  const owners = new Map([[2, "Ada"]]);
  show(Stage, { ...common, ...still, region: listRegions(cluster)[0], selection: noSelection, owners, onselect, onopen });
  expect(screen.getAllByLabelText(/^S\d on the stage/)).toHaveLength(cluster.stores.length);
  const store = screen.getByLabelText(/^S2 on the stage.*Ada/);
  fireEvent.click(store);
  fireEvent.dblClick(store);
  expect([onselect.mock.calls, onopen.mock.calls]).toEqual([[[{ kind: "store", id: 2 }]], [[2]]]);
});

test("the table of logs shows both runs, and reports which store is selected", () => {
  const onselect = vi.fn();
  show(LogsPanel, { ...common, compared: { cluster, title: "There", ownTitle: "Here" }, selection: noSelection, onselect });
  expect(screen.getByLabelText("Logs: There").textContent).toContain("S2");
  fireEvent.click(screen.getAllByText("S2")[0]);
  expect(onselect.mock.calls).toEqual([[{ kind: "store", id: 2 }]]);
});

test("the inside asks about the store that it is given, and reports where the user wants to go", () => {
  const [insideAt, onopen] = [vi.fn(() => null), vi.fn()];
  show(InsideStore, { ...common, storeId: 9, insideAt, onopen });
  expect(insideAt.mock.calls).toEqual([[cluster, 9, 1]]);
  expect(screen.getByLabelText("Inside S9").textContent).toContain("S9 does not exist at this instant");
  fireEvent.click(screen.getByLabelText(/^S3, /));
  fireEvent.click(screen.getByLabelText("Back to the stage"));
  expect(onopen.mock.calls).toEqual([[3], [0]]);
});
