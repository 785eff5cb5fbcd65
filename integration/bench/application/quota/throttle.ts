/**
 * Limits the processor time of other processes as Linux limits that of containers: a process that has used its share of
 * a period is stopped until the next period. Signals do that here, because a control group needs privileges.
 *
 * This module runs in a child process. So a busy client does not delay it, and it can continue the stopped processes
 * even if the benchmark is killed.
 */
import { processUs } from "../../lib/usage.ts";

/** The default of Docker and Kubernetes. */
const PERIOD_MS = 100;
const CHECK_MS = 5;

interface Account {
  usedUs: number;
  /** Negative after an overrun, which the next periods pay for. */
  leftUs: number;
  periodEndsAt: number;
  isStopped: boolean;
}

const accounts = new Map<number, Account>();
let periodUs = Number.POSITIVE_INFINITY;

/** @param cores for each process. Infinity lifts the limit, and forgives what the processes have overrun. */
export function setCores(cores: number): void {
  periodUs = cores * PERIOD_MS * 1_000;
  for (const account of accounts.values()) account.leftUs = periodUs;
}

/** The time that the process has used so far counts, too. */
export function add(pid: number): void {
  accounts.set(pid, { usedUs: 0, leftUs: periodUs, periodEndsAt: performance.now() + PERIOD_MS, isStopped: false });
}

/** Forgets a process that has ended. */
export function remove(pid: number): void {
  accounts.delete(pid);
}

function check(pid: number, account: Account): void {
  const now = performance.now();
  if (account.isStopped && now < account.periodEndsAt) return;
  const usedUs = processUs(pid);
  account.leftUs -= usedUs - account.usedUs;
  account.usedUs = usedUs;
  for (; account.periodEndsAt <= now; account.periodEndsAt += PERIOD_MS) {
    account.leftUs = Math.min(account.leftUs + periodUs, periodUs);
  }
  const isUsedUp = account.leftUs <= 0;
  if (isUsedUp !== account.isStopped) signal(pid, isUsedUp ? "SIGSTOP" : "SIGCONT");
  account.isStopped = isUsedUp;
}

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
    remove(pid);
  }
}

setInterval(() => {
  for (const [pid, account] of accounts) check(pid, account);
}, CHECK_MS);

process.on("exit", () => {
  for (const pid of accounts.keys()) signal(pid, "SIGCONT");
});
for (const name of ["SIGHUP", "SIGINT", "SIGQUIT", "SIGTERM"]) process.on(name, () => process.exit(1));
