import { describe, expect, it } from "vitest";
import { withoutSecrets } from "../src/text/without-secrets.js";

describe("error messages of registries", () => {
  it.each([
    ["connect to postgres://me:hush@db/shop failed", "connect to postgres://…@db/shop failed"],
    ["GET https://hu/sh@example.org", "GET https://…@example.org"],
    ["no route to me:hush@10.0.0.1:4222", "no route to …@10.0.0.1:4222"],
    ["refused: Authorization: Bearer hushhush.hush", "refused: Authorization: Bearer …"],
    ["host=db password=hush user=me", "host=db password=… user=me"],
    ['{"token": "hush", "a": 1}', '{"token": "…", "a": 1}'],
    ["eyJhbGciOiJSUzI1NiJ9.e30.c2ln was refused", "… was refused"],
    ["wrong key: -----BEGIN PRIVATE KEY-----\nhush", "wrong key: …"],
  ])("%j is shown without the credentials", (text, shown) => {
    expect(withoutSecrets(text)).toBe(shown);
  });

  it.each([
    "shop@10.0.0.1:7337#0123456789abcdef is down",
    "etcd(orders): password must be a text.",
    "http://10.0.0.1:2379/v3 answered 503",
  ])("%j is shown as it is", (text) => {
    expect(withoutSecrets(text)).toBe(text);
  });
});
