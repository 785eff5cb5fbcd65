import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { ServiceDiscovery } from "@rollcall/core";
import { expect, it, onTestFinished, vi } from "vitest";
import { FAKE_KEY, leaveAws } from "../../../adapters/aws/test/support/aws-server.ts";
import { exampleModule } from "../../docs/support/example-module.ts";

// "Built-in Proxy Support" in the documentation of node:http. NodeHttpHandler of the SDK passes the options to its agent.
it("the client of the README asks the proxy in HTTPS_PROXY for a tunnel, and the error names a refusal", async () => {
  const tunnels: unknown[] = [];
  const proxy = createServer().on("connect", ({ url }, socket) => {
    tunnels.push(url);
    socket.end("HTTP/1.1 403 Forbidden\r\n\r\n");
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    vi.unstubAllEnvs();
    proxy.close();
  });
  leaveAws();
  for (const name of ["https_proxy", "no_proxy", "NO_PROXY"]) vi.stubEnv(name, undefined);
  vi.stubEnv("HTTPS_PROXY", `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
  vi.stubEnv("AWS_ENDPOINT_URL", "https://127.0.0.1:1");
  vi.stubEnv("AWS_ACCESS_KEY_ID", FAKE_KEY.accessKeyId);
  vi.stubEnv("AWS_SECRET_ACCESS_KEY", FAKE_KEY.secretAccessKey);
  const file = exampleModule("../adapters/aws/README", "new ECSClient");
  const { discovery } = (await import(file)) as { discovery: ServiceDiscovery };

  await expect(discovery.lookup()).rejects.toThrow("403");
  expect(tunnels).toContain("127.0.0.1:1");
});
