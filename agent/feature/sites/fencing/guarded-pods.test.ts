import { expect, test } from 'bun:test'
import { bindingLabels } from '../../../../api/object/site.ts'
import { volumeDriver } from '../../../../api/object/volume-kind.ts'
import { localPathProvisioner, provisionedByAnnotation } from '../../../control/object/volume-match.ts'
import { servedVolumeAnnotation } from '../../../worker/model/static-pod.ts'
import { guardedPod, guardReasons, hasOnlyPromotedMirrors } from './guarded-pods.ts'

test.each([
  ['shop', 'ReplicaSet', 'copied', 'auto', ['handle']],
  ['shop', 'ReplicaSet', 'copied', 'manual', undefined],
  ['shop', 'ReplicaSet', 'mirrored', 'auto', undefined],
  ['shop', 'StatefulSet', 'mirrored', 'auto', []],
  ['shop', 'StatefulSet', 'local-path', '', undefined],
  ['other', 'StatefulSet', 'copied', 'auto', undefined],
])('the guarded volumes of a pod: site %s, %s, %s, %s', (site, kind, mode, failover, volumes) => {
  const objects: Record<string, object> = {
    'namespaces//retail': { metadata: { labels: bindingLabels(site) } },
    'persistentvolumeclaims/retail/data': { spec: { volumeName: 'pv' } },
    'persistentvolumes//pv': { spec: { csi: { driver: volumeDriver, volumeHandle: 'handle' } } },
    'volumes//handle': { spec: { mode, policy: { failover } } },
  }
  if (mode === 'local-path')
    objects['persistentvolumes//pv'] = {
      metadata: { annotations: { [provisionedByAnnotation]: localPathProvisioner } },
    }
  const get = ({ resource }: { resource: string }, ...key: string[]) => ({
    object: objects[[resource, ...key].join('/')],
  })
  const ownerReferences = [{ apiVersion: 'apps/v1', kind, name: 'db', uid: 'owner', controller: true }]
  const spec = {
    containers: [],
    volumes: ['data', 'unbound'].map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
  }
  const pod = { metadata: { namespace: 'retail', name: 'db-0', ownerReferences }, spec }
  expect<unknown>(guardedPod(pod, '', 'shop', { get } as never)).toEqual(
    volumes && expect.objectContaining({ volumes }),
  )
})

test.each([
  ['Forbid', true],
  ['Allow', undefined],
])('whether the pod of a Job that main lacks is guarded: %s', (concurrencyPolicy, isGuarded) => {
  const view = {
    get: () => ({ object: { metadata: { labels: bindingLabels('shop') } } }),
    list: () => [{ metadata: { uid: 'other' } }, { metadata: { uid: 'cron' }, spec: { concurrencyPolicy } }],
  }
  const records = new Map([['pods/retail/report', { value: { job: { cronUid: 'cron' } } }]])
  const pod = { metadata: { namespace: 'retail', name: 'report' } }
  expect<unknown>(guardedPod(pod, '', 'shop', view as never, records as never)?.isExclusiveJob).toBe(isGuarded)
})

test.each([
  ['apps/v1', [], true],
  ['apps/v1', ['unbound'], true],
  ['apps/v1', ['unbound', 'local'], undefined],
  ['example.com/v1', [], undefined],
])('a StatefulSet of %s with the PVCs %j has a guarded ordinal: %p', (apiVersion, claims, isOrdinal) => {
  const ownerReferences = [{ apiVersion, kind: 'StatefulSet', name: 'db', uid: 'owner', controller: true }]
  const volumes = claims.map((name) => ({ name, persistentVolumeClaim: { claimName: name } }))
  const bound = { metadata: { annotations: { [provisionedByAnnotation]: localPathProvisioner } } }
  const pod = { metadata: { ownerReferences }, spec: { containers: [], volumes } }
  expect<unknown>(guardReasons(pod, (name) => (name === 'local' ? { bound } : {}), undefined)?.isOrdinal).toBe(
    isOrdinal,
  )
})

