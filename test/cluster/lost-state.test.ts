import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { appendFileSync, cpSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { makeImages } from '../fixtures/images/make.ts'
import { run } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { SmallDisk } from '../lab/small-disk.ts'

const limitMs = 600_000

describe('a single node whose state is missing', () => {
  let lab: Lab
  let server: Server
  const inData = (name: string) => join(server.dataDirectory, name)
  const aside = (name: string) => join(server.directory, `aside-${name.replaceAll('/', '-')}`)

  beforeAll(async () => {
    lab = await Lab.forTest('lost-state')
    server = await lab.publicServer('s1', 1, { images: [] })
    await server.up()
    await server.kubectl(['create', 'configmap', 'precious'])
    await server.ask('images', 'import', makeImages(['busybox'])[0]!)
    await server.ask('backup', 'take')
    await server.end('SIGTERM')
  }, limitMs)

  afterAll(() => lab?.close(), limitMs)

  /** The last words of a start that has to fail. */
  async function refusal(): Promise<string> {
    await server.start()
    expect(await server.ended(60_000)).toBe(1)
    return (await server.logTail()).split('\n').findLast((line) => line.startsWith('skein: '))!
  }

  test.each([
    [['operations', 'view'], "the cluster's log in"],
    [['operations'], "the cluster's log in"],
    // As a node of a release without records has it.
    [['operations', 'view', 'node-record.json'], "the cluster's log in"],
    [['identity', 'node-record.json'], 'identity/keyring.json and identity/place.json are missing'],
    [['identity', 'operations', 'view'], 'identity/keyring.json and identity/place.json are missing'],
    [['identity/place.json'], 'identity/place.json is missing'],
    [['identity/keyring.json'], 'identity/keyring.json is missing'],
    [['identity/node.json'], 'identity/node.json is missing'],
  ])(
    'without %j it stops with advice',
    async (names, reason) => {
      for (const name of names) renameSync(inData(name), aside(name))
      try {
        const said = await refusal()
        expect(said).toContain(reason)
        expect(said).toContain('skein uninstall --state')
      } finally {
        for (const name of names) {
          rmSync(inData(name), { recursive: true, force: true })
          renameSync(aside(name), inData(name))
        }
      }
    },
    limitMs,
  )

  test(
    'on an empty mount point it stops, and writes nothing there',
    async () => {
      renameSync(server.dataDirectory, aside('all'))
      mkdirSync(server.dataDirectory)
      try {
        expect(await refusal()).toContain('held node s1 of cluster skein')
        expect(readdirSync(server.dataDirectory)).toEqual([])
      } finally {
        rmSync(server.dataDirectory, { recursive: true })
        renameSync(aside('all'), server.dataDirectory)
      }
    },
    limitMs,
  )

  test(
    'with its log back it has everything, even without view and records; commands find it through the configuration',
    async () => {
      for (const path of [inData('view'), inData('node-record.json'), server.configDirectory]) {
        rmSync(path, { recursive: true })
      }
      mkdirSync(server.configDirectory)
      const settings = `\uFEFFdata-dir: ${server.dataDirectory}\r\nname: s1\r\nlisten: [127.0.0.1:6443, 127.0.0.1:7443]\r\n`
      writeFileSync(join(server.configDirectory, 'config.yaml'), settings)
      await server.up()
      expect(await server.kubectl(['get', 'configmap', 'precious', '--output=name'])).toBe('configmap/precious\n')
      expect(await server.kubectl(['--server=https://127.0.0.1:7443', 'get', '--raw=/readyz'])).toBe('ok')
      expect((await server.skein(['kubeconfig'])).stdout).toContain('client-key-data')
      expect((await server.skein(['node', 'list'])).stdout).toContain('s1')
      expect(existsSync(inData('node-record.json'))).toBe(true)
      expect(readdirSync(join(server.configDirectory, 'nodes'))).toHaveLength(1)
      await server.end('SIGTERM')
    },
    limitMs,
  )

  test(
    'the documented restore keeps images, the audit log and the key to the snapshots',
    async () => {
      writeFileSync(inData('images/notes.txt'), 'kept')
      const told = await server.uninstall('--state')
      const [keyring] = /\S+keyring-\w+\.json/.exec(told)!
      const restored = await server.skein(['backup', 'restore', inData('snapshots'), '--recovery-key-file', keyring])
      expect(restored).toMatchObject({ exitCode: 0, stdout: expect.stringContaining(server.dataDirectory) })
      expect(restored.stderr).toContain('revoked after this backup')
      await server.up()
      expect(await server.kubectl(['get', 'configmap', 'precious', '--output=name'])).toBe('configmap/precious\n')
      expect(await server.ask('audit')).toContain('create configmaps default/precious')
      expect(existsSync(inData('images/notes.txt'))).toBe(true)
      const pod = ['imported', '--image=skein.local/busybox:1', '--image-pull-policy=Never', '--restart=Never']
      await server.kubectl(['run', ...pod, '--command', '--', 'true'])
      await server.kubectl(['wait', '--for=jsonpath={.status.phase}=Succeeded', 'pod/imported', '--timeout=170s'])
    },
    limitMs,
  )

  test(
    'a restored node stops without its log too',
    async () => {
      await server.end('SIGTERM')
      for (const name of ['operations', 'view']) {
        renameSync(inData(name), aside(name))
        expect(await refusal()).toContain('skein uninstall --state')
      }
    },
    limitMs,
  )

  test(
    'it can be removed while the disk of its configuration is full',
    async () => {
      const directory = server.configDirectory
      renameSync(directory, aside('etc'))
      const disk = await SmallDisk.mount(directory, 8)
      try {
        cpSync(aside('etc'), directory, { recursive: true })
        appendFileSync(join(directory, 'config.yaml'), 'recovery-key-file: /root/key\n')
        await disk.fill()
        // A disk this small has blocks of 1 KiB.
        await run(['dd', 'if=/dev/zero', `of=${join(directory, 'rest')}`, 'bs=1k', 'conv=fsync'])
        expect(await server.uninstall('--state')).toContain('remove recovery-key-file')
        expect(existsSync(inData('identity'))).toBe(false)
      } finally {
        await disk.unmount()
      }
    },
    limitMs,
  )
})
