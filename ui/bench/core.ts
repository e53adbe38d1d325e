/** What the benchmarks measure without the page around it. */
export { create, toBinary } from "@bufbuild/protobuf";
export { applyEvent } from "../src/model/state/reducer/clusterReducer";
export { noCluster } from "../src/model/state/state";
export { decodeFrame } from "../src/pb/sessionpb/v1/decoder_pb";
export { Pace, RequestSchema } from "../src/pb/sessionpb/v1/session_pb";
export { Simulation } from "../src/source/simulation/simulation";
export { StateViewer } from "../src/source/stateViewer";