test('the file server of a shared volume is guarded in place of its clients, and no other pod can pass for it', () => {
  const claim = { namespace: 'retail', name: 'data' }
  const objects: Record<string, object> = {
    'namespaces//retail': { metadata: { labels: bindingLabels('shop') } },
    'persistentvolumeclaims/retail/data': { spec: { volumeName: 'pv' } },
    'persistentvolumes//pv': { spec: { csi: { driver: volumeDriver, volumeHandle: 'pv' } } },
    'volumes//pv': { spec: { mode: 'copied', policy: { failover: 'auto' }, claim, share: { slot: 0 } } },
  }
  const get = ({ resource }: { resource: string }, ...key: string[]) => ({
    object: objects[[resource, ...key].join('/')],
  })
  const guarded = (uid: string, namespace: string, volumes: object[] = []) => {
    const metadata = { uid, namespace, name: 'one', annotations: { [servedVolumeAnnotation]: 'pv' } }
    return guardedPod({ metadata, spec: { volumes } } as never, '', 'shop', { get } as never)
  }
  expect(guarded('a'.repeat(32), 'kube-system')).toMatchObject({ name: 'retail/one', volumes: ['pv'] })
  expect(guarded('from-the-api', 'retail', [{ persistentVolumeClaim: { claimName: 'data' } }])).toBeUndefined()
})

const promoted = { mirror: {}, promotion: { from: 'a' } }

test.each<[string, object[], boolean]>([
  ['promoted mirrors', [promoted, promoted], true],
  ['no PVCs', [], false],
  ['a mirror and a copy', [promoted, { ...promoted, mirror: undefined }], false],
  ['a mirror that was promoted from another node', [{ ...promoted, promotion: { from: 'b' } }], false],
  ['a mirror that was promoted by force', [{ ...promoted, promotion: { from: 'a', forced: true } }], false],
  ['a shared mirror', [{ ...promoted, share: {} }], false],
])('whether a predecessor can write nothing if the pod has %s', (_, states, expected) => {
  // One object stands for the PVC, the PV and the volume of each name.
  const get = (_: object, __: string, name: string) => ({
    object: { spec: { ...states[Number(name)], volumeName: name, csi: { driver: volumeDriver, volumeHandle: name } } },
  })
  const records = new Map(states.map((status, index) => [`volumes/${index}`, { value: { status } }]))
  const volumes = states.map((_, index) => ({ name: 'data', persistentVolumeClaim: { claimName: `${index}` } }))
  const pod = { spec: { containers: [], volumes } }
  expect(hasOnlyPromotedMirrors(pod, 'a', { get } as never, records as never)).toBe(expected)
})

const viewOf = (objects: Record<string, object | undefined>): never =>
  ({ get: ({ resource }: { resource: string }) => ({ object: objects[resource] }) }) as never
const namespaces = { metadata: { labels: bindingLabels('shop') } }

test.each([
  ['auto', 'shop', true],
  ['auto', 'other', false],
  ['manual', 'shop', false],
  [undefined, 'shop', false],
])('whether a file server is guarded with the failover %p in the site %s', (failover, site, isGuarded) => {
  const volumes = failover
    ? { spec: { mode: 'copied', policy: { failover }, claim: { namespace: 'retail' } } }
    : undefined
  const metadata = { uid: 'a'.repeat(32), namespace: 'kube-system', annotations: { [servedVolumeAnnotation]: 'pv' } }
  expect(guardedPod({ metadata }, '', site, viewOf({ namespaces, volumes }))?.isOrdinal).toBe(
    isGuarded ? false : undefined,
  )
})

test.each([
  ['san', { isOrdinal: false, hasExternalVolumes: true }],
  [volumeDriver, undefined],
])('the guard of a pod with a volume of the driver %s', (driver, expected) => {
  const persistentvolumeclaims = { spec: { volumeName: 'pv' } }
  const view = viewOf({ namespaces, persistentvolumeclaims, persistentvolumes: { spec: { csi: { driver } } } })
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'db', uid: 'owner', controller: true }]
  const spec = { containers: [], volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] }
  expect<unknown>(guardedPod({ metadata: { ownerReferences }, spec }, '', 'shop', view)).toEqual(
    expected && expect.objectContaining(expected),
  )
})
