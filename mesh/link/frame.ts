/** The lanes of a session: each in order by itself, numbered by this. */
export const controlLane = 0
export const bulkLane = 1
export type LaneIndex = typeof controlLane | typeof bulkLane
export const lanes: readonly LaneIndex[] = [controlLane, bulkLane]

/** Of a message, at most this much in one frame: what a control message may find before it, whatever else is bounded. */
export const maxPayloadBytes = 16 * 1024

/**
 * Longer messages are cut into pieces of this size: through a relaying peer each is sealed, gets a circuit's head, and is one
 * frame again.
 */
export const pieceBytes = maxPayloadBytes - 64

/** The next sequence number expected, of each lane: all before it have come. */
export type Acknowledgement = readonly [control: number, bulk: number]

/** A piece of a message. */
export interface DataFrame {
  kind: 'data'
  lane: LaneIndex
  /** Counts the lane's frames from 0, over all ways. */
  seq: number
  /** Index in the sender's list of protocols. */
  protocol: number
  /** Of the whole message; only on its first piece. */
  messageBytes?: number
  isLast: boolean
  payload: Uint8Array
}

export const demandStates = ['wanted', 'unwanted', 'closing', 'closed'] as const
export type DemandState = (typeof demandStates)[number]

export interface DecodedFrame {
  frame: Frame
  acknowledgement?: Acknowledgement
}

/** What is said on a way, one frame a message of the connection. Every frame but hello and bye carries acknowledgements. */
export type Frame =
  | DataFrame
  | { kind: 'acknowledgement' }
  /** Answered by a pong with the same token at once. `rttUs`: as its sender knows it, 0 when it does not. */
  | { kind: 'ping'; token: number; rttUs: number }
  | { kind: 'pong'; token: number }
  /**
   * From now on both send on this way. Said by the end that chooses, and said back by the other. Choices are counted: an
   * earlier one may come later, on a slower way.
   */
  | { kind: 'use'; choice: number }
  /** Whether the sender wants the link (`demand/idle-close.ts`). */
  | { kind: 'demand'; state: DemandState }
  /** First on every way: JSON (`hello.ts`). */
  | { kind: 'hello'; text: string }
  /** The session is over. A removal notice may follow the reason, as a second line. */
  | { kind: 'bye'; reason: string }
