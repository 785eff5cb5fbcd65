/** A message of a room. Its author chooses the id: a message that is sent twice appears once. */
export interface ChatMessage {
  readonly id: string;
  readonly author: string;
  readonly text: string;
}

/** A room as one process sees it. */
export interface RoomState {
  readonly room: string;
  /** The name of the process in which the room lives. Undefined while it moves. */
  readonly home?: string | undefined;
  /** Number of messages that the room has ever received. */
  readonly total: number;
  /** The latest ones. */
  readonly messages: readonly ChatMessage[];
}

/** What a process responds to a page that asks for the state. */
export interface ChatState {
  /** The name of the process that responds. */
  readonly process: string;
  readonly processes: readonly string[];
  readonly rooms: readonly RoomState[];
}

/** The rooms of the chat. */
export const ROOMS: readonly string[] = ["lobby", "books", "games", "garden", "kitchen", "music"];
