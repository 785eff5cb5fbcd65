import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join, normalize } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import {
  rollcall,
  startCluster,
  startServer,
  TOKEN,
  unusedAddress,
  withReadToken,
  withToken,
} from "../support/live-node.js";

function folder(): string {
  const path = mkdtempSync(join(tmpdir(), "rollcall-live-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

/** A server with a certificate of its own authority. */
async function startTlsServer(): Promise<string> {
  const path = folder();
  await rollcall(["certs", "--out", path]);
  const read = (name: string) => readFileSync(join(path, `localhost.${name}`));
  const server = createServer({ key: read("key"), cert: read("pem") }, (_, response) => response.end("{}"));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

describe("a command for a live node", () => {
  it("says what to do if no server listens, and exits with 3", async () => {
    const address = await unusedAddress();
    const { code, err } = await rollcall(["members", "--url", address]);
    expect([code, err]).toEqual([
      3,
      expect.stringContaining(`No server listens at ${address}. Start managementServer`),
    ]);
    const blocked = await rollcall(["members", "--url", "127.0.0.1:1"]);
    expect(blocked).toMatchObject({ code: 3, err: expect.stringContaining("Use another one.") });
  });

  it.each([
    ["text", "Hello", 200, "is not the management of a node: it sent another response for /"],
    ["an error", "gone", 404, "it sent 404 Not Found for /. If the program has mounted the management under a path"],
    ["JSON of another program", '{"error":"none"}', 403, "is not the management of a node"],
    ["the advice to use TLS", "This is an HTTPS server", 400, "speaks TLS. Begin the address with https://"],
  ])("recognises a server that sends %s", async (_, body, status, why) => {
    const url = await startServer((__, response) => response.writeHead(status).end(body));
    expect(await rollcall(["members", "--url", url])).toMatchObject({ code: 3, err: expect.stringContaining(why) });
  });

  it("does not send the token to where a server redirects it", async () => {
    const url = await startServer((_, response) => response.writeHead(302, { location: "http://127.0.0.1:1/" }).end());
    const { code, err } = await rollcall(["members", "--url", url], withToken());
    expect([code, err]).toEqual([3, expect.stringContaining("leads to http://127.0.0.1:1/. Give that address")]);
  });

  it("recognises TLS where it expects none, the reverse, and a certificate that is not trusted", async () => {
    const tls = await startTlsServer();
    const { systems, urls } = await startCluster(1);
    const err = async (url: string) => (await rollcall(["members", "--url", url])).err;
    expect(await err(tls)).toContain("If it uses TLS, begin the address with https://.");
    expect(await err(`https://${tls}`)).toContain("Set NODE_EXTRA_CA_CERTS");
    expect(await err(urls[0].replace("http", "https"))).toContain(
      "does not speak TLS. Begin the address with http://.",
    );
    expect(await err(systems[0].cluster.self.address)).toContain("Nodes have a port of their own for their management");
  });

  it("sends the token from the file or the environment, and says what is missing without it", async () => {
    const { urls } = await startCluster(1);
    const file = join(folder(), "token");
    writeFileSync(file, `${TOKEN}\n`);
    const members = ["members", "--url", urls[0]];
    expect(await rollcall(members)).toMatchObject({ code: 3, err: expect.stringContaining("add --token-file FILE") });
    expect(await rollcall([...members, "--token-file", file])).toMatchObject({ code: 0, err: "" });
    expect(await rollcall(members, withToken())).toMatchObject({ code: 0, err: "" });
    const wrong = await rollcall(members, withToken("another-token-of-24-letters"));
    expect(wrong).toMatchObject({
      code: 3,
      err: expect.stringContaining("does not accept the token from ROLLCALL_TOKEN"),
    });
    expect(wrong.err).not.toContain("another-token");
  });

  it("sends the read token of the environment, unless the environment has the full token too", async () => {
    const { urls } = await startCluster(1);
    const members = ["members", "--url", urls[0]];
    expect((await rollcall(members)).err).toContain("Set ROLLCALL_READ_TOKEN");
    expect(await rollcall(members, withReadToken())).toMatchObject({ code: 0, err: "" });
    const both = withToken();
    both.env.ROLLCALL_READ_TOKEN = "another-token-of-24-letters";
    expect(await rollcall(members, both)).toMatchObject({ code: 0, err: "" });
    const wrong = withToken("");
    wrong.env.ROLLCALL_READ_TOKEN = "another-token-of-24-letters";
    expect((await rollcall(members, wrong)).err).toContain("does not accept the token from ROLLCALL_READ_TOKEN");
  });

  it.each([
    "leave --yes",
    "down 10.0.0.9:7337 --yes",
    "call wallet ada add",
    "entity show gala --values",
    "entity show gala --erase --yes",
  ])("rollcall %s asks for the full token if the environment has only the read token", async (line) => {
    const { code, err } = await rollcall([...line.split(" "), "--url", await unusedAddress()], withReadToken());
    expect([code, err]).toEqual([2, expect.stringContaining("ROLLCALL_READ_TOKEN only reads reports")]);
  });

  it("finds a node by discovery, on the port of its management", async () => {
    const { systems, urls } = await startCluster(1);
    const found = ["members", "--discovery", `static:${systems[0].cluster.self.address}`, "--port"];
    expect(await rollcall([...found, new URL(urls[0]).port], withToken())).toMatchObject({ code: 0, err: "" });
    const address = await unusedAddress();
    const { code, err } = await rollcall([...found, new URL(`http://${address}`).port]);
    const why = `lists 1 node, and no management responds there. No server listens at ${address}.`;
    expect([code, err]).toEqual([3, expect.stringContaining(why)]);
  });

  it.each([
    [["members", "--url", "ftp://x"], "--url has to be an address"],
    [["members", "--url", "x", "--discovery", "mdns:orders"], "either --url or --discovery"],
    [["members", "--port", "80"], "--port belongs to --discovery"],
    [["members", "--discovery", "mdns:orders", "--port", "x"], "such as 8080/cluster"],
    [["members", "--discovery", "mdsn:orders"], "did you mean mdns?"],
    [["members", "--token-file", "/nowhere/token"], normalize("/nowhere/token")],
    [["members", "--token", "secret"], "did you mean --token-file?"],
    [["members", "--wait", "none"], "--wait has to be a number"],
    [["members", "--timeout", "3"], "--timeout belongs to --wait"],
    [["down"], "missing argument: <node>"],
    [["leave"], "it needs the token"],
  ])("rejects the arguments %j with code 2", async (args, why) => {
    expect(await rollcall(args)).toMatchObject({ code: 2, out: "", err: expect.stringContaining(why) });
  });
});
