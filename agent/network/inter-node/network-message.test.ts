import { expect, test } from 'bun:test'
import { decodeMessage, encodeMessage, type NetworkMessage } from './network-message.ts'

test('a message arrives unchanged, and has the fields that the previous release requires', () => {
  const endpoints = [{ address: '10.0.0.2', port: 7000 }]
  const message: NetworkMessage = { key: 'k'.repeat(43), endpoints, offered: ['link'], wakes: 0 }
  const bytes = encodeMessage(message)
  expect(decodeMessage(bytes)).toEqual(message)
  expect(JSON.parse(bytes.toString())).toMatchObject({ observed: [], usesLinkPath: true, wakes: 0 })
})
