import { expect, test } from 'bun:test'
import { decodeRequest, decodeResponse, encodeRequest, encodeResponse, noCookie, signerOf } from './witness-protocol.ts'

const [node, witness] = [signerOf('a'.repeat(64)), signerOf('b'.repeat(64))]
const fields = { nonce: noCookie, cookie: noCookie, log: noCookie, sender: node.key, partner: node.key, pairing: 7 }
const request = encodeRequest(fields, witness.key, node)

test('a request is valid for one witness, and other datagrams get no response', () => {
  expect([witness, node].map(({ key }) => decodeRequest(request, key))).toEqual([fields, 'unverified'])
  for (const other of [request.subarray(0, 100), Buffer.from(request).fill(0, 0, 4)])
    expect(decodeRequest(other, witness.key)).toBeUndefined()
})

test.each([true, false])('a response is valid for one request, and only in the known format: %p', (isToSender) => {
  const grant = { outcome: 'ok', cookie: noCookie, pairing: 7, isToSender } as const
  const response = encodeResponse(grant, request, witness)
  expect(decodeResponse(response, request)).toEqual({ ...grant, witness: witness.key })
  expect(decodeResponse(response, encodeRequest({ ...fields, pairing: 8 }, witness.key, node))).toBeUndefined()
  const body = response.subarray(0, 60)
  for (const other of [body.with(0, 0), body.with(59, 9), response])
    expect(
      decodeResponse(Buffer.concat([other, witness.sign(Buffer.concat([other, request]))]), request),
    ).toBeUndefined()
})
