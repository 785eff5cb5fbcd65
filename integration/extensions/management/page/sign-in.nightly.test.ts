import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type ManagementOptions, managementHandler, managementServer } from "@rollcall/management";
import Fastify from "fastify";
import { describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../../scripts/lib/server-report.ts";
import { REPOSITORY } from "../../../../scripts/lib/workspace.ts";
import { startNode } from "../../../system/cluster/support/node.ts";
import { accessibilityProblems, findChromium } from "./support/browser.ts";
import { TOKEN } from "./support/node.ts";
import { shows, signIn, takePicture, useBrowser } from "./support/operator.ts";

const chromium = await findServer("chromium", findChromium);

const REFUSED = "The node does not accept this token.";

describe.skipIf(chromium === undefined)("the form for the token", () => {
  const open = useBrowser(chromium);

  async function openForm(options: ManagementOptions = { token: TOKEN }) {
    const system = await startNode();
    const server = await managementServer(system, { port: 0, requireToken: true, ...options });
    onTestFinished(() => server.close());
    const page = await open(`${server.url}/`);
    await page.locator("#sign-in").waitFor();
    return { page, server, system };
  }

  it.each([
    ["curly quotes", `“${TOKEN}”`],
    ["a control character", `${TOKEN}\u0001`],
  ])("refuses a token with %s, which no header can carry, and is still there after a reload", async (_, token) => {
    const { page } = await openForm();
    await signIn(page, token);
    await shows(page, "body", REFUSED);
    await page.reload();
    await signIn(page, TOKEN);
    await shows(page, "body", "Forget token");
  });

  it("signs in although the browser lets the page store nothing", async () => {
    const { page } = await openForm();
    await page.addInitScript(`Object.defineProperty(window, "sessionStorage", {
      get() { throw new DOMException("Access is denied for this document.", "SecurityError"); },
    })`);
    await page.reload();
    await shows(page, "body", "asks for its token");
    await signIn(page, TOKEN);
    await shows(page, "body", "Forget token");
  });

  it("says that the node does not respond, and signs in with the same token when the node is back", async () => {
    const { page, server, system } = await openForm();
    await server.close();
    await signIn(page, TOKEN);
    await shows(page, "#sign-in", "No response has arrived from the node.");
    expect(await accessibilityProblems(page)).toEqual([]);
    await takePicture(page, "sign-in-no-response");
    const port = Number(new URL(server.url).port);
    await using _again = await managementServer(system, { port, requireToken: true, token: TOKEN });
    await page.keyboard.press("Enter");
    await shows(page, "body", "Forget token");
  });

  it("names the status with which a load balancer responds in place of a node", async () => {
    const { page } = await openForm();
    await page.route("**/*", (route) => route.fulfill({ status: 502, body: "<h1>No server</h1>" }));
    await signIn(page, TOKEN);
    await shows(page, "#sign-in", /The server responded with the status 502/);
  });

  it("does not blame the node if a proxy sends its login page", async () => {
    const { page } = await openForm();
    await page.route("**/*", (route) => route.fulfill({ contentType: "text/html", body: "<h1>Log in</h1>" }));
    await signIn(page, TOKEN);
    await shows(page, "#token-error", /./);
    expect(await page.locator("#token-error").innerText()).toContain("A proxy has sent another page");
  });

  it("says that a token has to be set first if the node has none", async () => {
    const { page } = await openForm({});
    await shows(page, "#sign-in", /has no token.*Set ROLLCALL_TOKEN/);
    await takePicture(page, "sign-in-no-token");
  });

  it.each(["production/monitoring.md", "recipes/frameworks.md"])(
    "opens at /cluster without a slash, with the routes for Fastify in %s",
    async (file) => {
      const manual = readFileSync(join(REPOSITORY, "docs", file), "utf8");
      const management = managementHandler(await startNode(), { path: "/cluster", token: TOKEN });
      const app = Fastify({ forceCloseConnections: true });
      for (const [, route = ""] of manual.matchAll(/app\.all\("([^"]+)", management/g)) app.all(route, management);
      onTestFinished(() => app.close());
      const page = await open(`${await app.listen({ host: "127.0.0.1", port: 0 })}/cluster`);
      await shows(page, "body", "asks for its token");
      await signIn(page, TOKEN);
      await shows(page, "body", "Forget token");
    },
  );
});
