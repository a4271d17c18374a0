import { expect, test } from 'bun:test'
import { keyOf } from '../model/stored-object.ts'
import { isLeftOut } from './differences.ts'

test.each([
  ['configmaps', { name: 'kube-root-ca.crt' }, true],
  ['configmaps', { name: 'settings' }, false],
  ['endpoints', { name: 'web', labels: { 'endpoints.kubernetes.io/managed-by': 'endpoint-controller' } }, true],
  ['endpoints', { name: 'external' }, false],
  ['serviceaccounts', { name: 'default' }, true],
  ['serviceaccounts', { name: 'default', annotations: { role: 'a' } }, false],
])('a diff leaves out new %s with %j: %p', (resource, metadata, expected) => {
  expect(isLeftOut(keyOf(resource, 'shop', metadata.name), undefined, { apiVersion: 'v1', kind: '', metadata })).toBe(
    expected,
  )
})
