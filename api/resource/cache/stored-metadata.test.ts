import { expect, test } from 'bun:test'
import type { ApiObject } from '../../object/object.ts'
import { Item, storedBytes } from './item.ts'

const managedFields = [{ manager: 'a "}], \\', fieldsV1: { 'f:ports': { 'k:{"port":80}': {} } } }, { manager: 'b' }]
const ownerReferences = [{ uid: 'owner', name: 'x', blockOwnerDeletion: true }]
const annotations = { managedFields: '","managedFields":[', uid: 'ünï 🧶 \\', json: '{"metadata":{}}' }

test.each<[string, Record<string, unknown>]>([
  ['nothing', {}],
  ['no managed fields', { name: 'a', generation: 3 }],
  ['only managed fields', { managedFields }],
  ['managed fields first', { managedFields, name: 'a', ownerReferences }],
  ['managed fields last', { name: 'a', finalizers: [], managedFields }],
  ['managed fields between look-alikes', { annotations, managedFields, labels: annotations, uid: 'u' }],
])('brief metadata equals the parsed metadata: %s', (_, metadata) => {
  const object = { kind: 'ConfigMap', apiVersion: 'v1', metadata, data: { uid: 'other' } } as ApiObject
  const item = new Item('key', '', 'a', new Uint8Array(storedBytes(object)), 7)
  const { managedFields: _skipped, ...expected } = metadata
  expect<unknown>(item.briefMetadata()).toEqual({ ...expected, resourceVersion: '7' })
})
