import { expect, test } from 'bun:test'
import { bindingLabels } from '../../../../api/object/site.ts'
import { volumeDriver } from '../../../../api/object/volume-kind.ts'
import { localPathProvisioner, provisionedByAnnotation } from '../../../control/object/volume-match.ts'
import { guardedPod } from './guarded-pods.ts'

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
  const spec = { containers: [], volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] }
  const pod = { metadata: { namespace: 'retail', name: 'db-0', ownerReferences }, spec }
  expect<unknown>(guardedPod(pod, '', 'shop', { get } as never)?.volumes).toEqual(volumes)
})

test.each([
  ['Forbid', true],
  ['Allow', undefined],
])('whether the pod of a Job that main lacks is guarded: %s', (concurrencyPolicy, isGuarded) => {
  const view = {
    get: () => ({ object: { metadata: { labels: bindingLabels('shop') } } }),
    list: () => [{ metadata: { uid: 'cron' }, spec: { concurrencyPolicy } }],
  }
  const records = new Map([['pods/retail/report', { value: { job: { cronUid: 'cron' } } }]])
  const pod = { metadata: { namespace: 'retail', name: 'report' } }
  expect<unknown>(guardedPod(pod, '', 'shop', view as never, records as never)?.isExclusiveJob).toBe(isGuarded)
})
