import { onlyGroups } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { freePort } from "../../harness/ports.ts";
import { natsConformance } from "./conformance.ts";
import { newNats, oldNats } from "./versions.ts";

await natsConformance(onlyGroups("listings", "changes", "announcing", "escaping"), oldNats);

const overWebSocket = { ...newNats, name: `${newNats.name} over WebSocket` };
await natsConformance(onlyGroups("disposal", "failures", "handles", "connections"), overWebSocket, await freePort());
