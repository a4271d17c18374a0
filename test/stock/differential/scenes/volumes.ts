/** From the kubelet's pkg/volume, makeMounts and the subpath package. */
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  configmaps,
  persistentvolumeclaims,
  persistentvolumes,
  secrets,
} from '../../../../api/schema/generated/resources.ts'
import type {
  PodSecurityContext,
  PodSpec,
  Volume,
  VolumeMount,
} from '../../../../api/schema/generated/types/core-v1.ts'
import { hasEnded } from '../facts.ts'
import type { Scenes } from '../play.ts'
import { box, runs } from '../scripts.ts'
import type { Scene, Stage } from '../stage.ts'

type Source = Omit<Volume, 'name'>

const stat = (paths: string): string => `for p in ${paths}; do say $p $(stat -Lc '%u:%g %a' $p); done`

function mounting(source: Source, script?: string, mount: Partial<VolumeMount> = {}, name = 'main'): PodSpec {
  const volumeMounts = [{ name: 'v', mountPath: '/v', ...mount }]
  return { volumes: [{ name: 'v', ...source }], containers: [box(script, { name, volumeMounts })] }
}

const isNotMounted =
  (source: Source): Scene =>
  async (s) => {
    await createSources(s)
    await s.create(mounting(source))
    await s.observe(() => s.count('FailedMount'))
  }

async function createSources({ node, namespace }: Stage): Promise<void> {
  await node.client.resource(configmaps, namespace).create({ metadata: { name: 'c' }, data: { a: 'a', b: 'b' } })
  await node.client.resource(secrets, namespace).create({ metadata: { name: 's' }, stringData: { a: 'a' } })
}

const items = [
  { key: 'a', path: 'dir/a', mode: 0o400 },
  { key: 'b', path: 'b' },
]

const showsModes =
  (securityContext: PodSecurityContext): Scene =>
  async (s) => {
    await createSources(s)
    const volumes: Volume[] = [
      { name: 'empty', emptyDir: {} },
      { name: 'memory', emptyDir: { medium: 'Memory' } },
      { name: 'config', configMap: { name: 'c', items } },
      { name: 'secret', secret: { secretName: 's', defaultMode: 0o400 } },
      { name: 'down', downwardAPI: { items: [{ path: 'a', fieldRef: { fieldPath: 'metadata.name' } }] } },
      { name: 'all', projected: { sources: [{ secret: { name: 's' } }] } },
      { name: 'host', hostPath: { path: join(s.directory, 'new'), type: 'DirectoryOrCreate' } },
      { name: 'file', hostPath: { path: join(s.directory, 'file'), type: 'FileOrCreate' } },
    ]
    const volumeMounts = [
      ...volumes.map(({ name }) => ({ name, mountPath: `/${name}` })),
      { name: 'empty', mountPath: '/sub', subPath: 'x/y' },
    ]
    const inner = '/config/dir /config/dir/a /config/b /secret/a /secret/..data /down/a /all/a /empty/x'
    const script = stat(
      `${volumeMounts.map(({ mountPath }) => mountPath).join(' ')} ${inner} /etc/hosts /dev/termination-log`,
    )
    await s.create({ restartPolicy: 'Never', securityContext, volumes, containers: [box(script, { volumeMounts })] })
    await s.until(hasEnded)
    for (const line of s.journal) s.facts[line.split(' ')[1]!] = line.split(' ').slice(2).join(' ')
  }

/** A local PV with one file that only root can read. */
async function localVolume(s: Stage, readOnly = false): Promise<Source> {
  const path = join(s.directory, 'volume')
  mkdirSync(path)
  chmodSync(path, 0o755)
  writeFileSync(join(path, 'key'), '', { mode: 0o600 })
  const { namespace, node } = s
  const [accessModes, storage] = [['ReadWriteOnce'], { storage: '1Mi' }]
  const claims = node.client.resource(persistentvolumeclaims, namespace)
  const { metadata } = await claims.create({
    metadata: { name: 'claim' },
    spec: { accessModes, resources: { requests: storage }, volumeName: namespace, storageClassName: '' },
  })
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'Exists' }]
  await node.client.resource(persistentvolumes).create({
    metadata: { name: namespace },
    spec: {
      accessModes,
      capacity: storage,
      local: { path },
      claimRef: { namespace, name: 'claim', uid: metadata!.uid },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    },
  })
  await claims.patch(
    'claim',
    { status: { phase: 'Bound', accessModes, capacity: storage } },
    { type: 'merge' },
    'status',
  )
  return { persistentVolumeClaim: { claimName: 'claim', readOnly } }
}

