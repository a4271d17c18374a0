import type { NodeId } from '../raft/entry.ts'
import type { Message } from '../raft/message.ts'
import type { History } from './history.ts'

export interface Body {
  raft?: Message
  /** With `install-snapshot`: the records as JSON. */
  records?: string
  /** A command for the leader. */
  proposal?: Uint8Array
}

/** Without a body it only introduces its sender. */
export interface Envelope extends History, Body {
  site: string
  from: NodeId
  hasLog: boolean
  isLeaving: boolean
}

/** Messages may be lost. Nodes are addressed by name. */
export interface Transport {
  send(node: string, envelope: Envelope): void
  listen(receive: (envelope: Envelope) => void): void
}

export const nameOf = (id: NodeId): string => id.slice(0, id.lastIndexOf('/'))
export const randomSuffix = (): string => Math.random().toString(36).slice(2)
