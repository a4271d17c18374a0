import { expect, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { FrameCipher, lengthBytes } from './encryption.ts'

const secret = { volume: 'v', key: randomBytes(32).toString('hex') }
const handshake = randomBytes(112)
const text = Buffer.from('the same text')
const frameOf = (cipher: FrameCipher): Buffer => Buffer.concat(cipher.encrypt(text)).subarray(lengthBytes)

test('a frame is valid only at its place, in its direction and on its connection', () => {
  const sender = new FrameCipher(secret, handshake, 'primary')
  const [first, second] = [frameOf(sender), frameOf(sender)]
  expect(new FrameCipher(secret, handshake, 'primary').decrypt(first)?.head).toEqual(text)
  expect(new FrameCipher(secret, handshake, 'primary').decrypt(second)).toBeUndefined()
  expect(new FrameCipher(secret, handshake, 'standby').decrypt(first)).toBeUndefined()
  expect(new FrameCipher(secret, randomBytes(112), 'primary').decrypt(first)).toBeUndefined()
})

test('both sides change the key at the same frame', () => {
  const [sender, receiver] = [1, 2].map(() => new FrameCipher(secret, handshake, 'primary', 8192))
  const unchanged = new FrameCipher(secret, handshake, 'primary')
  const frames = Array.from({ length: 5 }, () => frameOf(sender!))
  expect(frames.map((frame) => receiver!.decrypt(frame)?.head)).toEqual(frames.map(() => text))
  expect(frames.map((frame) => unchanged.decrypt(frame)?.head)).toEqual([text, text, undefined, undefined, undefined])
})
