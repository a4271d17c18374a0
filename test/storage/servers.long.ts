import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { readdirSync, readFileSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { TestedCluster } from '../conformance/cluster.ts'
import { manifest, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import { addStorageImages, moduleFolder, secretsStore } from './programs.ts'

setDefaultTimeout(3600_000)
const slowMs = 900_000
let cluster: TestedCluster
let first: Server
let second: Server

beforeAll(async () => {
  await addStorageImages()
  cluster = await TestedCluster.open('drivers', 2)
  ;[first, second] = cluster.servers as [Server, Server]
})
afterAll(() => cluster?.close())

const apply = (stdin: string) => first.kubectl(['apply', '-f', '-'], { stdin })
const inside = (pod: string, script: string) => first.kubectl(['exec', pod, '--', 'sh', '-c', script])
const runs = (pod: string) =>
  first.kubectl(['wait', 'pod', pod, '--for=condition=Ready', '--timeout=900s'], { timeoutMs: slowMs })
const onSecond = { nodeName: 's2', terminationGracePeriodSeconds: 1 }

/** By its own manifests. Only the folders of its providers are others: the machine's /etc is not the lab's. */
async function installSecretsStore(): Promise<void> {
  const deploy = join(await moduleFolder(secretsStore), 'deploy')
  const path = join(second.directory, 'providers')
  const texts = readdirSync(deploy)
    .filter((name) => !name.includes('windows'))
    .map((name) => readFileSync(join(deploy, name), 'utf8'))
  await apply(texts.join('\n---\n').replaceAll(/ path: \S+-providers/g, ` path: ${path}`))
  await first.kubectl(['wait', 'crd', '--all', '--for=condition=Established', '--timeout=150s'])
  const metadata = { name: 'vault' }
  const volumes = [{ name: 'sockets', hostPath: { path } }]
  const script = 'rm -f /sockets/vault.sock; exec /secrets-provider /sockets/vault.sock'
  const provider = scriptPod('vault', script, {
    ...onSecond,
    volumes,
    mounts: [{ name: 'sockets', mountPath: '/sockets' }],
  })
  provider.spec!.containers[0]!.image = 'registry.k8s.io/csi-secrets-store/provider:1'
  const spec = { provider: 'vault', parameters: { shelf: 'top' } }
  await apply(
    manifest(
      provider,
      { apiVersion: 'secrets-store.csi.x-k8s.io/v1', kind: 'SecretProviderClass', metadata, spec },
      { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { word: 'sesame' } },
    ),
  )
}

test('the Secrets Store driver: its volume outlasts the agent, is back after a power cut, and leaves nothing', async () => {
  await installSecretsStore()
  const csi = {
    driver: 'secrets-store.csi.k8s.io',
    readOnly: true,
    volumeAttributes: { secretProviderClass: 'vault' },
    nodePublishSecretRef: { name: 'vault' },
  }
  await apply(
    manifest(
      scriptPod('till', 'sleep 86400', {
        ...onSecond,
        volumes: [{ name: 'v', csi }],
        mounts: [{ name: 'v', mountPath: '/v' }],
      }),
    ),
  )
  await runs('till')
  expect(JSON.parse(await inside('till', 'cat /v/attributes'))).toMatchObject({
    shelf: 'top',
    'csi.storage.k8s.io/pod.name': 'till',
  })
  for (const fail of [() => second.end('SIGKILL'), () => second.powerOff()]) {
    await fail()
    await second.start()
    await until(
      'the pod reads its secret',
      async () => {
        await Bun.sleep(2000)
        return (await inside('till', 'cat /v/secrets').catch(() => '')).includes('sesame')
      },
      slowMs,
    )
  }
  const podDirectories = () => readdirSync(join(second.dataDirectory, 'worker/kubelet/pods'))
  const uid = await first.kubectl(['get', 'pod', 'till', '-o', 'jsonpath={.metadata.uid}'])
  expect(podDirectories()).toContain(uid)
  await first.kubectl(['delete', 'pod', 'till'])
  expect(podDirectories()).not.toContain(uid)
  await first.kubectl(['delete', 'pod', 'vault'])
  await first.kubectl(['delete', 'daemonset', '-n', 'kube-system', 'csi-secrets-store', '--cascade=foreground'])
  await until(
    'no node lists the driver',
    async () => !(await first.kubectl(['get', 'csinodes', '-o', 'json'])).includes(csi.driver),
  )
  expect(podDirectories()).toEqual([])
})

test('a program that a disk has lost comes from the other server', async () => {
  const worker = join(second.dataDirectory, 'worker')
  await until(
    'the files of images are noted',
    () =>
      [...new Bun.Glob('image-layers/*.json').scanSync({ cwd: worker, absolute: true })].some((list) =>
        readFileSync(list, 'utf8').includes('bin/busybox'),
      ),
    slowMs,
  )
  const programs = [
    ...new Bun.Glob('containerd/*.overlayfs/snapshots/*/fs/bin/busybox').scanSync({ cwd: worker, absolute: true }),
  ]
  expect(programs).not.toEqual([])
  for (const program of programs) truncateSync(program)
  await apply(manifest(scriptPod('scale', 'sleep 86400', { ...onSecond, mounts: [], written: '/bin/busybox' })))
  await runs('scale')
  expect(await second.logTail()).toContain('damaged image repaired from another node')
})
