import { expect, test } from 'bun:test'
import type { PeerLink } from './network-links.ts'
import { reactionTo } from './peer-activity.ts'

const status = { peer: 'a', state: 'connected', sentBytes: 0, receivedBytes: 0, wayChanges: 0 } as const
const idle: PeerLink = { status, sessionId: undefined, isLinked: false, heard: undefined }
const open: PeerLink = { ...idle, sessionId: 1, isLinked: true }
const keys = { secret: new Uint8Array(32), isInitiator: true }
const told = (wakes: number): PeerLink => ({
  ...open,
  heard: { keys, sessionId: 1, message: { key: 'k', endpoints: [], offered: [], wakes } },
})

test('a link that opens or closes for another purpose wakes only a peer on a local network', () => {
  expect(reactionTo(idle, open, false).wake).toBeUndefined()
  expect(reactionTo(told(1), { ...told(1), sessionId: 2 }, false).wake).toBeUndefined()
  expect(reactionTo(told(1), { ...told(1), sessionId: undefined, isLinked: false }, true).wake).toBeUndefined()
  expect(reactionTo(idle, open, true).wake).toBe('local')
})

test("the peer's first message and each of its requests wake this end, which does not ask back", () => {
  expect(reactionTo(open, told(1), false).wake).toBe('peer')
  expect(reactionTo(told(1), told(1), false).wake).toBeUndefined()
  expect(reactionTo(told(1), told(2), false).wake).toBe('peer')
})
