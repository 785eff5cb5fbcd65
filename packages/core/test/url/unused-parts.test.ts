import { type AdapterDescription, discoveryFromUrl, inMemoryDiscovery } from "@rollcall/core";
import {
  applicationUrl,
  checkUnusedParts,
  connectionStringRule,
  optionRule,
  readOptions,
  unusedPartsOf,
  unusedVariables,
} from "@rollcall/core/adapter";
import { parseUrl } from "@rollcall/core/internal";
import * as fc from "fast-check";
import { expect, it, vi } from "vitest";
import { HIDDEN, testUrlForms, warningsOf } from "../support/url-forms.js";

const BASE = `acme://app:${HIDDEN}@db.example/shop`;
const READING = {
  isUsed: (name: string) => ["sslmode", "password", "options", "user"].includes(name),
  tuning: /^pgbouncer$/,
  compound: /^options$/,
};
const INSTEAD = {
  place: { does: "uses the database shop", advice: "Remove it to keep the present data" },
  tls: { does: "connects without TLS", advice: "Write sslmode=verify-full" },
};

function acme(url: string): void {
  const holds = (text: string) => /^acme:\/\/[^/]*@[^/]*\/[^@]+$/.test(text.trim());
  const causeOf = (text: string) => (/@[^/]*\/?$/.test(text) ? "It names no database" : undefined);
  readOptions("acme", { url }, { url: connectionStringRule("acme://user@host/database", holds, causeOf) }, {});
  const parts = [...unusedPartsOf(url, READING), ...unusedVariables({ ACME_SSL: "tls" })];
  checkUnusedParts("acme", parts, INSTEAD);
}

testUrlForms("an adapter", acme, [
  { url: BASE },
  { url: `${BASE}?sslmode=require&pgbouncer=true&pool_timeout=5&socket_timeout=5&connection_limit=3&\r\n` },
  { url: `${BASE}?options=-c%20a%3D1%20-c%20b%3D2&sslmode=require&sslmode=require` },
  {
    url: `${BASE}?schema=${HIDDEN}`,
    refused:
      "acme: the parameter schema in the URL is not used. Without it, this node uses the database shop. Remove it to keep the present data.",
  },
  { url: `${BASE}?useSSL=true`, refused: "acme: the parameter useSSL" },
  { url: `${BASE}?colour=${HIDDEN}`, warns: ["ROLLCALL_URL_UNUSED_PART: acme: the parameter colour"] },
  ...["?", ";", "%26", "\\u0026", " "].map((separator) => ({
    url: `${BASE}?pgbouncer=true${separator}sslmode=${HIDDEN}`,
    refused:
      "sslmode inside the value of another parameter of the URL is not used. Without it, this node connects without TLS. Write ? before",
  })),
  { url: `${BASE}?options=-c%20a=1?sslmode=require`, refused: "sslmode inside" },
  { url: `${BASE}?pgbouncer=true?schema=${HIDDEN}`, refused: "keep the present data. Write ? before" },
  { url: `${BASE}?user=a&amp;sslmode=require`, refused: "sslmode in the URL is not used" },
  { url: `${BASE}?sslmode%3D${HIDDEN}`, refused: "sslmode in the URL is not used" },
  { url: `${BASE}?sslmode=`, refused: "sslmode in the URL, which is empty, is not used" },
  { url: `${BASE}?sslmode=require&sslmode=disable`, warns: ["one value of the parameter sslmode"] },
  { url: `${BASE}&sslmode=require`, refused: "sslmode in the path of the URL" },
  { url: `${BASE}#sslmode=require`, refused: "sslmode after the # in the URL" },
  { url: `${BASE}?password=a#${HIDDEN}=b`, warns: ["the text after the #"] },
  { url: `${BASE}?password=a&${HIDDEN}=b`, warns: ["parameter 2 in the URL"] },
  { url: `${BASE}?user=a?pool_timeout=5` },
  { url: `${BASE}?password=a;${HIDDEN}=b` },
  { url: `${BASE}?${HIDDEN}`, warns: ["parameter 1 in the URL"] },
  {
    url: BASE,
    env: { ACME_SSL: HIDDEN },
    refused: "the variable ACME_SSL is not used. Without it, this node connects without TLS",
  },
  { url: `"${BASE}"`, refused: "It is in quotes" },
  { url: `jdbc:${BASE}`, refused: "Remove the prefix jdbc:" },
  { url: `host=db password=${HIDDEN}`, refused: "the form name=value" },
  { url: "db.example:5432", refused: "does not begin with a scheme" },
  { url: "", refused: "It is empty" },
  { url: `acme://app:${HIDDEN}@db.example`, refused: "It names no database" },
  { url: `acme://app:${HIDDEN}/x@db.example/shop`, refused: "special characters of the password encoded" },
]);

