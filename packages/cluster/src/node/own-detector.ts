import { defaultDowning, timeoutDowning } from "@rollcall/membership";
import { SWIM_PRESETS } from "@rollcall/swim";
import type { ClusterSettings } from "../settings.js";

/** Takes the wait for stalled members out of the default strategy if the program has asked for shorter suspicions. */
export function adaptToOwnDetector(settings: ClusterSettings): void {
  const isFaster = settings.failureDetector.suspicionMinMs < SWIM_PRESETS.lan.suspicionMinMs;
  if (isFaster && settings.downing === defaultDowning()) settings.downing = timeoutDowning();
}
