/** Source objects for tests, in the forms that k3s stores. */
import type { ApiObject, ObjectMeta } from '../../../../../api/object/object.ts'

/** `place` is `NAME` or `NAMESPACE/NAME`. */
export function object(
  apiVersion: string,
  kind: string,
  place: string,
  body: object = {},
  more: ObjectMeta = {},
): ApiObject {
  const [name, namespace] = place.split('/').reverse()
  return { apiVersion, kind, metadata: { name, namespace, ...more }, ...body }
}

export const ownedBy = ({ apiVersion, kind, metadata }: ApiObject): ObjectMeta => ({
  ownerReferences: [{ apiVersion, kind, name: metadata.name!, uid: metadata.uid!, controller: true }],
})

export const ofAddon = (name: string): ObjectMeta => ({
  annotations: {
    'objectset.rio.cattle.io/owner-gvk': 'k3s.cattle.io/v1, Kind=Addon',
    'objectset.rio.cattle.io/owner-name': name,
  },
})

const container = { name: 'main', image: 'skein.local/busybox:1', command: ['true'] }

export function deployment(place: string, spec: object = {}, more?: ObjectMeta): ApiObject {
  const labels = { app: place.split('/')[1] }
  const template = {
    metadata: { labels },
    spec: { containers: [container], terminationGracePeriodSeconds: 1, ...spec },
  }
  return object('apps/v1', 'Deployment', place, { spec: { selector: { matchLabels: labels }, template } }, more)
}

/** Serves the PVC with the same name on port 80. */
export const fileServer = (place: string, node: string, image = container.image): ApiObject =>
  deployment(place, {
    nodeSelector: { 'kubernetes.io/hostname': node },
    containers: [
      {
        name: 'main',
        image,
        command: ['httpd', '-f', '-h', '/data'],
        volumeMounts: [{ name: 'data', mountPath: '/data' }],
      },
    ],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: place.split('/')[1] } }],
  })

export const service = (place: string, clusterIP: string, nodePort?: number, port = 80): ApiObject =>
  object('v1', 'Service', place, {
    spec: {
      type: nodePort ? 'NodePort' : 'ClusterIP',
      selector: { app: place.split('/')[1] },
      clusterIP,
      clusterIPs: [clusterIP],
      ports: [{ port, nodePort }],
    },
  })

export const job = (place: string): ApiObject =>
  object('batch/v1', 'Job', place, {
    spec: { template: { spec: { restartPolicy: 'Never', containers: [container] } } },
  })

export const completed = {
  startTime: '2025-01-01T00:00:00Z',
  completionTime: '2025-01-01T00:01:00Z',
  succeeded: 1,
  conditions: ['SuccessCriteriaMet', 'Complete'].map((type) => ({ type, status: 'True' })),
}

export const tillCrd = object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', 'tills.example.com', {
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { kind: 'Till', plural: 'tills' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        subresources: { status: {} },
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
})

/** A PVC and its PV, `pvc-NAME`. */
export function localPathVolume(place: string, node: string, path: string, field = 'local'): [ApiObject, ApiObject] {
  const [namespace, name] = place.split('/')
  const [size, volumeName] = [{ storage: '1Gi' }, `pvc-${name}`]
  const shared = { accessModes: ['ReadWriteOnce'], storageClassName: 'local-path' }
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }]
  const spec = {
    ...shared,
    capacity: size,
    claimRef: { namespace, name },
    [field]: { path },
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    persistentVolumeReclaimPolicy: 'Delete',
  }
  return [
    object('v1', 'PersistentVolumeClaim', place, { spec: { ...shared, volumeName, resources: { requests: size } } }),
    object(
      'v1',
      'PersistentVolume',
      volumeName,
      { spec },
      { annotations: { 'pv.kubernetes.io/provisioned-by': 'rancher.io/local-path' } },
    ),
  ]
}
