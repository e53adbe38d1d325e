import { expect, it } from "vitest";
import { Anonymizer } from "./anonymousText";

const names = {
  stores: [
    { id: 1n, name: "paris-1" },
    { id: 2n, name: "10.1.1.2" },
    { id: 3n, name: "3" },
  ],
  others: ["rack7", "etcd"],
  files: ["/home/ann/acme logs/paris-1.log"],
};

it.each([
  ["paris-1, etcd-paris-1 and paris-1.crt on rack7", "S1, etcd-S1 and S1.crt on name 1"],
  ["/home/ann/acme logs/paris-1.log has no times.", "log 1 has no times."],
  ["10.0.0.7:2380, https://u:pw@10.0.0.7:2379/raft?x=1, 10.0.0.8.", "address 1:2380, address 1:2379, address 2."],
  ["https://10.1.1.2:2380 and https://paris-1:2380", "S2:2380 and S1:2380"],
  ["[2001:db8::1]:2380, 2001:DB8::1: refused, https://[2001:db8::1]", "address 1:2380, address 1: refused, address 1"],
  [
    "fe80::1%eth0 ::1 1:2:3:4:5:6:7:8 ::ffff:10.0.0.1 addr:fd00::7 fd00::",
    "address 1 address 2 address 3 address 4 addr:address 5 address 6",
  ],
  ["valid for *.acme.com, paris-1.acme.com, not etcd-0.etcd-headless", "valid for *.address 1, address 2, not address 3"],
  [
    "lookup db on 10.96.0.10:53, db:2380, web-1:8080, ip-10-0-1-5",
    "lookup address 1 on address 2:53, address 1:2380, address 3:8080, address 4",
  ],
  ["main.acme.com:2380 Etcd1.Acme.rs:2380 etcd_one:12380 etcd.10.0.0.1", "address 1:2380 address 2:2380 address 3:12380 etcd.address 4"],
  ["dial tcp storage.acme:7000: refused at server.go:2380", "dial tcp address 1:7000: refused at server.go:2380"],
  ["ann@acme.com /home/ann/x C:\\Users\\Ann Lee\\x /Users/ann", "address 1 /home/user 1/x C:\\Users\\user 2\\x /Users/user 1"],
])("replaces what identifies somebody in %s", (text, want) => {
  expect(new Anonymizer(names).text(text)).toBe(want);
});

it.each([
  "At 2026-04-07T09:00:01.123+08:00, etcd 3.5.21 took 2.4s in term 3, index:12345.",
  "raft.node: raft.go:123 raftstore::store::peer etcdserverpb.LeaseGrant go.etcd.io/etcd/server",
  "Raise `raftstore.raft-base-tick-interval`, or run `openssl s_client -connect HOST:2380`. See https://etcd.io/docs/v3.5/tuning/#disk.",
])("keeps %s", (text) => {
  expect(new Anonymizer(names).text(text)).toBe(text);
});
