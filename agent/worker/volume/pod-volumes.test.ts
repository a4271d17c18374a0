import '../../../test/lab/needs-root.ts'
import { afterAll, beforeAll, describe, expect, jest, test } from 'bun:test'
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statfsSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Client } from '../../../api/client/client.ts'
import { type LocalApi, startLocalApi } from '../../../api/local/local-api.ts'
import {
  configmaps,
  namespaces,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
  secrets,
  serviceaccounts,
} from '../../../api/schema/generated/resources.ts'
import type { Pod, PodSecurityContext, Volume } from '../../../api/schema/generated/types/core-v1.ts'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../mesh/store/test/memory.ts'
import { serveTokens } from '../../../test/fixtures/service-account-tokens.ts'
import { KubeletDirectory } from '../plugin/kubelet-directory.ts'
import { ServiceAccountTokens } from './driver/service-account-token.ts'
import { writeAtomically } from './filesystem/atomic-writer.ts'
import { bindSubPath, releaseSubPath } from './filesystem/sub-path.ts'
import { volumeFor } from './local-path/provisioner.ts'
import { containerMounts } from './mounts.ts'
import { PodVolumes } from './pod-volumes.ts'
import { applyFsGroupOnce } from './volume-group.ts'

if (process.env.SKEIN_MOUNT_NAMESPACE !== '1') {
  test('volumes of pods, in a mount namespace of its own', async () => {
    const again = [process.execPath, 'test', '--timeout=100000', import.meta.path]
    const command = ['unshare', '--mount', '--propagation', 'private', ...again]
    const env = { ...process.env, SKEIN_MOUNT_NAMESPACE: '1' }
    const child = Bun.spawn(command, { stdout: 'pipe', stderr: 'pipe', env })
    const [stdout, stderr, exitCode] = await Promise.all([child.stdout.text(), child.stderr.text(), child.exited])
    if (exitCode !== 0) console.error(stdout + stderr)
    expect(exitCode).toBe(0)
  }, 120_000)
} else {
  describe('on a data directory behind a link', () => {
    const disk = mkdtempSync(join(tmpdir(), 'skein-volumes-'))
    const link = `${disk}-link`
    let api: LocalApi
    let client: Client
    let volumes: PodVolumes
    const running: Pod[] = []
    const runningPods = () => running

    const open = () => {
      const tokens = new ServiceAccountTokens(client, systemClock)
      const kubelet = new KubeletDirectory(link, undefined)
      const node = { nodeName: 'one', nodeKey: 'new', events: { record() {} }, clock: systemClock, log: silentLogger }
      volumes = new PodVolumes({ directory: join(link, 'pods'), client, tokens, kubelet, runningPods, ...node })
    }

    beforeAll(async () => {
      symlinkSync(disk, link)
      const store = new MemoryStore({ clock: systemClock })
      api = await startLocalApi({ store, clock: systemClock, log: silentLogger, peer: 'p' })
      serveTokens(api, systemClock)
      client = api.client('system:masters')
      await client
        .resource(namespaces)
        .create({ metadata: { name: 'default' } })
        .catch(() => {})
      await client.resource(secrets, 'default').create({ metadata: { name: 'word' }, stringData: { word: 'hush' } })
      await client.resource(serviceaccounts, 'default').create({ metadata: { name: 'default' } })
      await client.resource(configmaps, 'default').create({ metadata: { name: 'open' }, data: { word: 'loud' } })
      open()
    })

    afterAll(async () => {
      await api.stop()
      rmSync(link)
      rmSync(disk, { recursive: true })
    })

    const podWith = (uid: string, ...list: Volume[]): Pod => ({
      metadata: { name: uid, namespace: 'default', uid },
      spec: { containers: [], volumes: list },
    })
    const prepare = (pod: Pod) => volumes.prepare(pod, { podIPs: [], hostIPs: [], allocatable: { memory: '1Gi' } })
    const isInMemory = (path: string) => statfsSync(path).type === 0x01021994

    test('volumes that would be too large together are refused before a file is written', async () => {
      const key = 'x'.repeat(1_000_000)
      await client.resource(configmaps, 'default').create({ metadata: { name: 'large' }, data: { key } })
      await client.resource(secrets, 'default').create({ metadata: { name: 'large' }, stringData: { key } })
      const many = <T>(count: number, make: (name: string) => T) =>
        Array.from({ length: count }, (_, n) => make(`n${n}`))
      const items = many(70, (path) => ({ key: 'key', path }))
      const annotations = many(300, (path) => ({ path, fieldRef: { fieldPath: 'metadata.annotations' } }))
      const cases: Volume[][] = [
        [{ name: 'v', configMap: { name: 'large', items } }],
        many(70, (name) => ({ name, secret: { secretName: 'large' } })),
        [{ name: 'v', projected: { sources: many(70, () => ({ secret: { name: 'large' } })) } }],
        [{ name: 'v', projected: { sources: many(300, (path) => ({ serviceAccountToken: { path } })) } }],
        [{ name: 'v', downwardAPI: { items: annotations } }],
      ]
      for (const list of cases) {
        const pod = podWith('large', ...list)
        pod.metadata!.annotations = { a: key.slice(0, 250_000) }
        expect(await prepare(pod).catch(String)).toContain('would exceed the limit of 67108864 bytes')
        expect(existsSync(volumes.directoryOf('large'))).toBe(false)
      }
      const paths = await prepare(
        podWith('large', { name: 'v', configMap: { name: 'large', items: items.slice(0, 3) } }),
      )
      expect(readFileSync(join(paths.get('v')!.path, 'n2'), 'utf8')).toBe(key)
      await volumes.release('large')
    })

    test("a pod's end takes none of the files that it had by subPath", async () => {
      const people = join(disk, 'people')
      mkdirSync(join(people, 'one/two'), { recursive: true })
      for (const file of ['top', 'one/file', 'one/two/file']) writeFileSync(join(people, file), 'kept')
      const paths = await prepare(podWith('ends', { name: 'people', hostPath: { path: people } }))
      const target = join(volumes.directoryOf('ends'), 'volume-subpaths/people/main/0-0')
      await bindSubPath(paths.get('people')!.path, 'one', target)
      expect(readdirSync(target).sort()).toEqual(['file', 'two'])
      await volumes.release('ends').catch(() => {})
      expect(readdirSync(people, { recursive: true }).sort()).toEqual([
        'one',
        'one/file',
        'one/two',
        'one/two/file',
        'top',
      ])
      expect(await volumes.podUids()).toEqual([])
    })

    test('a disk within a volume stays mounted there, also where mounts are shared', async () => {
      const people = join(disk, 'shared')
      const run = (...command: string[]) => expect(Bun.spawnSync(command).exitCode).toBe(0)
      mkdirSync(people)
      run('mount', '--bind', people, people)
      run('mount', '--make-shared', people)
      mkdirSync(join(people, 'one/disk'), { recursive: true })
      run('mount', '-t', 'tmpfs', 'none', join(people, 'one/disk'))
      writeFileSync(join(people, 'one/disk/file'), 'kept')
      const file = () => readFileSync(join(people, 'one/disk/file'), 'utf8')
      const paths = await prepare(podWith('sharing', { name: 'people', hostPath: { path: people } }))
      const targets = join(volumes.directoryOf('sharing'), 'volume-subpaths/people/main')
      for (const run of ['0-0', '1-0']) {
        await bindSubPath(paths.get('people')!.path, 'one', join(targets, run))
        expect(readFileSync(join(targets, run, 'disk/file'), 'utf8')).toBe('kept')
      }
      releaseSubPath(join(targets, '0-0'))
      expect(file()).toBe('kept')
      await volumes.release('sharing')
      expect(file()).toBe('kept')
      run('umount', '--recursive', people)
    })

    test('a mount that is read-only all the way down is so on a disk within it, until its container is gone', async () => {
      const people = join(disk, 'frozen')
      mkdirSync(join(people, 'disk'), { recursive: true })
      expect(Bun.spawnSync(['mount', '-t', 'tmpfs', 'none', join(people, 'disk')]).exitCode).toBe(0)
      const pod = podWith('frozen', { name: 'people', hostPath: { path: people } })
      const settings = {
        attempt: 0,
        directory: volumes.directoryOf('frozen'),
        volumes: await prepare(pod),
        environment: new Map(),
        podIPs: [],
        name: { hostname: 'frozen' },
      }
      const pathOf = async (recursiveReadOnly?: string) => {
        const volumeMounts = [{ name: 'people', mountPath: '/people', readOnly: true, recursiveReadOnly }]
        return (await containerMounts(pod, { name: 'main', volumeMounts }, settings))[0]!.hostPath!
      }
      expect(await pathOf()).toBe(people)
      for (const mode of ['Enabled', 'IfPossible']) {
        const path = await pathOf(mode)
        expect(() => writeFileSync(join(path, 'disk/file'), '')).toThrow('EROFS')
      }
      writeFileSync(join(people, 'disk/file'), 'kept')
      await volumes.release('frozen')
      expect(readFileSync(join(people, 'disk/file'), 'utf8')).toBe('kept')
      Bun.spawnSync(['umount', join(people, 'disk')])
    })

    test.each([
      [undefined, undefined, 1024],
      ['128Mi', undefined, 128],
      ['128Mi', '4Mi', 4],
      ['128Mi', '256Mi', 128],
    ])(
      'with a memory limit of %p and a sizeLimit of %p, a volume in memory has %d MiB',
      async (memory, sizeLimit, mib) => {
        const pod = podWith('sized', { name: 'm', emptyDir: { medium: 'Memory', sizeLimit } })
        pod.spec!.containers = [{ name: 'main', resources: { limits: memory ? { memory } : {} } }]
        const { blocks, bsize } = statfsSync((await prepare(pod)).get('m')!.path)
        await volumes.release('sized')
        expect(blocks * bsize).toBe(mib * 2 ** 20)
      },
    )

    test('a volume in memory keeps its files when the agent starts again', async () => {
      const pod = podWith('memory', { name: 'm', emptyDir: { medium: 'Memory', sizeLimit: '1Mi' } })
      const path = (await prepare(pod)).get('m')!.path
      writeFileSync(join(path, 'file'), 'kept')
      open()
      expect((await prepare(pod)).get('m')!.path).toBe(path)
      expect(isInMemory(path)).toBe(true)
      expect(readFileSync(join(path, 'file'), 'utf8')).toBe('kept')
      await volumes.release('memory')
    })

    test('secrets lie in memory, alone and projected; what everybody may read lies on the disk', async () => {
      const pod = podWith(
        'secrets',
        { name: 'secret', secret: { secretName: 'word' } },
        { name: 'projected', projected: { sources: [{ secret: { name: 'word' } }] } },
        { name: 'open', configMap: { name: 'open' } },
      )
      for (let start = 0; start < 2; start++) {
        const paths = await prepare(pod)
        const texts = [...paths.values()].map(({ path }) => readFileSync(join(path, 'word'), 'utf8'))
        expect(texts).toEqual(['hush', 'hush', 'loud'])
        expect([...paths.values()].map(({ path }) => isInMemory(path))).toEqual([true, true, isInMemory(disk)])
        open()
      }
      await volumes.release('secrets')
      expect(existsSync(volumes.directoryOf('secrets'))).toBe(false)
    })

    test('what an older build wrote to the disk stays while a container reads it, and then is gone from it', async () => {
      const pod = podWith('older', { name: 'secret', secret: { secretName: 'word' } })
      const path = join(disk, 'pods/older/volumes/secret')
      await writeAtomically(path, [{ path: 'word', content: Buffer.from('before'), mode: 0o644 }])
      // As a container has it: mounted in a namespace of its own.
      const script = 'mount --bind "$1" /mnt && echo ready && read line && cat /mnt/word'
      const container = Bun.spawn(['unshare', '--mount', '--propagation', 'private', 'sh', '-c', script, 'sh', path], {
        stdin: 'pipe',
        stdout: 'pipe',
        stderr: 'inherit',
      })
      const reader = container.stdout.getReader()
      await reader.read()
      await prepare(pod)
      expect(isInMemory(path)).toBe(isInMemory(disk))
      container.stdin.write('\n')
      container.stdin.end()
      expect(Buffer.from((await reader.read()).value!).toString()).toBe('hush')
      await container.exited
      await prepare(pod)
      expect(isInMemory(path)).toBe(true)
      expect(readFileSync(join(path, 'word'), 'utf8')).toBe('hush')
      Bun.spawnSync(['umount', path])
      expect(readdirSync(path)).toEqual([])
      await volumes.release('older')
    })

    const readers: [string, PodSecurityContext, [uid: number, gid: number, mode: number]][] = [
      ['a user', { runAsUser: 1000 }, [1000, 0, 0o600]],
      ['a group', { fsGroup: 10000 }, [0, 10000, 0o640]],
      ['both', { runAsUser: 1000, fsGroup: 10000 }, [1000, 10000, 0o640]],
      ['nobody', {}, [0, 0, 0o644]],
    ]
    test.each(readers)('a token can be read by who runs the pod, where it names %s', async (_, context, expected) => {
      const made = await client.resource(pods, 'default').create({
        metadata: { generateName: 'reader-' },
        spec: { containers: [{ name: 'main', image: 'i' }], securityContext: context },
      })
      const token = { projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } }
      const paths = await prepare({ ...made, spec: { ...made.spec!, volumes: [{ name: 'own', ...token }] } })
      const { uid, gid, mode } = statSync(join(paths.get('own')!.path, 'token'))
      expect([uid, gid, mode & 0o7777]).toEqual(expected)
      await volumes.release(made.metadata!.uid!)
    })

    test('a local volume gets the fsGroup of each new pod, unless a running pod has its present group', async () => {
      const path = join(disk, 'local')
      mkdirSync(path, { mode: 0o755 })
      writeFileSync(join(path, 'file'), '', { mode: 0o600 })
      const claims = client.resource(persistentvolumeclaims, 'default')
      const claimSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, volumeName: 'l' }
      const claim = await claims.create({ metadata: { name: 'local' }, spec: claimSpec })
      await claims.patch('local', { status: { phase: 'Bound' } }, { type: 'merge' }, 'status')
      const terms = [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'Exists' }] }]
      await client.resource(persistentvolumes).create({
        metadata: { name: 'l' },
        spec: {
          accessModes: ['ReadWriteOnce'],
          capacity: { storage: '1Gi' },
          local: { path },
          nodeAffinity: { required: { nodeSelectorTerms: terms } },
          claimRef: { namespace: 'default', name: 'local', uid: claim.metadata!.uid },
        },
      })
      /** The group and mode of a private file after the pod's volumes are prepared. */
      const start = async (uid: string, fsGroup: number, { isRunning = true } = {}) => {
        chmodSync(join(path, 'file'), 0o600)
        const pod = podWith(uid, { name: 'v', persistentVolumeClaim: { claimName: 'local' } })
        pod.spec!.securityContext = { fsGroup }
        await prepare(pod)
        if (isRunning) running.push(pod)
        const { gid, mode } = statSync(join(path, 'file'))
        return [gid, mode & 0o777]
      }
      expect(await start('stopped', 3000, { isRunning: false })).toEqual([3000, 0o660])
      expect(await start('stopped', 3000, { isRunning: false })).toEqual([3000, 0o600])
      expect(await start('replacement', 3000)).toEqual([3000, 0o660])
      expect(await start('neighbour', 3000)).toEqual([3000, 0o600])
      expect(await start('backup', 4000)).toEqual([3000, 0o600])
      // Only the backup keeps running. It never had the volume's group, so it holds nobody back.
      for (const { metadata } of running.splice(0, 2)) await volumes.release(metadata!.uid!)
      expect(await start('restarted', 3000)).toEqual([3000, 0o660])
      for (const uid of ['stopped', ...running.splice(0).map(({ metadata }) => metadata!.uid!)])
        await volumes.release(uid)
    })

    test('a slow change of the group is reported, and a finished one is not', async () => {
      const reasons: string[] = []
      const node = { nodeName: 'one', events: { record: ({ reason }: { reason: string }) => reasons.push(reason) } }
      const path = mkdtempSync(join(disk, 'slow-'))
      const apply = (uid: string) => {
        const pod = { metadata: { uid }, spec: { containers: [], securityContext: { fsGroup: 3000 } } }
        return applyFsGroupOnce(pod, { name: 'v', path }, path, node)
      }
      jest.useFakeTimers()
      try {
        await apply('fast')
        const slow = apply('slow')
        jest.advanceTimersByTime(10_000)
        await slow
      } finally {
        jest.useRealTimers()
      }
      expect(reasons).toEqual(['VolumePermissionChangeInProgress'])
    })

    test('a bound local-path volume does not mount while its folder is missing', async () => {
      const path = join(disk, 'missing')
      const claims = client.resource(persistentvolumeclaims, 'default')
      const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
      const claim = await claims.create({ metadata: { name: 'missing' }, spec })
      const volume = await client.resource(persistentvolumes).create(volumeFor(claim, 'one', path, 'Delete'))
      await claims.patch('missing', { spec: { volumeName: volume.metadata!.name } }, { type: 'merge' })
      await claims.patch('missing', { status: { phase: 'Bound' } }, { type: 'merge' }, 'status')
      const pod = podWith('missing', { name: 'v', persistentVolumeClaim: { claimName: 'missing' } })
      expect(await prepare(pod).then(() => 'mounted', String)).toContain('Check that the disk is mounted')
      expect(existsSync(path)).toBe(false)
      mkdirSync(path)
      expect((await prepare(pod)).get('v')!.path).toBe(path)
      await volumes.release('missing')
    })

    test('a Compose service waits for a bind mount that an earlier server of this name has backed up', async () => {
      const path = join(disk, 'project-data')
      const labels = { 'skein.local/compose-project': 'default' }
      const annotations = { 'skein.local/bind-mount': 'project', 'skein.local/last-backup': '2030-01-01T00:00:00Z' }
      const claim = {
        metadata: { namespace: 'default', name: 'bind..data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
      }
      const records = client.resource(persistentvolumes)
      await records.create({
        metadata: { name: 'bind', labels, annotations },
        spec: volumeFor(claim, 'one', path, 'Retain').spec,
      })
      const setHolder = (key: string) =>
        records.patch('bind', { metadata: { annotations: { 'skein.local/backup-holder': key } } }, { type: 'merge' })
      const mount = (hostPath: string) => {
        const pod = podWith('service', { name: 'v', hostPath: { path: hostPath } })
        return prepare({ ...pod, metadata: { ...pod.metadata, labels } }).then(() => 'mounted', String)
      }
      await setHolder('former')
      for (const one of [path, join(path, 'below')]) expect(await mount(one)).toContain('restore default/bind..data')
      expect(existsSync(path)).toBe(false)
      mkdirSync(path)
      expect(await mount(path)).toContain('has no data on this server')
      writeFileSync(join(path, 'copied-by-hand'), '')
      expect(await mount(path)).toBe('mounted')
      rmSync(path, { recursive: true })
      await setHolder('new')
      expect(await mount(path)).toBe('mounted')
      await volumes.release('service')
    })

    test('a claim does not get a volume that is bound to another', async () => {
      const path = join(disk, 'bound')
      mkdirSync(path)
      const claimSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, volumeName: 'v' }
      const claims = client.resource(persistentvolumeclaims, 'default')
      const make = async (name: string) => {
        const claim = await claims.create({ metadata: { name }, spec: claimSpec })
        await claims.patch(name, { status: { phase: 'Bound' } }, { type: 'merge' }, 'status')
        return claim.metadata!.uid
      }
      const [owner] = [await make('owner'), await make('thief')]
      await client.resource(persistentvolumes).create({
        metadata: { name: 'v' },
        spec: {
          accessModes: ['ReadWriteOnce'],
          capacity: { storage: '1Gi' },
          hostPath: { path },
          claimRef: { namespace: 'default', name: 'owner', uid: owner },
        },
      })
      const using = (claimName: string) => podWith(claimName, { name: 'v', persistentVolumeClaim: { claimName } })
      expect((await prepare(using('owner'))).get('v')!.path).toBe(path)
      expect(await prepare(using('thief')).catch(String)).toContain('persistent volume v is not bound to')
    })
  })
}
