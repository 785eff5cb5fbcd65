import { discoveryFromUrl } from "@rollcall/core";
import { HIDDEN, testUrlForms } from "../../../packages/core/test/support/url-forms.js";
import { staticAdapter, staticDiscovery } from "../src/index.js";

testUrlForms("the option file of staticDiscovery", (file) => staticDiscovery({ file })[Symbol.asyncDispose](), [
  { url: "/etc/orders/*.json" },
  { url: '"/etc/orders/*.json"', refused: "file must be a pattern without quotes around it" },
  { url: "/etc/orders/*.json\r", refused: "without white space around it" },
]);

testUrlForms("discoveryFromUrl", (url) => discoveryFromUrl(url, [staticAdapter])[Symbol.asyncDispose]?.(), [
  { url: '"static:a.test,b.test:7000?defaultPort=7337&pollMs=100"\r' },
  { url: `static:a.test:7000?file=${HIDDEN}`, refused: "the option file beside a list is not used" },
  { url: "static:a.test:7000?env=PEERS", refused: "uses only the list. To keep the present nodes, remove the option" },
  { url: "static:a.test:7000/orders", refused: "is not an endpoint" },
]);
