import { backendFromUrl } from "@rollcall/core";
import { mysqlAdapter, mysqlBackend, mysqlDiscovery } from "@rollcall/mysql";
import { expect, it } from "vitest";
import { HIDDEN, testUrlForms, type UrlForm } from "../../../packages/core/test/support/url-forms.js";
import { readUrl } from "../src/server/url.js";

const SERVER = `mysql://app:${HIDDEN}@db.example:3306`;
const BASE = `${SERVER}/shop`;
const PLACE =
  "in the URL is not used. Without it, this node uses the server and the database in the path of the URL. To keep the present data, remove it";
const UNVERIFIED =
  "inside the value of another parameter of the URL is not used. Without it, this node uses TLS only if";

/** The option `url` and `backendFromUrl` have the same result for these forms. */
const COMMON: readonly UrlForm[] = [
  {
    url: `mysql://app:${HIDDEN}@aws.connect.psdb.cloud/shop?ssl={"rejectUnauthorized":true}`,
    from: "PlanetScale: planetscale.com/docs/tutorials/connect-nodejs-app",
  },
  { url: `mysql://app:${HIDDEN}@aws.connect.psdb.cloud/shop?sslaccept=strict`, from: "PlanetScale, for Prisma" },
  {
    url: `mysql://doadmin:${HIDDEN}@db-do-user-1-0.b.db.ondigitalocean.com:25060/defaultdb?ssl-mode=REQUIRED`,
    from: "DigitalOcean, as public projects show it",
  },
  {
    url: `mysql://avnadmin:${HIDDEN}@mysql-shop.aivencloud.com:12345/defaultdb?ssl-mode=REQUIRED`,
    from: "Aiven, as public projects show it",
  },
  {
    url: `${BASE}?useSSL=true&verifyServerCertificate=false`,
    from: "Scalingo: doc.scalingo.com/databases/mysql/connecting",
  },
  { url: BASE },
  { url: ` ${BASE}?ssl=true\r\n` },
  { url: `mariadb://app:${HIDDEN}@[::1]/shop` },
  { url: `mysql2://app:${HIDDEN}@db.example/shop?reconnect=true&encoding=utf8mb4&pool=5`, from: "Rails" },
  { url: `mysql://app:${HIDDEN}@1@db.example/shop` },
  { url: `${BASE}?connection_limit=5&pool_timeout=2&socket_timeout=3`, from: "Prisma" },
  { url: `${BASE}?sslcert=ca.pem&sslaccept=strict`, from: "Prisma" },
  { url: `${BASE}?socket=/run/mysqld/mysqld.sock`, from: "Prisma" },
  { url: `${BASE}?socketPath=/cloudsql/project:region:shop` },
  { url: `${BASE}?ssl=Amazon RDS` },
  { url: `${BASE}?ssl=${encodeURIComponent(JSON.stringify({ ca: "-----BEGIN X----- abcd== -----END X-----" }))}` },
  { url: `${BASE}?useSSL=false&allowPublicKeyRetrieval=true&serverTimezone=UTC&useUnicode=true`, from: "JDBC" },
  { url: `${BASE}?charset=utf8mb4&parseTime=True&loc=Local&tls=skip-verify`, from: "Go" },
  { url: `${BASE}?multipleStatements=true&flags=-FOUND_ROWS,IGNORE_SPACE&timezone=%2B00:00`, from: "mysql2" },
  { url: `${BASE}?ssl-mode=VERIFY_IDENTITY` },
  { url: `${BASE}?ssl-mode=VERIFY_CA&ssl-ca=ca.pem` },
  { url: `${BASE}?schema=shop` },
  { url: `${BASE}?schema=public` },

  { url: `${BASE}?ssl-mode=VERIFY_CA` },
  { url: `${BASE}?sslMode=VERIFY_IDENTITY`, from: "PlanetScale, for JDBC" },
  { url: `${BASE}?reconnect=true`, from: "add-ons of Heroku" },
  { url: `${BASE}?schema=public&connection_limit=5`, from: "Prisma" },

  { url: `${BASE}?ssl=true&charset=utf8?sslaccept=strict`, warns: ["so this node uses TLS, and verifies the server"] },

  { url: `${BASE}?connection_limit=5?sslaccept=strict`, refused: `mysql: the parameter sslaccept ${UNVERIFIED}` },
  { url: `${BASE}?charset=utf8mb4?ssl-mode=VERIFY_IDENTITY`, refused: `ssl-mode ${UNVERIFIED}` },
  { url: `${BASE}?charset=utf8mb4;ssl=true`, refused: `ssl ${UNVERIFIED}` },
  { url: `${BASE}?charset=utf8mb4\\u0026tls=true`, refused: `tls ${UNVERIFIED}` },
  { url: `${BASE}?ssl-mode=REQUIRED&charset=utf8?ssl-ca=${HIDDEN}`, refused: "with the CAs that Node.js trusts" },
  { url: `${BASE}?schema=${HIDDEN}`, refused: `mysql: the parameter schema ${PLACE}` },
  { url: `${BASE}?charset=utf8?database=${HIDDEN}`, refused: "mysql: the parameter database inside" },
  {
    url: `${BASE}?socket=/run/mysqld.sock?database=${HIDDEN}`,
    refused: "uses its socket and the database in the path",
  },
  { url: SERVER, refused: "It names no database" },
  { url: `${SERVER}/?ssl=true`, refused: "It names no database" },
  { url: `mysql://app:${HIDDEN}@a.example:3306,b.example:3306/shop`, refused: "It names several hosts" },
  { url: `${BASE}?unix_socket=/run/mysqld.sock`, refused: "without the parameter unix_socket" },
  { url: `${BASE}?serverVersion=8.0`, refused: "without the parameter serverVersion" },
  { url: `${BASE}?charset=utf8&amp;ssl=true`, refused: "parameter" },
  { url: `${BASE}?ssl-mode=`, refused: "ssl-mode is one of" },
  { url: `${BASE}?ssl-mode=REQUIRED?charset=utf8`, refused: "ssl-mode is one of" },
];

