import { expect, test } from 'bun:test'
import type { Channel, Links } from '../../link/links.ts'
import { silentLogger } from '../../logger/logger.ts'
import { ChecksumExchange } from './checksum-exchange.ts'

/** Two servers of a shop and the leader in an office reach a checkpoint that is not compared between sites. */
function compare(checksums: Record<string, number>) {
  const names = Object.keys(checksums)
  const queue: { from: string; to: string; message: Uint8Array }[] = []
  const receivers = new Map<string, (message: Uint8Array) => void>()
  const [stopped, repaired] = [new Set<string>(), new Set<string>()]
  for (const self of names) {
    const peers = names.filter((name) => name !== self)
    const serve: Links['serve'] = ({ opened }) => {
      for (const peer of peers) {
        const send = (message: Uint8Array) => queue.push({ from: self, to: peer, message })
        receivers.set(`${peer}>${self}`, opened({ peer, send } as unknown as Channel).received)
      }
    }
    const status = () => peers.map((peer) => ({ peer, isLocal: ![self, peer].includes('office') }))
    const exchange = new ChecksumExchange({
      links: { self, serve, status } as unknown as Links,
      generation: 1,
      leader: () => 'office',
      logger: silentLogger,
      differs: () => stopped.add(self),
      outvoted: () => repaired.add(self),
    })
    exchange.reached({ position: 648, checksum: checksums[self]! })
  }
  for (const { from, to, message } of queue) receivers.get(`${from}>${to}`)!(message)
  return { stopped: [...stopped], repaired: [...repaired], messages: queue.length }
}

test('equal checksums stay in their site', () => {
  expect(compare({ office: 1, a: 1, b: 1 })).toEqual({ stopped: [], repaired: [], messages: 2 })
})

test('another site breaks a tie at the same checkpoint', () => {
  expect(compare({ office: 1, a: 1, b: 2 })).toEqual({ stopped: ['b'], repaired: ['b'], messages: 8 })
})
