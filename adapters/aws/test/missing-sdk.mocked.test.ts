import { expect, it, vi } from "vitest";
import { CLOUD_MAP, EC2 } from "../src/sdk.js";

vi.mock("@aws-sdk/client-ec2", () => Promise.reject(new Error("not installed")));
vi.mock("@aws-sdk/client-servicediscovery", () => Promise.reject(new Error("not installed")));

it.each([
  ["@aws-sdk/client-ec2", EC2],
  ["@aws-sdk/client-servicediscovery", CLOUD_MAP],
])("if %s is missing, the error says how to install it", async (name, sdk) => {
  await expect(sdk.load()).rejects.toThrow(`npm install ${name}`);
});
