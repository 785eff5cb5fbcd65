/** Both nodes use one certificate, issued by an authority made for this run. */
import { Authority } from "../../../harness/certificates.ts";
import { rollcall } from "./rollcall.ts";

export const candidate = rollcall({ issueTls });

async function issueTls() {
  await using ending = new AsyncDisposableStack();
  const authority = await Authority.create((end) => ending.defer(async () => void (await end())));
  const { certificate, key } = await authority.issue("node");
  return { ca: authority.certificate, certificate, key };
}