const showsKey = `${stat('/v /v/key')}; begin; idle`

/** A first pod with the group 1000 makes its key private again, and then another pod mounts the volume. */
const secondPod =
  (securityContext: PodSecurityContext, first: 'runs' | 'is gone' | 'is replaced'): Scene =>
  async (s) => {
    const source = await localVolume(s)
    const ownedBy = (hash: string) => {
      const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: `web-${hash}`, uid: hash, controller: true }
      return first === 'is replaced' ? { labels: { 'pod-template-hash': hash }, ownerReferences: [owner] } : {}
    }
    const spec = mounting(source, 'chmod 600 /v/key; begin; idle', {}, 'first')
    await s.create({ ...spec, securityContext: { fsGroup: 1000 } }, 'first', ownedBy('old'))
    await s.until(({ status }) => status?.phase === 'Running' && s.said('first run 1'), 'first')
    if (first === 'is gone') {
      await s.pods.delete('first')
      await s.until(() => s.gone.has('first'), 'first')
    }
    await s.create({ ...mounting(source, showsKey), securityContext }, 'pod', ownedBy('new'))
    await s.observe(runs(s))
  }

export const volumeScenes: Scenes = {
  'owners and modes without fsGroup': showsModes({}),
  'owners and modes with fsGroup': showsModes({ fsGroup: 2000, runAsUser: 1000 }),
  'the Secret of a volume is missing': isNotMounted({ secret: { secretName: 'absent' } }),
  'the key of a volume is missing': isNotMounted({ configMap: { name: 'c', items: [{ key: 'z', path: 'z' }] } }),
  'a hostPath has the wrong type': isNotMounted({ hostPath: { path: '/dev/null', type: 'Directory' } }),
  'the ConfigMap of a volume comes late': async (s) => {
    await s.create(mounting({ configMap: { name: 'c' } }, 'say $(ls /v); begin; idle'))
    await s.until(() => s.count('FailedMount'))
    await createSources(s)
    await s.observe(runs(s))
  },
  'an optional ConfigMap is missing': async (s) => {
    await s.create(mounting({ configMap: { name: 'c', optional: true, items } }, 'say files $(ls /v); begin; idle'))
    await s.observe(runs(s))
  },
  'a subPath names a missing variable': async (s) => {
    await s.create(mounting({ emptyDir: {} }, undefined, { subPathExpr: '$(ABSENT)' }))
    await s.observeWaiting()
    await s.observe(() => true)
  },
  'a subPath is a link that leaves the volume': async (s) => {
    const init = box('ln -s /j /v/link', { name: 'init', volumeMounts: [{ name: 'v', mountPath: '/v' }] })
    await s.create({ ...mounting({ emptyDir: {} }, undefined, { subPath: 'link' }), initContainers: [init] })
    await s.observeWaiting()
    await s.observe(() => true)
  },
  'a subPath names a key that the ConfigMap lacks': async (s) => {
    await createSources(s)
    await s.create(mounting({ configMap: { name: 'c' } }, `${stat('/v')}; begin; idle`, { subPath: 'z' }))
    await s.observe(runs(s))
  },
  'a volume in memory is full': async (s) => {
    const script = 'head -c 2000000 /dev/zero > /v/big || say full; rm /v/big; begin; idle'
    await s.create(mounting({ emptyDir: { medium: 'Memory', sizeLimit: '1Mi' } }, script))
    await s.observe(runs(s))
  },
  'fsGroup meets a read-only volume': async (s) => {
    await s.create({ ...mounting(await localVolume(s, true), showsKey), securityContext: { fsGroup: 1000 } })
    await s.observe(runs(s))
  },
  'fsGroup changes after the first pod is gone': secondPod({ fsGroup: 2000 }, 'is gone'),
  'fsGroup with OnRootMismatch after the first pod is gone': secondPod(
    { fsGroup: 1000, fsGroupChangePolicy: 'OnRootMismatch' },
    'is gone',
  ),
  'a second pod has the same fsGroup': secondPod({ fsGroup: 1000 }, 'runs'),
  'a second pod has another fsGroup': secondPod({ fsGroup: 2000 }, 'runs'),
  'a rolling update keeps fsGroup': secondPod({ fsGroup: 1000 }, 'is replaced'),
  'a rolling update changes fsGroup': secondPod({ fsGroup: 2000 }, 'is replaced'),
}
