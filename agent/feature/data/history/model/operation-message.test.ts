import { expect, test } from 'bun:test'
import { decodeOperationKind, type OperationKind } from './operation-message.ts'

test.each<[string | undefined, Partial<OperationKind>]>([
  ['create pods shop/web', { verb: 'create' }],
  ['delete pods shop/web\ntool: helm', { verb: 'delete' }],
  ['patch pods/status shop/web', { isStatus: true }],
  ['update configmaps shop/status', {}],
  ['undo 17', { verb: 'undo' }],
  ['restore shop to 17 (retain data first)\nreason: test', { verb: 'restore', isRetention: true }],
  ['undo 17\nreason: not (retain data first)', { verb: 'undo' }],
  ['charge 2 writes to the quotas of shop', {}],
  [undefined, {}],
])('the stored message %j is decoded', (message, kind) => {
  expect(decodeOperationKind(message)).toEqual({ verb: 'other', isStatus: false, isRetention: false, ...kind })
})
