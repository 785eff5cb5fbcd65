/** The worker thread. It only runs transactions, each without a pause, so a busy event loop never prolongs a lock. */
import { type MessagePort, parentPort, workerData } from "node:worker_threads";
import { DatabaseFile } from "./file.js";
import { type Problem, type Request, type Response, SECOND_COPY, type ThreadData } from "./messages.js";
import { hasSecondCopy } from "./second-copy.js";

/** `SQLITE_BUSY` and `SQLITE_PROTOCOL`. */
const LOCKED = [5, 15];
/** The range of the backoff between two searches for a second copy, in milliseconds. A search reads all descriptors. */
const SEARCH_MS = { least: 1_000, most: 60_000 };

const { closing, path } = workerData as ThreadData;
const port = parentPort as MessagePort;
const file = new DatabaseFile(path);
let searchAt = 0;
let searchMs = SEARCH_MS.least;

port.on("message", (request: Request | null) => {
  if (request === null) {
    file.close();
    port.close();
    return;
  }
  const response = respond(request);
  searchSecondCopy();
  port.postMessage(response);
});

/**
 * Polls for locks. SQLite's busy handler is not called in every case, cannot be interrupted, and backs off so far that a
 * busy process starves the others.
 */
function respond(request: Request): Response {
  let problem: Problem = { code: "LATE", message: "" };
  for (let tries = 1; Atomics.load(closing, 0) === 0 && process.hrtime.bigint() < request.until; tries++) {
    try {
      return { rows: file.run(request) };
    } catch (error) {
      const { code, errcode, message } = error as Problem;
      problem = { code, errcode, message };
      const isLocked = LOCKED.includes((errcode ?? 0) & 255);
      // The next request opens the file again, which may have been repaired.
      if (!isLocked || file.log === undefined) file.close();
      if (!isLocked) break;
      Atomics.wait(closing, 0, 0, Math.random() * (tries < 200 ? 1 : 10));
    }
  }
  return { problem };
}

function searchSecondCopy(): void {
  if (file.log === undefined || performance.now() < searchAt) return;
  searchAt = performance.now() + searchMs;
  searchMs = Math.min(2 * searchMs, SEARCH_MS.most);
  if (!hasSecondCopy(file.log)) return;
  searchAt = Infinity;
  port.postMessage(SECOND_COPY);
}
