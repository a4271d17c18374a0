import { expect, test } from 'bun:test'
import { PeerProber } from '../../../agent/network/tunnel/peer-prober.ts'
import { encodePing } from '../../../agent/network/tunnel/ping.ts'
import { noteSize, Receipts, recordReceipt } from '../../../agent/network/tunnel/receipts.ts'
import {
  candidateOffset,
  candidateWords,
  memoryBytes,
  noteTraffic,
  trafficBits,
} from '../../../agent/network/tunnel/shared.ts'
import { PathMtu } from '../../../mesh/udx/engine/path-mtu.ts'

/** Sends a datagram every 50 ms for ten seconds. Returns the MTU that the link knows, and what was sent besides. */
function transfer(datagramBytes: number, pathBytes: number) {
  const memory = new Int32Array(new SharedArrayBuffer(memoryBytes))
  const [mtu, receipts, prober] = [new PathMtu(), new Receipts(), new PeerProber(memory, 0, () => {})]
  Object.assign(mtu, { bytes: 1500, isKnown: true })
  const sent = { probes: 0, receipts: 0 }
  let nowMs = 0
  const path = {
    host: '192.0.2.1',
    sentLarge: (bytes: number) => mtu.sent(bytes, nowMs, 20, true),
    delivered: (bytes: number) => mtu.delivered(bytes),
  }
  prober.configure(undefined, [{ address: path.host, port: 1, fd: 3 }], undefined, path as never)
  for (; nowMs < 10_000; nowMs += 50) {
    noteTraffic(memory, 0, trafficBits.sent | trafficBits.sentLarge)
    noteSize(memory, 0, 'sentBytes', datagramBytes)
    const receipt = datagramBytes + 28 <= pathBytes ? receipts.due(datagramBytes, nowMs) : undefined
    if (receipt && recordReceipt(memory, 0, receipt)) sent.receipts++
    const index = prober.candidates.list.findIndex(Boolean)
    memory[candidateOffset(0, index) + candidateWords.answered] = 1
    if (nowMs % 250 === 0) prober.round(250)
    const round = mtu.advance(nowMs, 20)
    if (round === undefined) continue
    sent.probes += round.sizes.length
    for (const size of [...round.sizes, 0]) if (size <= pathBytes) mtu.answered(round.id, size, nowMs)
  }
  return { mtu: mtu.bytes, ...sent }
}

test.each([1472, 1350])('a transfer in datagrams of %d bytes that arrive causes no probe', (bytes) => {
  expect(transfer(bytes, 1500)).toEqual({ mtu: 1500, probes: 0, receipts: 50 })
})

test('without receipts the link finds the smaller MTU', () => {
  expect(transfer(1472, 1400)).toMatchObject({ mtu: 1400, receipts: 0 })
})

test('a larger datagram is confirmed at once, and a pong is not taken for a receipt', () => {
  const receipts = new Receipts()
  expect([1300, 1300, 1472, 1300].map((bytes) => receipts.due(bytes, 0) !== undefined)).toEqual([
    true,
    false,
    true,
    false,
  ])
  expect(recordReceipt(new Int32Array(memoryBytes / 4), 0, encodePing(1, 0))).toBe(false)
})
