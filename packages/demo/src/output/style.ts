import type { styleText } from "node:util";
import type { ClusterExplanation } from "@rollcall/cluster";

export type Style = Parameters<typeof styleText>[0];

/** Applies a style to a string, or returns it unchanged. */
export type Palette = (style: Style, text: string) => string;

/** @param nameOf returns the display name of the node at an address */
export type Explain = (explanation: ClusterExplanation, nameOf: (address: string) => string | undefined) => string;
