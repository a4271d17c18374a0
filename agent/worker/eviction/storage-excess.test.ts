import { expect, test } from 'bun:test'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { hasStorageLimit, storageExcess } from './storage-excess.ts'

const mebibytes = (count: number) => count << 20
const container = (name: string, limit?: string) => ({
  name,
  resources: limit === undefined ? {} : { limits: { 'ephemeral-storage': limit } },
})
const pod: Pod = {
  spec: {
    containers: [container('a', '5Mi'), container('b', '20Mi')],
    volumes: [{ name: 'scratch', emptyDir: { sizeLimit: '10Mi' } }],
  },
}
const excess = (volume: number, a: number, b: number) =>
  storageExcess(pod, {
    volumes: new Map([['scratch', mebibytes(volume)]]),
    containers: new Map([
      ['a', mebibytes(a)],
      ['b', mebibytes(b)],
    ]),
  })

test('a volume, a container and a pod have limits of their own', () => {
  expect(excess(10, 5, 10)).toBeUndefined()
  expect(excess(11, 0, 0)).toBe('Usage of EmptyDir volume "scratch" exceeds the limit "10Mi". ')
  expect(excess(0, 6, 0)).toBe('Container a exceeded its local ephemeral storage limit "5Mi". ')
  expect(excess(10, 5, 11)).toContain('exceeds the total limit of containers')
})

test('without a limit containers write what they want', () => {
  const free: Pod = { spec: { containers: [container('a')] } }
  expect(hasStorageLimit(free)).toBe(false)
  expect(storageExcess(free, { volumes: new Map(), containers: new Map([['a', 1e12]]) })).toBeUndefined()
})
