import { discoveryConformance } from "@rollcall/conformance";
import { it } from "vitest";
import { onlyGroups, runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { atEnd, once } from "./support/at-end.ts";
import { podsHarness, slicesHarness } from "./support/harnesses.ts";
import { findKubernetes, realServer } from "./support/real-server.ts";

const programs = await findServer("kubernetes", findKubernetes);

if (programs) {
  const onEnd = atEnd();
  const start = once(() => realServer(programs).start(onEnd));
  discoveryConformance(runner, slicesHarness(start, onEnd));
  // Pods are listed and watched by the same code, and only read differently.
  discoveryConformance(onlyGroups("listings", "changes", "malformed records"), podsHarness(start, onEnd));
} else it.skip("Kubernetes: discovery conformance");
