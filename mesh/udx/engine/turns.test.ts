import { expect, setDefaultTimeout, test } from 'bun:test'
import { seededRandom } from '../../../test/random/random.ts'
import { StreamEngine } from './stream-engine.ts'

// Bounded by steps, so a busy machine cannot fail these tests.
setDefaultTimeout(0)

const stepMs = 0.25
const chunk = new Uint8Array(16 * 1024)

/** Bytes a ms that come over a path of this rate and 0.25 ms, when the receiving process has its turn each `turnMs` only. */
function throughput(bytesPerMs: number, turnMs: number): number {
  const random = seededRandom(1)
  const [sender, receiver] = [new StreamEngine({ nowMs: 0, random }), new StreamEngine({ nowMs: 0, random })]
  sender.connect(2, 28)
  receiver.connect(1, 28)
  const path: { atMs: number; datagram: Uint8Array }[] = []
  const runMs = 1000
  let [freeAtMs, received] = [0, 0]
  for (let nowMs = 0; nowMs < runMs; nowMs += stepMs) {
    while (sender.send.pendingBytes < sender.send.highWaterBytes) sender.write([chunk], nowMs)
    sender.pump(nowMs)
    for (const datagram of sender.takeEffects().datagrams) {
      freeAtMs = Math.max(freeAtMs, nowMs) + datagram.length / bytesPerMs
      path.push({ atMs: freeAtMs, datagram: datagram.slice() })
    }
    // For 2 ms of each 16 nobody else wants the processor.
    if (nowMs % 16 >= 2 && nowMs % turnMs !== 0) continue
    while (path.length > 0 && path[0]!.atMs <= nowMs) receiver.receive(path.shift()!.datagram, nowMs)
    receiver.pump(nowMs)
    const { payloads, datagrams } = receiver.takeEffects()
    for (const { length } of payloads) if (nowMs > runMs / 2) received += length
    for (const datagram of datagrams) sender.receive(datagram, nowMs + stepMs)
  }
  return received / (runMs / 2)
}

test.each([1, 4, 8])('a quick path is used when the other process has its turn each %d ms', (turnMs) => {
  expect(throughput(25_000, turnMs)).toBeGreaterThan(0.8 * 25_000)
})
