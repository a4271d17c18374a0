/** One tenant fills a site's log with volumes and snapshots on a server of 1 GB, while another tenant deploys and serves. */
import '../lab/needs-root.ts'
import { expect, test } from 'bun:test'
import { writeFileSync } from 'node:fs'
import { Lab } from '../lab/lab.ts'
import { MemoryCgroup } from '../lab/memory-cgroup.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'
import { SmallDisk } from '../lab/small-disk.ts'
import { until } from '../lab/until.ts'

const small = { resources: { requests: { storage: '10Mi' } } }
const [volumesPerRound, snapshotsPerVolume, maxVolumes] = [10, 32, 260]

const snapshot = (name: string, persistentVolumeClaimName: string) => ({
  apiVersion: 'snapshot.storage.k8s.io/v1',
  kind: 'VolumeSnapshot',
  metadata: { name, labels: { of: persistentVolumeClaimName } },
  spec: { source: { persistentVolumeClaimName } },
})

test("a tenant's snapshots are refused before the site's log is full, and another tenant's volume still enters it", async () => {
  const cgroup = new MemoryCgroup(2 ** 30)
  const lab = await Lab.forTest('site-log')
  let disk: SmallDisk | undefined
  const server = await lab.publicServer('s1', 1, {
    images: ['busybox'],
    flags: ['--dht', 'none', '--site', 'shop'],
    // The disk is a sparse file, so the space that each volume reserves costs this machine nothing.
    async prepare({ dataDirectory }) {
      disk = await SmallDisk.mount(dataDirectory, 120_000)
    },
  })
  const as = (tenant: string, args: string[], stdin?: string): Promise<string> =>
    server.kubectl(['--kubeconfig', `${server.directory}/${tenant}`, '-n', tenant, ...args], { stdin })
  const create = (tenant: string, objects: object[]): Promise<string> =>
    as(tenant, ['create', '--validate=false', '-f', '-'], manifest(...objects))
  async function boot(): Promise<void> {
    await server.start()
    writeFileSync(cgroup.processesFile, `${server.pid}`)
    await server.ready(600_000)
  }
  async function deploy(name: string): Promise<void> {
    const options = { mounts: [{ name, mountPath: '/data' }], volumes: [claimed(name)], written: '/data/sold' }
    await create('quiet', [claim(name, small), scriptPod(name, 'echo 1 >/data/sold; exec sleep 9999', options)])
    await as('quiet', ['wait', '--for=condition=Ready', '--timeout=10m', `pod/${name}`])
    const volume = await as('quiet', ['get', `pvc/${name}`, '-o', 'jsonpath={.spec.volumeName}'])
    const inLog = '--for=jsonpath={.metadata.annotations.skein\\.local/site-log}'
    await server.kubectl(['wait', inLog, '--timeout=5m', `volumes.skein.local/${volume}`])
    expect(await as('quiet', ['exec', 'first', '--', 'cat', '/data/sold'])).toBe('1\n')
  }
  /** Returns the first refusal. */
  async function fillRound(first: number): Promise<string | undefined> {
    const names = Array.from({ length: volumesPerRound }, (_, at) => `v${first + at}`)
    const mounts = names.map((name) => ({ name, mountPath: `/${name}` }))
    const pod = scriptPod(`p${first}`, 'true', { mounts, volumes: names.map(claimed), restartPolicy: 'Never' })
    await create('noisy', [...names.map((name) => claim(name, small)), pod])
    await as('noisy', ['wait', '--for=jsonpath={.status.phase}=Succeeded', '--timeout=10m', `pod/p${first}`])
    const all = names.flatMap((name) =>
      Array.from({ length: snapshotsPerVolume }, (_, at) => snapshot(`${name}-${at}`, name)),
    )
    await create('noisy', all)
    const states = 'jsonpath={range .items[*]}{.status.readyToUse} {.status.error.message}{"\\n"}{end}'
    let lines: string[] = []
    const areDecided = async (): Promise<boolean> => {
      lines = (await as('noisy', ['get', 'volumesnapshots', '-l', `of in (${names})`, '-o', states])).trim().split('\n')
      return lines.length === all.length && lines.every((line) => /^true|has used its share/.test(line))
    }
    await until('each snapshot is taken or refused', areDecided, 900_000)
    return lines.find((line) => line.startsWith('false'))
  }
  try {
    await boot()
    await server.writeKubeconfig()
    await server.ask('volumes', 'definitions')
    for (const tenant of ['noisy', 'quiet']) {
      await server.kubectl(['create', 'namespace', tenant])
      await server.kubectl(['label', 'namespace', tenant, 'skein.local/site=shop'])
      writeFileSync(`${server.directory}/${tenant}`, await server.ask('kubeconfig', '--user', tenant))
      await server.kubectl(['-n', tenant, 'create', 'rolebinding', 'own', '--clusterrole=edit', `--user=${tenant}`])
    }
    await deploy('first')
    let refusal: string | undefined
    for (let count = 0; count < maxVolumes && !refusal; count += volumesPerRound) refusal = await fillRound(count)
    expect(refusal).toContain('the namespace noisy has used its share')
    await deploy('second')
    await create('quiet', [snapshot('own', 'first')])
    await as('quiet', ['wait', '--for=jsonpath={.status.readyToUse}=true', '--timeout=5m', 'volumesnapshot/own'])
    await server.end('SIGKILL')
    await boot()
    await deploy('third')
    expect(cgroup.kills).toBe(0)
  } finally {
    await server.powerOff()
    await disk?.detach()
    await lab.close()
    cgroup.remove()
  }
}, 5400_000)
