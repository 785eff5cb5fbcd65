import { backendFromUrl } from "@rollcall/core";
import { mongodbAdapter, mongodbBackend, mongodbDiscovery, mongodbStore } from "@rollcall/mongodb";
import { MongoClient } from "mongodb";
import { expect, it } from "vitest";
import { HIDDEN, testUrlForms, type UrlForm, warningsOf } from "../../../packages/core/test/support/url-forms.js";

const LOGIN = `app:${HIDDEN}@`;
const SERVER = `mongodb://${LOGIN}db.example:27017`;
const BASE = `${SERVER}/shop`;
const PLAIN = "is not used. Without it, this node connects without TLS";
const IDLE = "ROLLCALL_URL_UNUSED_PART: mongodb: the parameter";
const UNNAMED =
  "database must be given, because the URL names no database, and other environments may use the driver's default too. " +
  'To keep the records of earlier runs, write database: "test", or add the parameter database=test for backendFromUrl and the command line';

/** URLs as providers hand them out, without a database. */
const PROVIDERS: readonly UrlForm[] = [
  {
    url: `mongodb+srv://${LOGIN}cluster0.example.mongodb.net/?retryWrites=true&w=majority`,
    from: "Atlas: the example of MongoDB's manual, as public projects quote it",
  },
  {
    url: `mongodb://${LOGIN}sample-cluster.node.us-east-1.docdb.amazonaws.com:27017/?tls=true&tlsCAFile=global-bundle.pem&replicaSet=rs0&readPreference=secondaryPreferred&retryWrites=false`,
    from: "DocumentDB: the example of its developer guide, as public projects quote it",
  },
  {
    url: `mongodb+srv://${LOGIN}shop.mongocluster.cosmos.azure.com/?tls=true&authMechanism=SCRAM-SHA-256&retrywrites=false&maxIdleTimeMS=120000`,
    from: "Cosmos DB: learn.microsoft.com/training/modules/create-configure-azure-documentdb-cluster/3-connect-to-cluster",
  },
  {
    url: `mongodb://app:${HIDDEN}==@shop.documents.azure.com:10255/?ssl=true&replicaSet=globaldb&appName=@app@`,
    from: "Cosmos DB",
  },
  { url: SERVER, from: "Railway" },
];

/** The option `url` and `backendFromUrl` have the same result for these forms. */
const COMMON: readonly UrlForm[] = [
  ...PROVIDERS.map((form) => ({ ...form, refused: UNNAMED })),
  { url: `mongodb+srv://${LOGIN}cluster.example.net/shop?retryWrites=true&w=majority&appName=Cluster0`, from: "Atlas" },
  {
    url: `mongodb+srv://${LOGIN}cluster.example.net/admin?tls=true&authSource=admin&replicaSet=one`,
    from: "DigitalOcean",
  },
  { url: `${SERVER}/test` },
  { url: BASE },
  { url: ` ${BASE}?tls=true\r\n` },
  { url: `mongodb://${LOGIN}a.example,b.example:27018/shop?replicaSet=rs0&authSource=admin` },
  { url: `${SERVER}/?dbName=shop` },
  { url: `${BASE}?dbName=shop` },
  { url: `${BASE}?directConnection=true&serverSelectionTimeoutMS=2000&appName=mongosh+2.3.0`, from: "mongosh" },
  { url: `${BASE}?compressors=zlib,snappy&maxPoolSize=20&journal=true` },
  {
    url: `${BASE}?readPreference=secondary&readPreferenceTags=dc:a,rack:1&readPreferenceTags=dc:b&readPreferenceTags=`,
  },
  { url: `${BASE}?ssl=true&tlsCertificateKeyFile=client.pem&tlsCertificateKeyFilePassword=${HIDDEN}` },
  { url: `mongodb+srv://${LOGIN}cluster.example.net/shop?tlsCAFile=ca.pem` },
  { url: `${BASE}?tls=false` },
  { url: `${BASE}?sslmode=require`, from: "the driver refuses it at the first request" },

  { url: `${BASE}?tlsAllowInvalidCertificates=true`, warns: [`${IDLE} tlsAllowInvalidCertificates`] },
  { url: `${BASE}?rejectUnauthorized=false`, warns: [`${IDLE} rejectUnauthorized`] },
  { url: `${BASE}?tls=false&tlsCAFile=${HIDDEN}`, warns: [`${IDLE} tlsCAFile`] },
  { url: `mongodb+srv://${LOGIN}cluster.example.net/shop?tls=false&tlsCAFile=${HIDDEN}`, warns: [`${IDLE} tlsCAFile`] },
  {
    url: `mongodb+srv://${LOGIN}cluster.example.net/shop?appName=shop?tls=true`,
    warns: ["uses TLS without that part"],
  },

  {
    url: `${BASE}?authSource=admin?tls=true`,
    refused: `mongodb: the parameter tls inside the value of another parameter of the URL ${PLAIN}`,
  },
  { url: `${BASE}?appName=shop;ssl=true`, refused: PLAIN },
  { url: `${BASE}?w=majority?tls=true&tlsCAFile=${HIDDEN}`, refused: "the parameter tls inside" },
  { url: `${BASE}?appName=shop#tls=true`, refused: "tls after the #" },
  { url: `${BASE}?tlsCAFile=${HIDDEN}`, refused: `the parameter tlsCAFile in the URL ${PLAIN}. Write tls=true.` },
  { url: `${BASE}?tlsCAFile=${HIDDEN}&tlsCertificateKeyFile=${HIDDEN}`, refused: PLAIN },
  { url: `${BASE}?tlsAllowInvalidHostnames=true&ca=${HIDDEN}`, refused: `the parameter ca in the URL ${PLAIN}` },
  { url: `${BASE}?rejectUnauthorized=true`, refused: PLAIN },
  {
    url: `${BASE}?dbName=${HIDDEN}`,
    refused:
      "mongodb: the parameter dbName in the URL is not used. Without it, this node uses the database that the URL names first. To keep the present data, set the option database",
  },
  { url: `${SERVER}/?appName=shop?dbName=${HIDDEN}`, refused: 'To keep the present data, write database: "test"' },
  { url: `${SERVER}/?dbName=`, refused: 'write database: "test"' },
];

