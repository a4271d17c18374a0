import { expect, test } from 'bun:test'
import type { ApiObject } from '../object/object.ts'
import type { ClusterView, WriteContext } from '../resource/definition.ts'
import { volumeStrategy } from './persistent-volume.ts'
import { pvcStrategy } from './persistent-volume-claim.ts'

const at = (second: number) => ({ nowMs: second * 1000 }) as ClusterView
const context = {} as WriteContext
const named = (kind: string) => ({ apiVersion: 'v1', kind, metadata: { name: 'a' } })

test('a volume says since when it is in its phase, unless a client knows better', () => {
  const volume = (status: object): ApiObject => ({ ...named('PersistentVolume'), status: { ...status } })
  const bound = { phase: 'Bound', lastPhaseTransitionTime: '1970-01-01T00:00:01Z' }
  const written = (status: object) => {
    const changed = volume(status)
    volumeStrategy.prepareForStatusUpdate!(changed, volume(bound), at(5))
    return changed.status!.lastPhaseTransitionTime
  }
  expect(written({ phase: 'Bound' })).toBe(bound.lastPhaseTransitionTime)
  expect(written({ phase: 'Released' })).toBe('1970-01-01T00:00:05Z')
  expect(written({ ...bound, phase: 'Released' })).toBe('1970-01-01T00:00:05Z')
  const told = '1970-01-01T00:00:03Z'
  expect(written({ phase: 'Released', lastPhaseTransitionTime: told })).toBe(told)
})

test('where the data of a claim comes from stays said in both ways, whichever a client knows', () => {
  const source = { kind: 'Disk', name: 'old', apiGroup: 'example.com' }
  const claim = (spec: object): ApiObject => ({ ...named('PersistentVolumeClaim'), spec: { ...spec } })
  const made = claim({ dataSourceRef: source })
  pvcStrategy.prepareForCreate!(made, at(0), context)
  expect(made.spec).toEqual({ dataSource: source, dataSourceRef: source })
  const sentByOldClient = claim({ dataSource: source })
  pvcStrategy.prepareForUpdate!(sentByOldClient, made, at(0), context)
  expect(sentByOldClient.spec).toEqual(made.spec!)
  const ignored = claim({ dataSource: source })
  pvcStrategy.prepareForCreate!(ignored, at(0), context)
  expect(ignored.spec).toEqual({})
})
