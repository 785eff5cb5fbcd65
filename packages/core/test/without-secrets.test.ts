import { describe, expect, it } from "vitest";
import { redacted } from "../src/text/redacted.js";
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
    "shop@10.0.0.1:7337#0123456789abcdef,shop@[::1]:7337#0123456789abcdef",
    "at run (file:///app/node_modules/@shop/orders/index.js:1:2)",
    "https://example.org/@ada refused ada@example.org",
    'send "Authorization: Bearer <token>"',
    "http://10.0.0.1:2379/v3 answered 503",
  ])("%j is shown as it is", (text) => {
    expect(withoutSecrets(text)).toBe(text);
  });
});

it.each([
  "redis://:hush@cache:6379",
  "https://hush@git.example.org/shop",
  "mongodb+srv://me:hush@hush@a.example.org,b.example.org/shop",
  "amqp://me:hush'hush/hush#hush?hush@broker",
  "postgres://me:hush hush@db/shop",
  "postgres://me:hush-key=hush@db/shop",
  "postgres://me:hush…",
  "nats://me:hush@a:4222,nats://me:hush@b:4222",
  "me:hush@tcp(db:3306)/shop",
  "jdbc:oracle:thin:me/hush@db:1521/shop",
  "sqlserver://db:1433;user=me;password=hush@hush;encrypt=true",
  "postgres://db/shop?sslpassword=hush@hush&user=me",
  "https://a.example.org/b?X-Amz-Credential=hush&X-Amz-Signature=hush&sig=hush&api_key=hush&pass=hush",
  String.raw`host=db password = 'hush\' hush' user=me`,
  "host=db password=hush,hush&hush;hush user=me",
  "host=db password=&hush",
  'Server=db;Password="hush; hush";',
  "Server=db;Password=hush hush;User Id=me",
  "Driver={SQL};PWD={hush;}} hush};",
  "AccountName=shop;AccountKey=hush/hush==;",
  "{ pass: 'hush hush', apiKey: 'hush' }",
  JSON.stringify(JSON.stringify({ password: "hush" })),
  "X-Api-Key: hush",
  "Command failed: mysql --password hush",
])("no part of the credentials in %j is shown, and a second pass changes nothing", (text) => {
  const shown = withoutSecrets(text);
  expect(shown).not.toContain("hush");
  expect(withoutSecrets(shown)).toBe(shown);
});

// With quadratic time, each would take minutes.
it.each(["a", "a.", "a:", "@", "://", "://a:", "://a: ", "key=", "key='", "key={", ";pwd=a ", "bearer ", "eyJ", " "])(
  "a megabyte of %j does not stall the process",
  (part) => {
    const text = part.repeat(1_000_000 / part.length);
    for (const start of ["", "@ ://", "@ key="]) expect(withoutSecrets(start + text)).not.toBe("");
  },
);

it("a report loses its credentials at any depth, keeps its keys, and is not changed itself", () => {
  const reportWith = (login: string) => ({
    types: [{ keys: ["user:ada@example.org", "rtsp://me:mine@camera"], error: `${login}@db refused`, count: 1 }],
    stores: [{ name: `redis://${login}@cache` }, { name: "user:ada@example.org" }],
  });
  const report = reportWith("me:hush");
  expect(redacted(report)).toEqual(reportWith("…"));
  expect(report).toEqual(reportWith("me:hush"));
});
