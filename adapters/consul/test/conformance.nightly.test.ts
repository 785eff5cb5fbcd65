import { discoveryConformance, faultProxy } from "@rollcall/conformance";
import { runner } from "../../../packages/conformance/test/support/vitest-runner.js";
import { ConsulStandIn } from "./support/consul-stand-in.js";
import { consulHarness } from "./support/harness.js";

const start = async () => {
  const consul = await ConsulStandIn.start();
  const door = await faultProxy({ port: consul.port });
  // Only the case with a wrong token sends one.
  consul.fault = ({ headers }) =>
    headers["x-consul-token"] === undefined ? undefined : { status: 403, body: "ACL not found" };
  return {
    door,
    directUrl: consul.url,
    reorder: () => consul.catalog.reverse(),
    async dispose() {
      await door[Symbol.asyncDispose]();
      await consul[Symbol.asyncDispose]();
    },
  };
};

discoveryConformance(runner, consulHarness("consul stand-in", start));
