version: v2
modules:
  - path: .
lint:
  use: [STANDARD]
breaking:
  use: [WIRE_JSON]
  # Only stores read these messages, and only as bytes, so their names may change.
  ignore_only:
    FIELD_SAME_NAME: [raftserverpb]
    FIELD_SAME_JSON_NAME: [raftserverpb]
    FIELD_WIRE_JSON_COMPATIBLE_TYPE: [raftserverpb]
