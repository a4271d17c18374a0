import { claim, manifest } from '../../lab/script-pod.ts'
import { everywhere } from '../status/expected.ts'
import { image } from '../world/services.ts'
import type { Rows } from './row.ts'

const [metadata, labels] = [{ name: 'web' }, { app: 'web' }]
const shell = (script: string) => ({ command: ['sh', '-c', script] })

function template(container: object, pod: object): object {
  const containers = [{ name: 'main', image, ...shell('exec httpd -f -p 8080'), ...container }]
  return { metadata: { labels }, spec: { containers, terminationGracePeriodSeconds: 0, ...pod } }
}

function deployment(container: object, pod: object = {}): object {
  const spec = { selector: { matchLabels: labels }, template: template(container, pod) }
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec }
}

const service = { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: 8080 }] } }
const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 8080 } } } }]
const rules = [{ host: 'web.test', http: { paths } }]
const ingress = { apiVersion: 'networking.k8s.io/v1', kind: 'Ingress', metadata, spec: { rules } }
const mounting = (volume: object): object =>
  deployment({ volumeMounts: [{ name: 'data', mountPath: '/data' }] }, { volumes: [{ name: 'data', ...volume }] })

/** Applies a manifest with a mistake. The repair deletes it. */
function applying(cause: RegExp, advice: RegExp, objects: object[], why = 'deployment/web'): Rows[string] {
  return async ({ world: { admin, outside } }) => {
    const file = outside.write('web.json', manifest(...objects))
    await admin.require(`kubectl apply --validate=false -f ${file}`)
    // The next row uses the same names, so the pods must be gone too.
    const repair = () => admin.require(`kubectl delete --ignore-not-found --cascade=foreground -f ${file}`)
    return { ...everywhere(cause), skipsAlert: true, why, advice, repair }
  }
}

/** Deletes one object of a working application. */
function deleting(kind: string, cause: RegExp, advice: RegExp): Rows[string] {
  return async (pair) => {
    const fault = await applying(cause, advice, [deployment({}), service, ingress], 'ingress/web')(pair)
    await pair.world.admin.require('kubectl wait --for=condition=Available --timeout=2m deployment/web')
    await pair.world.admin.require(`kubectl delete ${kind} web`)
    return fault
  }
}

const failingJob = {
  backoffLimit: 0,
  template: template(shell('echo no such table; exit 1'), { restartPolicy: 'Never' }),
}

export const applicationFaults: Rows = {
  'crash-loop': applying(/web .*(keeps exiting|crash loop)/, /kubectl logs/, [
    deployment(shell('echo cannot parse web.conf; exit 1')),
  ]),
  'out-of-memory': applying(/web .*out of memory/, /memory limit/, [
    deployment({ ...shell('exec dd if=/dev/zero of=/dev/null bs=200M'), resources: { limits: { memory: '32Mi' } } }),
  ]),
  'failing-probe': applying(/web .*readiness probe/, /probe/, [
    deployment({ readinessProbe: { tcpSocket: { port: 8081 } } }),
  ]),
  'wrong-command': applying(/web .*cannot be started/, /command/, [deployment({ command: ['/bin/serve'] })]),
  'missing-image': applying(/web .*image cannot be pulled/, /image's name/, [deployment({ image: `${image}0` })]),
  'missing-configmap': applying(/web .*ConfigMap/, /ConfigMap/, [mounting({ configMap: { name: 'settings' } })]),
  'missing-secret': applying(/web .*Secret/, /Secret/, [deployment({ envFrom: [{ secretRef: { name: 'login' } }] })]),
  'missing-storage-class': applying(/web .*(cannot be scheduled|PVC)/, /PVC|StorageClass/, [
    claim('web', { storageClassName: 'fast' }),
    mounting({ persistentVolumeClaim: { claimName: 'web' } }),
  ]),
  unschedulable: applying(/web .*cannot be scheduled/, /resource requests/, [
    deployment({ resources: { requests: { cpu: '500' } } }),
  ]),
  'full-volume': applying(/web .*is full/, /kubectl patch pvc\/web/, [
    claim('web', { storageClassName: 'copied', resources: { requests: { storage: '32Mi' } } }),
    deployment(
      {
        ...shell('cat /dev/urandom >>/data/orders; sync; exit 1'),
        volumeMounts: [{ name: 'data', mountPath: '/data' }],
      },
      { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'web' } }] },
    ),
  ]),
  'exceeded-quota': applying(/web has no ready pod.*ResourceQuota web/, /raise the quota/, [
    { apiVersion: 'v1', kind: 'ResourceQuota', metadata, spec: { hard: { pods: '0' } } },
    deployment({}),
  ]),
  'policy-without-proxy': applying(
    /NetworkPolicy web shuts out/,
    /kubectl patch networkpolicy\/web/,
    [
      deployment({}),
      service,
      ingress,
      {
        ...ingress,
        kind: 'NetworkPolicy',
        spec: { podSelector: { matchLabels: labels }, ingress: [{ from: [{ namespaceSelector: {} }] }] },
      },
    ],
    'ingress/web',
  ),
  'deleted-deployment': deleting('deployment', /^service-without-workload/, /apply the workload again/),
  'deleted-service': deleting('service', /^ingress-without-service/, /create the Service/),
  'failed-job': applying(
    /^job-failed/,
    /kubectl logs web-/,
    [{ apiVersion: 'batch/v1', kind: 'Job', metadata, spec: failingJob }],
    'job/web',
  ),
}
