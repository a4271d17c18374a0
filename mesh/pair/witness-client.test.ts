/** Lost and unexpected datagrams, in virtual time. witness.test.ts has a real witness. */
import { afterEach, expect, jest, mock, spyOn, test } from 'bun:test'
import { Socket } from 'node:dgram'
import { inFakeTime } from '../branch/test/fake-time.ts'
import * as endpoint from '../swarm/endpoint.ts'
import { WitnessClient } from './witness-client.ts'
import { encodeResponse, noCookie, signerOf } from './witness-protocol.ts'

afterEach(() => void mock.restore())
const [node, witness] = [signerOf('a'.repeat(64)), signerOf('b'.repeat(64))]

test('a client trusts only its witness, tries three times, and keeps the address that responds', () =>
  inFakeTime(1, async () => {
    let [script, sent] = [[] as string[], '']
    spyOn(Socket.prototype, 'send').mockImplementation(function (this: Socket & { type: string }, request: Buffer) {
      sent += this.type.at(-1)
      const step = this.type === 'udp4' && script.shift()
      if (!step) return
      const outcome = (['stranger', 'noise'].includes(step) ? 'ok' : step) as 'ok'
      const response = encodeResponse(
        { outcome, cookie: noCookie, pairing: 7, isToSender: true },
        request,
        step === 'stranger' ? node : witness,
      )
      this.emit('message', step === 'noise' ? request : response)
    } as never)
    const close = spyOn(Socket.prototype, 'close')
    const [ipv4, ipv6] = [
      spyOn(endpoint, 'resolveEndpoints').mockResolvedValue([]),
      spyOn(endpoint, 'resolveIpv6').mockResolvedValue([]),
    ]
    const client = new WitnessClient('localhost:1', witness.key)
    const ask = async (...steps: string[]) => {
      ;[script, sent] = [steps, '']
      const result = await client
        .request({ log: noCookie, partner: node.key, pairing: 7 }, node)
        .then(({ outcome }) => outcome, String)
      return `${sent} ${result}`
    }
    expect(await ask()).toContain('no IP address')
    expect(ipv4).toHaveBeenCalledWith(['localhost:1'])
    ipv4.mockResolvedValueOnce([{ host: '127.0.0.1', port: 1 }])
    ipv6.mockResolvedValueOnce([{ host: '::1', port: 1 }])
    const startMs = Date.now()
    expect([await ask('cookie', 'ok'), Date.now(), close.mock.calls.length, jest.getTimerCount()]).toEqual([
      '464 ok',
      startMs,
      3,
      0,
    ])
    expect(await ask('full')).toMatch(/^4 .*limit of logs/)
    expect(await ask('stranger')).toMatch(/^444 .*another key/)
    expect(await ask('noise')).toMatch(/^464646 .*does not respond/)
    script = ['unverified', 'disk']
    expect(await client.identify()).toEqual({ key: witness.key, address: '127.0.0.1' })
    expect(await client.identify().catch(String)).toContain('cannot write')
  }))
