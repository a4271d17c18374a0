import { expect, test } from 'bun:test'
import { CallInterrupted, decodeRequest, decodeResponse, encodeRequest, encodeResponse } from './wire.ts'

const bytes = Buffer.from('\n{"isDone":true}\n\0')
async function* parts(failure?: Error) {
  yield { item: 'größe\n' }
  yield { bytes }
  if (failure) throw failure
  yield { result: null }
}
const encoded = async (failure?: Error) => Buffer.concat(await Array.fromAsync(encodeResponse(parts(failure))))
const decoded = (chunks: Buffer[]) => Array.fromAsync(decodeResponse(async () => chunks.shift(), 's1'))

test('a response can be split anywhere, and is never taken for complete if it is cut', async () => {
  const whole = await encoded()
  for (let at = 0; at < whole.length; at++) {
    const [first, ...rest] = await decoded([whole.subarray(0, at), whole.subarray(at)])
    expect([first, rest.pop()]).toEqual([{ item: 'größe\n' }, { result: null }])
    expect(Buffer.concat(rest.flatMap((part) => ('bytes' in part ? [part.bytes] : [])))).toEqual(bytes)
    expect(await decoded([whole.subarray(0, at)]).catch((error) => error)).toBeInstanceOf(CallInterrupted)
  }
})

test('an error in the middle of a stream reaches the caller', async () => {
  expect(await decoded([await encoded(new Error('the disk is full'))]).catch(String)).toContain('the disk is full')
})

test('a request carries bytes beside its fields', () => {
  expect(decodeRequest(encodeRequest({ name: 'a\0b', data: bytes }))).toEqual({ name: 'a\0b', data: bytes })
})
