import { expect, it } from "vitest";
import { parseAccess } from "../../src/access/access-record.js";

it("the access record of a later release is an error, so that the node does not replace it as damaged", () => {
  expect(() => parseAccess('{"format":2}')).toThrow("Upgrade this node");
});
