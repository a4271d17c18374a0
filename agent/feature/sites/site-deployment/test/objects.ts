/** Objects for the manifests of a stack. The image decides the fate of a simulated pod. */
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import { configmaps, jobs, persistentvolumeclaims } from '../../../../../api/schema/generated/resources.ts'
import { apiVersionOf } from '../../../../control/object/meta.ts'
import type { Fate } from '../../../../control/test/fake-worker.ts'

export const fates: Record<string, Fate> = { bad: 'pend', failing: 'fail', 'job-1': 'succeed', 'job-2': 'succeed' }

export const object = (ref: ResourceRef, name: string, fields: object) => ({
  apiVersion: apiVersionOf(ref),
  kind: ref.kind,
  metadata: { name },
  ...fields,
})

function template(app: string, image: string, more = {}) {
  const containers = [{ name: 'main', image, envFrom: [{ configMapRef: { name: 'settings' } }] }]
  return { metadata: { labels: { app } }, spec: { containers, ...more } }
}

export function workload(ref: ResourceRef, image = 'good', more = {}) {
  const app = ref.kind === 'StatefulSet' ? 'db' : 'till'
  return object(ref, app, { spec: { selector: { matchLabels: { app } }, template: template(app, image), ...more } })
}

export const job = (image: string) =>
  object(jobs, 'migrate', {
    spec: { backoffLimit: 0, ttlSecondsAfterFinished: 0, template: template('job', image, { restartPolicy: 'Never' }) },
  })

export const settings = (value: string) => object(configmaps, 'settings', { data: { value } })

export const claim = (storage: string) =>
  object(persistentvolumeclaims, 'data', {
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } },
  })
