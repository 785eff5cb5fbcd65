import { createPool } from "mysql2";
import { describe, expect, it } from "vitest";
import { mysqlBackend, mysqlDiscovery, mysqlLease, mysqlStore } from "../src/index.js";
import { readUrl } from "../src/server/url.js";

const URL = "mysql://orders:sesame@db.example:3307/shop";

function refusal(create: () => unknown): string {
  try {
    create();
  } catch (error) {
    expect(error).toMatchObject({ code: "INVALID_OPTION" });
    expect((error as Error).message).not.toContain("sesame");
    return (error as Error).message;
  }
  throw new Error("The options were accepted.");
}

describe("a URL", () => {
  it("can have the scheme mariadb, an IPv6 address and encoded credentials", () => {
    expect(readUrl("test", "mariadb://a%40b:p%2F%25@[::1]/my%20shop\n", undefined)).toMatchObject({
      host: "::1",
      port: 3306,
      password: "p/%",
      login: { user: "a@b", database: "my shop" },
    });
  });

  it.each([
    ["", "preferred"],
    ["connection_limit=5&pool_timeout=2&charset=utf8&reconnect=true", "preferred"],
    ["ssl-mode=DISABLED", "disabled"],
    ["ssl-mode=REQUIRED", "required"],
    ["sslmode=require", "required"],
    ["sslMode=VERIFY_CA", "verifyidentity"],
    ["ssl_mode=VERIFY_IDENTITY", "verifyidentity"],
    ["sslaccept=strict", "verifyidentity"],
    ["sslaccept=accept_invalid_certs", "noverify"],
    ["sslcert=ca.pem", "verifyidentity"],
    ["ssl-mode=REQUIRED&ssl-ca=ca.pem", "verifyca"],
    ["ssl=Amazon RDS", "verifyca"],
    ["compress=true&flags=-FOUND_ROWS&rowsAsArray=true&jsonStrings=true&trace=false", "preferred"],
    ["ssl=true", "verifyidentity"],
    ['ssl={"rejectUnauthorized":true}', "verifyidentity"],
    ['ssl={"rejectUnauthorized":false}', "noverify"],
    ["tls=skip-verify", "noverify"],
    ["useSSL=true&verifyServerCertificate=true", "verifyidentity"],
    ["ssl-mode=NO_VERIFY", "noverify"],
    ["useSSL=true", "required"],
    ["useSSL=true&verifyServerCertificate=false", "noverify"],
    ["ssl-mode=REQUIRED&sslaccept=accept_invalid_certs", "noverify"],
    ['ssl-mode=REQUIRED&ssl={"rejectUnauthorized":false}', "noverify"],
    ["ssl=false&ssl-mode=REQUIRED", "required"],
  ])("with the parameters '%s' has the mode %s", (query, mode) => {
    expect(readUrl("test", `${URL}?${query}`, undefined).mode).toBe(mode);
  });

  it("cannot turn off the option tls", () => {
    expect(readUrl("test", `${URL}?ssl-mode=DISABLED`, {}).mode).toBe("verifyidentity");
  });

  it.each([
    [`${URL}?ssl-mode=REQUIRD`, "ssl-mode is one of"],
    [`${URL}?sll-mode=REQUIRED`, "without the parameter sll-mode"],
    [`${URL}?sslidentity=client.p12`, "without the parameter sslidentity"],
    [`${URL}?ssl={"key":"sesame"`, "valid JSON"],
    [`${URL}?ssl={"crl":"a"}`, "has no option crl"],
    ["mysql://orders:sesame@db.example", "names no database"],
    ["mysql://orders:1/sesame@db.example/shop", "password encoded"],
    ["mysql://orders:sesame%@db.example/shop", "password encoded"],
    ["postgres://orders:sesame@db.example/shop", "mysql://"],
  ])("such as %s is refused without its password", (url, advice) => {
    expect(refusal(() => mysqlStore({ url }))).toContain(advice);
  });
});

describe("the options", () => {
  it.each([undefined, ""])("name the environment if url is %j", (url) => {
    const service = "orders";
    const factories = [
      () => mysqlBackend({ url }),
      () => mysqlStore({ url }),
      () => mysqlLease({ url, service }),
      () => mysqlDiscovery({ url, service }),
    ];
    for (const create of factories) expect(refusal(create)).toMatch(/url must be given, or else pool.*variable/);
  });

  it("refuse a URL beside a pool, and a pool in which the store could starve the leases", () => {
    const pool = createPool({ connectionLimit: 3 });
    expect(refusal(() => mysqlStore({ pool, url: URL }))).toContain("url must be left out with pool");
    expect(refusal(() => mysqlBackend({ pool }))).toContain("connectionLimit is at least 4");
    pool.end();
  });

  it("refuse a prefix that is no plain name", () => {
    expect(refusal(() => mysqlBackend({ url: URL, tablePrefix: "a`b" }))).toContain("tablePrefix must be");
  });

  it("give a backend the name of its system as the service", async () => {
    await using usual = mysqlBackend({ url: URL }).open({ system: "shop" });
    await using named = mysqlBackend({ url: URL, service: "blue" }).open({ system: "shop" });
    expect([usual.discovery.name, usual.lease?.name, named.lease?.name]).toEqual([
      "mysql(shop)",
      "mysql(shop)",
      "mysql(blue)",
    ]);
  });
});
