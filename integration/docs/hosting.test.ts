import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createRailwayContext, project, type RailwayProgram } from "railway/iac";
import { expect, it } from "vitest";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { exampleModule } from "./support/example-module.ts";

const PAGE = readFileSync(join(REPOSITORY, "docs/deploy/containers.md"), "utf8");

// This is the rule of `validateServicesSection` in flyctl's internal/appconfig/validation.go. flyctl itself does not run here.
it("each service in the fly.toml names processes that the file defines", () => {
  const tables = (/^```toml\n([\s\S]*?)^```/m.exec(PAGE)?.[1] ?? "").split(/^(?=\[)/m);
  const defined = tables.find((table) => table.startsWith("[processes]"))?.match(/^\w+(?= = )/gm) ?? [];
  const services = tables.filter((table) => /^(\[http_service\]|\[\[services\]\])/.test(table));
  expect(services).not.toEqual([]);
  for (const service of services) {
    const named: string[] = JSON.parse(/^processes = (.+)$/m.exec(service)?.[1] ?? "[]");
    expect(named, service).not.toEqual([]);
    expect(defined).toEqual(expect.arrayContaining(named));
  }
});

// Railway's CLI evaluates the file with this SDK: https://docs.railway.com/infrastructure-as-code
it("Railway's SDK reads a service with a health check and a grace period from the file of the page", async () => {
  const program: RailwayProgram = (await import(exampleModule("deploy/containers", "defineRailway"))).default;
  const { resources } = await program(createRailwayContext(), project);
  expect(resources).toMatchObject([
    { name: "postgres" },
    {
      name: "orders",
      deploy: {
        startCommand: "node main.js",
        numReplicas: 3,
        healthcheckPath: "/ready",
        drainingSeconds: 30,
        sleepApplication: false,
      },
      variables: { DATABASE_URL: { type: "reference", resource: "database.postgres", output: "DATABASE_URL" } },
    },
  ]);
});