it("the parts of a backend, which read the same URL, warn only once", async () => {
  expect(await warningsOf(() => [1, 2, 3].map(() => acme(`${BASE}?colour=blue`)))).toHaveLength(1);
});

it("no warning shows a piece of a password in the query, whatever characters it has", async () => {
  const piece = fc.stringMatching(/^zq[a-z\d]{1,6}$/).filter((text) => !/ssl|tls|cert/.test(text));
  const password = fc.array(fc.tuple(piece, fc.constantFrom(..."&?;#=, %")), { minLength: 1, maxLength: 6 });
  await fc.assert(
    fc.property(password, (pieces) => {
      const parts = unusedPartsOf(`${BASE}?password=${pieces.flat().join("")}`, READING);
      expect(JSON.stringify(parts)).not.toContain("zq");
    }),
    { numRuns: 2_000 },
  );
});

const description = { schemes: ["acme"], examples: ["acme://host/orders"] };

testUrlForms("the URL of a discovery", (url) => parseUrl(url, description), [
  { url: "acme://host/orders?filter=a==1;b==2&labelSelector=app=orders,tier=web" },
  { url: "acme:orders?url=https://host/list?page=1" },
  { url: "acme://host/orders?tag=why%3Ftls=true" },
  { url: `acme://host/orders?tag=blue?tls=${HIDDEN}`, refused: "acme: the parameter tls inside the value of another" },
]);

testUrlForms(
  "the URL of a database",
  (url) => applicationUrl(parseUrl(url, { ...description, store: vi.fn() }), ["schema"]),
  [
    {
      url: `acme://host/shop?schema=app?sslmode=${HIDDEN}`,
      refused: "the parameter sslmode inside the value of another",
    },
    { url: "acme://host/shop?pgbouncer=true?sslmode=require", from: "left to the adapter" },
  ],
);

it("no warning shows a query that may be the end of a password", () => {
  expect(unusedPartsOf(`acme://app:12?${HIDDEN}=x@host`, READING)).toMatchObject([{ part: "parameter 1 in the URL" }]);
});

it("a part for TLS causes only a warning if the node is as safe without it", async () => {
  const parts = unusedPartsOf(`${BASE}?useSSL=true`, READING);
  const tls = { does: "verifies the server", advice: "Remove it", isSafe: true };
  expect(await warningsOf(() => checkUnusedParts("acme", parts, { tls }))).toEqual([
    "ROLLCALL_URL_UNUSED_PART: acme: the parameter useSSL in the URL is not used, so this node verifies the server. Remove it.",
  ]);
});

const strict = {
  ...description,
  discovery({ options }) {
    readOptions("acme", options, { token: optionRule.text }, {});
    return inMemoryDiscovery();
  },
} satisfies AdapterDescription;

testUrlForms("discoveryFromUrl", (url) => discoveryFromUrl(url, [strict]), [
  { url: `acme://host/orders?token=a&${HIDDEN}=b`, refused: "like the one after the password (write %26" },
  { url: `acme://host/orders?token=a&${HIDDEN}`, refused: "write %26" },
  { url: "acme://host/orders?colour=blue&token=a", refused: "has no option colour" },
]);
