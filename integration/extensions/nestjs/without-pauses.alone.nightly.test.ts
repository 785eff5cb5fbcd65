import { it } from "vitest";
import { CONFIG, nginx, restartBehind } from "./auction-service.ts";

it.skipIf(!nginx)("no request fails while three processes restart without a pause behind nginx with max_fails=0", () =>
  restartBehind(CONFIG, false),
);
