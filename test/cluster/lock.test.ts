import '../lab/needs-root.ts'
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { encryptionOf } from '../../agent/worker/host/fscrypt.ts'
import { createRecoveryKey } from '../../mesh/identity/recovery-key.ts'
import { describeIf } from '../lab/conditional.ts'
import { countOnDisk, hasFscrypt } from '../lab/encrypted-disk.ts'
import { LockedSite, markerManifest, markers, untilLines, untilStatus } from '../lab/locked-site.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

setDefaultTimeout(400_000)

describeIf(hasFscrypt, 'needs fscrypt')('two encrypted servers without an uplink', () => {
  let site: LockedSite
  let a: Server
  let b: Server

  beforeAll(async () => {
    site = await LockedSite.open('lock')
    a = await site.server('a', 2)
    b = await site.server('b', 3, { images: [] })
    await a.up()
    await b.start(['--join', await a.token()])
    await a.kubectl(['apply', '-f', '-'], { stdin: markerManifest('records', 'a', undefined, 'earlier') })
    await b.ready()
    await untilLines(a, 'records', 1)
  })

  afterAll(() => site?.close())

  test('no server is encrypted while one of them has the recovery key', async () => {
    const file = `${a.dataDirectory}/identity/recovery-key`
    for (const server of [a, b]) {
      const { stderr } = await site.withKey(server, ['lock', 'enable', 'manual'], readFileSync(file, 'utf8'))
      expect(stderr).toContain(`the recovery key is still in ${file} on a`)
    }
    site.recoveryKey = await a.takeRecoveryKey()
  })

  test('nothing is encrypted with a wrong recovery key, or a method that cannot work', async () => {
    const refusal = async (args: string[], key?: string) =>
      (await site.withKey(a, ['lock', 'enable', ...args], key)).stderr
    expect(await refusal(['neighbour'], createRecoveryKey().text)).toContain('not the current recovery key')
    expect(await refusal(['cluster'])).toContain('no full peer at another site')
    expect(await refusal(['file', '--key-file', `${a.dataDirectory}/key`])).toContain('same file system')
    expect(await a.ask('lock')).toContain('not encrypted')
  })

  test('a node in use keeps its volume, and its raw disk loses the clear text', async () => {
    expect(await countOnDisk(a.dataDirectory, ['volume-4711'])).not.toContain(0)
    expect(await site.enable(a, 'neighbour', '--no-wipe')).toContain('neighbour (b)')
    expect(await untilLines(a, 'records', 3)).toEqual(['volume-4711', 'stop', 'volume-4711'])
    expect(await a.kubectl(['logs', 'records'])).toContain('logged-4711')
    await a.kubectl(['apply', '-f', '-'], { stdin: markerManifest('later', 'a') })
    await site.enable(a, 'neighbour', '--no-wipe', '--node', 'b')
    await untilLines(a, 'later', 1)
  })

  test('a node unlocks after a power cut that left its neighbour with the share of an unfinished rotation', async () => {
    const shares = () => readFileSync(`${b.dataDirectory}/.skein-lock/shares.json`, 'utf8')
    const before = shares()
    // The trial then waits for its timeout.
    const rules = 'table ip test { chain out { type filter hook output priority 0; ip daddr 224.0.0.0/4 drop; }; }'
    await a.host.output(['nft', rules])
    const rotation = site.withKey(a, ['lock', 'rotate', '--no-wipe'])
    await until('b holds the new share', async () => shares() !== before)
    await a.powerOff()
    await rotation
    await a.start()
    await a.ready()
    await untilLines(a, 'records', 4)
  })

  test('a node in use gets a new disk key, and keeps its volume', async () => {
    const before = encryptionOf(a.dataDirectory).keyId
    const { stdout, stderr } = await site.withKey(a, ['lock', 'rotate', '--no-wipe'])
    expect(stdout + stderr).toContain('The disk key is replaced')
    expect(encryptionOf(a.dataDirectory).keyId).not.toBe(before)
    expect((await untilLines(a, 'records', 6)).slice(3)).toEqual(['volume-4711', 'stop', 'volume-4711'])
    expect(await a.kubectl(['logs', 'records'])).toContain('logged-4711')
  })

  // Its restart also returns the only vote to a, which the last test needs.
  test('the other node gets a new disk key by a remote command', async () => {
    const before = encryptionOf(b.dataDirectory).keyId
    const { stdout, stderr } = await site.withKey(a, ['lock', 'rotate', '--no-wipe', '--node', 'b'])
    expect(stdout + stderr).toContain('The disk key is replaced')
    expect(encryptionOf(b.dataDirectory).keyId).not.toBe(before)
  })

  test('one server stays locked alone, and both unlock together', async () => {
    for (const server of [a, b]) await server.powerOff()
    expect(await countOnDisk(a.dataDirectory, markers)).toEqual([0, 0, 0])
    await a.start()
    await untilStatus(a, 'no response on the local network')
    for (const args of [
      ['uninstall', '--state'],
      ['node', 'list'],
      ['backup', 'restore', a.kubeconfig],
    ])
      expect((await site.withKey(a, args)).stderr).toContain('encrypted and locked')
    await b.start()
    await b.ready()
    expect(await untilLines(a, 'records', 7)).toHaveLength(7)
  })

  test('a removed node needs the recovery key, and can be uninstalled', async () => {
    await b.powerOff()
    expect((await site.withKey(a, ['node', 'remove', 'b'])).stderr).toContain('only b unlocks the disk of a')
    await b.start()
    await untilStatus(b, 'no response on the local network')
    await untilStatus(a, 'unlock-method-fails')
    expect(await b.end('SIGTERM')).toBe(0)
    expect((await site.withKey(b, ['unlock'], createRecoveryKey().text)).stderr).toContain('does not unlock')
    expect((await site.withKey(b, ['unlock'])).stdout).toContain('is unlocked')
    rmSync(`${b.dataDirectory}/snapshots`, { recursive: true, force: true })
    await b.uninstall('--data', '--volumes')
    expect(readdirSync(b.dataDirectory)).toEqual(['lost+found'])
  })
})
