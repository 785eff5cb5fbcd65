import { defineConfig } from "vitest/config";
import { results } from "../../scripts/lib/results-reporter.ts";
import { LEFT_TO_NIGHTLY } from "../../scripts/lib/test-groups.ts";
import { TestOrder } from "../../scripts/lib/test-order.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";

// No test may ask the metadata service of the machine that it runs on.
process.env.AWS_EC2_METADATA_DISABLED = "true";

/** A separate configuration, because these tests need the build and a package registry. */
export default defineConfig({
  test: {
    include: ["integration/packaging/**/*.test.ts"],
    exclude: LEFT_TO_NIGHTLY,
    sequence: { sequencer: TestOrder },
    globalSetup: [`${import.meta.dirname}/global-setup.ts`],
    // Installations wait for the network and the disk about as long as they compute.
    maxWorkers: 3,
    maxConcurrency: 2,
    testTimeout: 300_000,
    hookTimeout: 300_000,
    reporters: [`${REPOSITORY}/scripts/lib/progress-reporter.ts`, ...results("packages")],
  },
});
