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

/** The rooms of the chat. */
export const ROOMS: readonly string[] = ["lobby", "books", "games", "garden", "kitchen", "music"];
