import type { TestContext } from "vitest";

/** Skips a test on other systems, such as macOS. @param feature what the test needs of Linux */
export function needsLinux({ skip }: Pick<TestContext, "skip">, feature: string): void {
  skip(process.platform !== "linux", `needs Linux for ${feature}`);
}
