import { readFile } from "node:fs/promises";
import { describe, expect, it } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { rbacRule } from "../src/api/failures.js";
import { LEASES } from "../src/lease/lease-objects.js";
import { checkOptions } from "../src/options.js";
import { endpointSlices } from "../src/resources/endpoint-slices.js";
import { podsByLabel } from "../src/resources/pods.js";
import type { ApiResource } from "../src/resources/resource.js";

const readme = await readFile(new URL("../README.md", import.meta.url), "utf8");
const options = checkOptions({ service: "orders" });

describe("README", () => {
  it.each<ApiResource>([endpointSlices("orders", options), podsByLabel("app=orders", options), LEASES])(
    "the README has the RBAC rule that errors suggest: $plural",
    (resource) => {
      const rule = parse(rbacRule(resource));
      const shown = [...readme.matchAll(/```yaml\n(.*?)```/gs)]
        .flatMap(([, text = ""]) => parseAllDocuments(text))
        .flatMap((document) => document.toJS().rules ?? []);
      expect(shown).toContainEqual(rule);
    },
  );
});
