import { expect, test } from 'bun:test'
import { InputBackpressure, SharedPause } from './backpressure.ts'

const answer = (headers: [string, string][]) =>
  Buffer.from(
    `HTTP/1.1 101 Switching Protocols\r\n${headers.map(([name, value]) => `${name}: ${value}\r\n`).join('')}\r\n`,
  )

test('a client is held back from when its answer passes, which loses the name', () => {
  const holds = new InputBackpressure()
  const { client, headers } = holds.expect()
  const seen: string[] = []
  const source = new SharedPause({ pause: () => seen.push('pause'), resume: () => seen.push('resume') })
  client.pause()
  const other = answer([['x-skein-connection', crypto.randomUUID()]])
  expect(holds.passed(other, source)).toEqual(other)
  const plain = Buffer.from(`HTTP/1.1 200 OK\r\n${headers[0]!.join(': ')}\r\n\r\n`)
  expect(holds.passed(plain, source)).toEqual(plain)
  expect(seen).toEqual([])
  const frame = Buffer.from([0x82, 1, 0xff])
  const passed = holds.passed(Buffer.concat([answer([['upgrade', 'websocket'], ...headers]), frame]), source)
  expect(passed).toEqual(Buffer.concat([answer([['upgrade', 'websocket']]), frame]))
  expect(seen).toEqual(['pause'])
  source.pause()
  client.resume()
  expect(seen).toEqual(['pause'])
  source.resume()
  expect(seen).toEqual(['pause', 'resume'])
})
