import { describe, expect, it } from "vitest";
import { invitationAddress } from "./invitationAddress";

const network = ["10.0.0.5:8080", "192.168.1.5:8080"];

describe("the address in an invitation", () => {
  it.each([
    ["http://class.example:8080/#learn", "http://class.example:8080/", "class.example:8080"],
    ["http://class.example/raft/?lang=zh-CN", "http://class.example/raft/", "class.example/raft/"],
    ["https://raft.example:8443/raft/index.html", "https://raft.example:8443/raft/", "https://raft.example:8443/raft/"],
    ["http://localhost.example/", "http://localhost.example/", "localhost.example"],
  ])("is the folder of %s", (page, url, typed) => {
    expect(invitationAddress(page, network)).toEqual({ url, typed, others: [], isLocal: false });
  });

  it("is one of the server's if the teacher uses localhost", () => {
    expect(invitationAddress("http://localhost:8080/", network)).toEqual({
      url: "http://10.0.0.5:8080/",
      typed: "10.0.0.5:8080",
      others: ["192.168.1.5:8080"],
      isLocal: false,
    });
    expect(invitationAddress("https://127.0.0.1:8080/", network).typed).toBe("https://10.0.0.5:8080");
  });

  it.each([
    ["http://localhost:8000/raft/", network],
    ["https://localhost/", network],
    ["http://127.0.0.1:8080/", ["127.0.0.1:8080"]],
  ])("is marked as local if only %s is known to work", (url, addresses) => {
    expect(invitationAddress(url, addresses)).toMatchObject({ url, others: [], isLocal: true });
  });
});