testUrlForms("mongodbBackend", (url) => mongodbBackend({ url }), [
  ...COMMON,
  { url: "mongodb://%2Frun%2Fmongodb.sock/shop" },
  {
    url: `${BASE}&tls=true`,
    refused: "To keep the present data, also set the option database to all of the present path",
  },
  { url: `"${BASE}"`, refused: "It is in quotes" },
  { url: "", refused: "It is empty" },
  { url: `jdbc:${BASE}`, refused: "Remove the prefix jdbc:" },
  { url: "db.example:27017/shop", refused: "does not begin with a scheme" },
  { url: `https://${LOGIN}db.example/shop`, refused: "Its scheme is neither" },
  { url: `mongodb://${LOGIN}a.example, b.example/shop`, refused: "One of its servers is not" },
  { url: `mongodb://app:${HIDDEN}@1@db.example/shop`, refused: "%40 for @" },
  { url: `mongodb://app:${HIDDEN}/1@db.example/shop`, refused: "%2F for /" },
]);

testUrlForms("backendFromUrl", (url) => backendFromUrl(url, [mongodbAdapter]), [
  ...COMMON,
  { url: `"${BASE}"` },
  { url: `${BASE}?database=other&dbName=third` },
  ...PROVIDERS.map(({ url }) => ({ url: `${url}${url.includes("?") ? "&" : "?"}database=test` })),
  { url: `${BASE}?tls.ca=PEM&tlsCertificateKeyFile=client.pem` },
]);

testUrlForms('mongodbStore with database: "test"', (url) => mongodbStore({ url, database: "test" }), [
  ...PROVIDERS,
  { url: `${SERVER}/?appName=shop?dbName=${HIDDEN}`, warns: ["so this node uses the option database"] },
]);

testUrlForms("mongodbDiscovery", (url) => mongodbDiscovery({ service: "orders", url }), PROVIDERS);

testUrlForms("mongodbStore with a client", (url) => mongodbStore({ client: new MongoClient(url) }), [
  { url: BASE },
  { url: `${SERVER}/test` },
  { url: `${SERVER}/?dbName=test` },
  { url: SERVER, refused: UNNAMED },
]);

it.each(["/shop?dbName=shop", "/?dbname=shop", "/shop#other", "/?appName=a"])(
  "the description of a URL that ends with %s names the database of the driver",
  async (rest) => {
    const url = `${SERVER}${rest}`;
    await warningsOf(async () => {
      await using discovery = mongodbDiscovery({ service: "orders", url });
      expect(discovery.describeQuery?.().split(" ").at(-1)).toBe(new MongoClient(url).db().databaseName);
    });
  },
);
