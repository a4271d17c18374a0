/** Takes each recorded data directory through everything of feature level 6, on a real node. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from 'bun:test'
import { copyFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { output } from '../lab/command.ts'
import { testIf } from '../lab/conditional.ts'
import { hasFscrypt, mountEncryptable, unmountUnlocked } from '../lab/encrypted-disk.ts'
import { Lab } from '../lab/lab.ts'
import { filesWithMarker } from '../lab/marker-search.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

setDefaultTimeout(300_000)

/** Also the value of a Secret in the directories of `older-node`. */
const password = 'correct horse'
const equipment = { flags: ['--dht', 'none', '--eviction-hard', 'none'], images: ['busybox' as const] }

describe.each([
  { archive: 'release-0.1/whole', name: 'server-7' },
  { archive: 'release-0.1/cleared', name: 'server-7' },
  { archive: 'older-node/0.1/data', name: 'server-1', labName: 'node-0.1', hasPod: true },
  { archive: 'older-node/0.2/data', name: 'server-1', labName: 'node-0.2', hasPod: true },
  { archive: 'level-5/data', name: 'server-1', labName: 'level-5' },
])('$archive', ({ archive, name, labName = 'old-keys', hasPod }) => {
  let lab: Lab
  let server: Server
  let secretsBefore: string
  const pathOf = (file: string) => join(server.directory, file)
  const secretsOn = (node: Server) =>
    node.kubectl([
      'get',
      'secrets',
      '-A',
      '--field-selector',
      'metadata.name=password',
      '-o',
      'jsonpath={..uid} {..data}',
    ])
  const exposed = () =>
    ['operations', 'view'].flatMap((folder) => filesWithMarker(join(server.dataDirectory, folder), password))
  const hasAccess = async (user: string) =>
    (await server.host.run(['kubectl', '--kubeconfig', pathOf(user), 'get', '--raw=/api'])).exitCode === 0

  beforeAll(async () => {
    // Volumes are found by their paths, which contain the name of the lab.
    await Lab.removeLeft(labName)
    lab = await Lab.open(labName)
    const prepare = async (node: Server) => {
      server = node
      node.disk = await mountEncryptable(node.dataDirectory, 3000)
      const file = resolve(import.meta.dir, `../fixtures/${archive}.tar.gz`)
      await output(['tar', '--no-same-owner', '-C', node.dataDirectory, '-xpzf', file])
    }
    await lab.publicServer(name, 1, { ...equipment, prepare })
    await server.up()
    await server.kubectl(['create', 'secret', 'generic', 'password', `--from-literal=password=${password}`])
    secretsBefore = await secretsOn(server)
  })

  afterAll(async () => {
    const { disk } = server
    server.disk = undefined
    await server.powerOff()
    await unmountUnlocked(server.dataDirectory)
    await disk?.detach()
    await lab.close()
  })

  test('a user is revoked', async () => {
    for (const user of ['alice', 'bob']) await Bun.write(pathOf(user), await server.ask('kubeconfig', '--user', user))
    await server.ask('user', 'revoke', 'alice')
    expect([await hasAccess('alice'), await hasAccess('bob')]).toEqual([false, true])
  })

  test('Secrets are encrypted, and their history can be erased', async () => {
    await server.ask('secrets', 'encrypt', '--forget-history')
    expect([await secretsOn(server), exposed()]).toEqual([secretsBefore, []])
  })

  if (hasPod)
    test('the confirmation adds a recovery key, and an earlier copy of the keyring still restores', async () => {
      copyFileSync(join(server.dataDirectory, 'identity/keyring.json'), pathOf('keyring'))
      await server.ask('backup', 'take')
      expect(await server.ask('keys', 'status')).toMatch(/Recovery key: +none/)
      await server.ask('upgrade', 'confirm')
      await until('the key is added', async () => /Recovery key: +yes/.test(await server.ask('keys', 'status')))
      await Bun.write(pathOf('added-key'), await server.takeRecoveryKey())
      const [{ name: newest }] = JSON.parse(await server.ask('backup', 'take', '--output', 'json')).snapshots
      for (const key of ['added-key', 'keyring']) {
        const spare = await lab.server(`by-${key}`, { images: [] })
        const from = [join(server.dataDirectory, 'snapshots'), '--recovery-key-file', pathOf(key)]
        expect(await spare.ask('backup', 'restore', ...from, '--name', 'spare')).toContain(newest.slice(0, 15))
      }
    })

  test('the keys are rotated, and Secrets are re-encrypted', async () => {
    await server.ask('keys', 'rotate', '--recovery-key-file', pathOf('recovery-key'))
    await server.ask('keys', 'retire')
    await until('all Secrets have the new key', async () =>
      /are encrypted with key 2/.test(await server.ask('secrets', 'status')),
    )
    expect(await secretsOn(server)).toBe(secretsBefore)
  })

  testIf(hasFscrypt, 'needs fscrypt')('the disk is locked, and opens after a power cut', async () => {
    // Skein accepts an existing key file on the system disk, but does not create one there.
    await Bun.write(pathOf('disk-key'), crypto.getRandomValues(new Uint8Array(32)))
    const command = ['lock', 'enable', 'file', '--key-file', pathOf('disk-key'), '--data-dir', server.dataDirectory]
    const stdin = await server.takeRecoveryKey()
    expect(await server.skein(command, { stdin, timeoutMs: 240_000 })).toMatchObject({ exitCode: 0 })
    await server.powerOff()
    await server.up()
    expect([await secretsOn(server), await hasAccess('alice'), await hasAccess('bob')]).toEqual([
      secretsBefore,
      false,
      true,
    ])
  })

  test('an edge node and a full peer join', async () => {
    const edge = await lab.publicServer('edge', 2, equipment)
    await edge.start(['--join', await server.token('--edge')])
    const peer = await lab.publicServer('peer', 3, equipment)
    await peer.up(['--join', await server.token()])
    await edge.ready()
    expect(await secretsOn(peer)).toBe(secretsBefore)
  })

  if (!hasPod) return
  test('the pod still has its volume', async () => {
    const read = () => server.kubectl(['exec', 'keeper', '--', 'cat', '/data/file']).catch(() => '')
    await until('the pod reads its file', async () => (await read()) === 'kept\n')
  })
})
