import { afterAll, beforeAll, expect, test } from 'bun:test'
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Lab } from '../lab/lab.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

let lab: Lab
let server: Server
let storage: string

beforeAll(async () => {
  lab = await Lab.forTest('volumes')
  server = await lab.publicServer('s1', 1, { images: ['busybox'] })
  storage = join(server.dataDirectory, 'worker/storage')
  await server.up()
}, 300_000)

afterAll(async () => {
  await lab?.close()
}, 300_000)

const kubectl = (...args: string[]) => server.kubectl(args)
const create = (...objects: object[]) => server.kubectl(['create', '-f', '-'], { stdin: manifest(...objects) })

/** A pod adds a line to the claim's file, and ends. */
async function write(name: string): Promise<void> {
  const mounts = [{ name, mountPath: '/data' }]
  await create(
    scriptPod('writer', `echo ${name} >> /data/file`, { restartPolicy: 'Never', volumes: [claimed(name)], mounts }),
  )
  await kubectl('wait', '--for=jsonpath={.status.phase}=Succeeded', 'pod/writer', '--timeout=150s')
  await kubectl('delete', 'pod', 'writer')
}

const waitBound = (name: string) =>
  kubectl('wait', '--for=jsonpath={.status.phase}=Bound', `pvc/${name}`, '--timeout=150s')

test('a volume keeps its data while its objects are deleted, saved, made again and bound to others', async () => {
  await create(claim('first'))
  await write('first')
  const name = await kubectl('get', 'pvc', 'first', '-o', 'jsonpath={.spec.volumeName}')
  const text = () => readFileSync(join(storage, name, 'file'), 'utf8')
  const volume = JSON.parse(await kubectl('get', 'pv', name, '-o', 'json'))
  delete volume.metadata.resourceVersion
  delete volume.metadata.uid
  const patch = (type: string, what: unknown) =>
    kubectl('patch', 'pv', name, `--type=${type}`, '--patch', JSON.stringify(what))

  // By force, before its claim.
  await kubectl('delete', 'pv', name, '--wait=false')
  await patch('merge', { metadata: { finalizers: null } })
  await kubectl('wait', '--for=jsonpath={.status.phase}=Lost', 'pvc/first', '--timeout=150s')
  await create(volume)
  await waitBound('first')
  await write('first')

  // Another claim of the same name, and a volume of policy Delete that names the one before.
  await patch('merge', { spec: { persistentVolumeReclaimPolicy: 'Retain' } })
  await kubectl('delete', 'pvc', 'first')
  await kubectl('delete', 'pv', name)
  await create(claim('first', { volumeName: name }))
  await create(volume)
  await kubectl('wait', '--for=jsonpath={.status.reason}=NeverBound', `pv/${name}`, '--timeout=150s')
  await patch('json', [{ op: 'remove', path: '/spec/claimRef/uid' }])
  await waitBound('first')
  await write('first')

  // Retained, and given to a claim that names it.
  await patch('merge', { spec: { persistentVolumeReclaimPolicy: 'Retain' } })
  await kubectl('delete', 'pvc', 'first')
  await kubectl('wait', '--for=jsonpath={.status.phase}=Released', `pv/${name}`, '--timeout=150s')
  await patch('merge', { spec: { claimRef: null } })
  await create(claim('second', { volumeName: name }))
  await waitBound('second')
  await write('second')
  expect(text()).toBe('first\nfirst\nfirst\nsecond\n')

  await patch('merge', { spec: { persistentVolumeReclaimPolicy: 'Delete' } })
  await kubectl('delete', 'pvc', 'second')
  const trashed = async () => {
    await until('its PV is gone', async () => (await kubectl('get', 'pv', '-o', 'name')) === '')
    expect(readdirSync(storage)).toEqual(['.trash'])
  }
  await trashed()
  expect(await server.ask('volumes', 'list')).toMatch(/In the trash:\n.*\npvc-\S+ +s1 +default\/second .* 7d0h/)

  // Back from the trash: by a command, and by undoing the deletion.
  await server.ask('volumes', 'undelete', 'default/second', '--pvc', 'default/third')
  await waitBound('third')
  await kubectl('delete', 'pvc', 'third')
  await trashed()
  await server.ask('undo', '--last')
  await waitBound('third')
  await write('third')
  expect(text()).toBe('first\nfirst\nfirst\nsecond\nthird\n')

  await kubectl('delete', 'pvc', 'third')
  await trashed()
  await server.ask('volumes', 'purge', name)
  expect(readdirSync(storage)).toEqual([])
  await until('the purge is reported', async () => (await kubectl('get', 'events', '-A')).includes('VolumePurged'))
}, 300_000)