testUrlForms("mysqlBackend", (url) => mysqlBackend({ url }), [
  ...COMMON,
  { url: `${BASE}?database=shop&host=db.example&port=3306&user=app&password=${HIDDEN}` },
  { url: `${BASE}?ssl-mode=PREFERRED&ssl-mode=REQUIRED`, warns: ["ROLLCALL_URL_UNUSED_PART: mysql: one value of"] },
  { url: `${BASE}?database=${HIDDEN}`, refused: `database ${PLACE}` },
  { url: `${BASE}?host=${HIDDEN}`, refused: `host ${PLACE}` },
  { url: `${BASE}?port=3307`, refused: `port ${PLACE}` },
  {
    url: `mysql://db.example/shop?user=app&password=${HIDDEN}`,
    from: "JDBC",
    warns: ["user in the URL is not used. This node logs in with", "password in the URL is not used"],
  },
  { url: `${BASE}&ssl-ca=${HIDDEN}`, refused: "ssl-ca in the path of the URL" },
  { url: `${BASE};schema=${HIDDEN}`, refused: "schema in the path of the URL" },
  { url: `"${BASE}"`, refused: "It is in quotes" },
  { url: `jdbc:${BASE}`, refused: "Remove the prefix jdbc:" },
  { url: `app:${HIDDEN}@tcp(db.example:3306)/shop`, refused: "It is a DSN of Go's driver" },
  { url: `mysql://app:${HIDDEN}@tcp(db.example:3306)/shop`, refused: "It is a DSN of Go's driver" },
  { url: `Server=db.example;Database=shop;Uid=app;Pwd=${HIDDEN};`, refused: "the form name=value" },
  { url: `mysql+pymysql://app:${HIDDEN}@db.example/shop`, refused: "Its scheme is neither" },
  { url: `${BASE}#ssl=true`, refused: "It has a #" },
  { url: `${SERVER}/100%`, refused: "Its database has a %" },
  { url: `mysql://app:${HIDDEN}@db.example:port/shop`, refused: "Its host or port is not valid" },
  ...["/", "?", "#", "%"].map((character) => ({
    url: `mysql://app:${HIDDEN}${character}x@db.example/shop`,
    refused: "special characters of the password encoded",
  })),
]);

testUrlForms("backendFromUrl", (url) => backendFromUrl(url, [mysqlAdapter]), [
  ...COMMON,
  { url: `"${BASE}"` },
  { url: `jdbc:mysql://db.example/shop?user=app&password=${HIDDEN}` },
  { url: `${BASE}?database=${HIDDEN}`, refused: "host, port and database are no parameters" },
]);

it.each([
  ['ssl={"verifyIdentity":false}', undefined, "verifyidentity"],
  ["ssl-mode=VERIFY_CA", {}, "verifyidentity"],
  ["ssl-mode=VERIFY_CA", { ca: "PEM" }, "verifyca"],
  ["ssl-mode=VERIFY_CA&ssl-ca=ca.pem", undefined, "verifyca"],
  ["ssl=Amazon RDS", undefined, "verifyca"],
])("a URL with %s and the option tls %j has the mode %s", (query, tls, mode) => {
  expect(readUrl("mysql", `${BASE}?${query}`, tls).mode).toBe(mode);
});

it("the description of a URL with a socket names the socket", async () => {
  await using discovery = mysqlDiscovery({ service: "orders", url: `${BASE}?socket=/run/mysqld.sock` });
  expect(discovery.describeQuery?.()).toMatch(/^MySQL at \/run\/mysqld.sock /);
});
