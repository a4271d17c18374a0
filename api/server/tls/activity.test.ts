import { expect, test } from 'bun:test'
import type { Activity } from './activity.ts'
import { Http1Activity } from './http1-activity.ts'
import { Http2Activity } from './http2-activity.ts'

type Step = [from: 'fromClient' | 'fromServer', text: string, phase: Activity['phase']]

/** The phases must not depend on how the bytes are split. */
function play(make: () => Activity, steps: Step[]): void {
  for (const size of [1, 2, 7, 1000]) {
    const activity = make()
    for (const [from, text, phase] of steps) {
      for (let at = 0; at < text.length; at += size) activity[from](Buffer.from(text.slice(at, at + size), 'latin1'))
      expect([text, activity.phase]).toEqual([text, phase])
    }
  }
}

test('HTTP/1.1 is busy from the end of the headers to the end of the response', () => {
  play(
    () => new Http1Activity(),
    [
      ['fromClient', 'POST / HTTP/1.1\r\nContent-Length: 18\r\n', 'headers'],
      ['fromClient', '\r\n', 'busy'],
      ['fromServer', 'HTTP/1.1 100 Continue\r\n\r\n', 'busy'],
      ['fromClient', 'GET / HTTP/1.1\r\n\r\n', 'busy'],
      ['fromServer', 'HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\no', 'busy'],
      ['fromServer', 'k', 'idle'],
      ['fromClient', 'HEAD / HTTP/1.1\r\n\r\nGET /watch HTTP/1.1\r\n\r\n', 'busy'],
      ['fromServer', 'HTTP/1.1 200 OK\r\ncontent-length: 500\r\n\r\n', 'busy'],
      ['fromServer', 'HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nA\r\n0\r\n\r\n0\r\n\r\n\r\n', 'busy'],
      ['fromServer', '0\r\n\r\n', 'idle'],
      ['fromClient', 'PUT / HTTP/1.1\r\ntransfer-encoding: chunked\r\n\r\n2;a=b\r\n\r\n\r\n0\r\n\r\n', 'busy'],
      ['fromServer', 'HTTP/1.1 204 No Content\r\n\r\n', 'idle'],
      ['fromClient', 'GET /exec HTTP/1.1\r\n\r\n', 'busy'],
      ['fromServer', 'HTTP/1.1 101 Switching Protocols\r\n\r\nHTTP/1.1 200 OK\r\n\r\n', 'busy'],
    ],
  )
})

test('HTTP/2 is busy while a stream is open', () => {
  const frame = (type: number, flags: number, stream: number, payload = '') =>
    String.fromCharCode(0, 0, payload.length, type, flags, 0, 0, 0, stream) + payload
  play(
    () => new Http2Activity(),
    [
      ['fromClient', `PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n${frame(4, 0, 0)}${frame(1, 1, 1, 'part')}`, 'idle'],
      ['fromClient', frame(9, 4, 1, 'rest') + frame(1, 4, 3, 'headers'), 'busy'],
      ['fromServer', frame(1, 4, 1, 'headers') + frame(0, 1, 1, 'body'), 'busy'],
      ['fromClient', frame(3, 0, 3, 'code'), 'idle'],
      ['fromClient', frame(1, 5, 3, 'trailers') + frame(6, 0, 0, 'pingping'), 'idle'],
      ['fromClient', frame(1, 5, 5, 'headers'), 'busy'],
      ['fromServer', frame(1, 5, 5), 'idle'],
    ],
  )
})