test('volumes made by hand as if by the node, with policy Delete, take nothing along that lies elsewhere', async () => {
  const people = join(server.directory, 'people')
  const sources: Record<string, object> = {
    outside: { local: { path: `${people}/outside` } },
    linked: { local: { path: `${storage}/linked` } },
    host: { hostPath: { path: `${people}/host` } },
  }
  const names = Object.keys(sources)
  for (const name of names) {
    mkdirSync(join(people, name), { recursive: true })
    writeFileSync(join(people, name, 'kept'), '')
  }
  symlinkSync(join(people, 'linked'), join(storage, 'linked'))
  const hostname = { key: 'kubernetes.io/hostname', operator: 'In', values: ['s1'] }
  const volume = (name: string) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name, annotations: { 'pv.kubernetes.io/provisioned-by': 'skein/local-path' } },
    spec: {
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      persistentVolumeReclaimPolicy: 'Delete',
      storageClassName: 'by-hand',
      ...sources[name],
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [hostname] }] } },
    },
  })
  const claims = names.map((name) => claim(name, { storageClassName: 'by-hand', volumeName: name }))
  await create(...names.map(volume), ...claims)
  for (const name of names) await waitBound(name)
  await kubectl('delete', 'pvc', ...names)
  // The node's own: what it thinks its own is gone then, object and all.
  await kubectl('wait', '--for=delete', 'pv/linked', '--timeout=150s')
  await kubectl('delete', 'pv', ...names.filter((name) => name !== 'linked'))
  for (const name of names) expect(readdirSync(join(people, name))).toEqual(['kept'])
}, 300_000)

test('a namespace that Flux creates again waits for its data, which one undo returns', async () => {
  const labels = { 'kustomize.toolkit.fluxcd.io/name': 'apps' }
  const { spec } = scriptPod('db', 'echo start >> /data/file; sleep 9999', {
    mounts: [{ name: 'data', mountPath: '/data' }],
    terminationGracePeriodSeconds: 0,
  })
  const install = () =>
    create(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop', labels } },
      {
        apiVersion: 'apps/v1',
        kind: 'StatefulSet',
        metadata: { name: 'db', namespace: 'shop' },
        spec: {
          selector: { matchLabels: labels },
          template: { metadata: { labels }, spec },
          volumeClaimTemplates: [claim('data')],
        },
      },
    )
  const untilFileHas = (text: string) =>
    until(
      `the file has ${text}`,
      async () =>
        (await kubectl('-n', 'shop', 'exec', 'db-0', '--', 'cat', '/data/file').catch(String)).trim() === text,
    )
  await install()
  await untilFileHas('start')
  const volume = await kubectl('-n', 'shop', 'get', 'pvc', 'data-db-0', '-o', 'jsonpath={.spec.volumeName}')
  await kubectl('delete', 'namespace', 'shop', '--timeout=150s')
  await install()
  let revision: string | undefined
  await until('health names the undo', async () => {
    const { stdout } = await server.skein(['health', '--data-dir', server.dataDirectory])
    revision = /get the data back with skein undo (\d+)/.exec(stdout)?.[1]
    return revision !== undefined
  })
  // Undo refuses while the former PV is between its PVC and the trash.
  await until('the former PV is gone', async () => !(await kubectl('get', 'pv', '-o', 'name')).includes(volume))
  await server.ask('undo', revision!, '--yes')
  await untilFileHas('start\nstart')

  // The PVC goes from under its pod.
  await kubectl('-n', 'shop', 'delete', 'pvc', 'data-db-0', '--wait=false')
  await kubectl('-n', 'shop', 'patch', 'pvc', 'data-db-0', '-p', '{"metadata":{"finalizers":null}}')
  await until('health names the pod', async () => {
    const { stdout } = await server.skein(['health', '--data-dir', server.dataDirectory])
    revision = /keep the data with skein undo (\d+)/.exec(stdout)?.[1]
    return revision !== undefined
  })
  expect(await server.ask('volumes', 'list')).not.toContain('In the trash')
  await server.ask('undo', revision!, '--yes')
  await kubectl('-n', 'shop', 'delete', 'pod', 'db-0')
  await untilFileHas('start\nstart\nstart')
}, 300_000)
