import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { mkdir } from 'node:fs/promises'
import { resolve } from 'node:path'
import { labNameOf, type Release, releases, seen } from '../fixtures/older-node/objects.ts'
import { output } from '../lab/command.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'

const fixtures = resolve(import.meta.dir, '../fixtures/older-node')
// The fixtures' volumes have absolute paths.
process.env.TMPDIR = '/tmp'

describe.each(Object.keys(releases) as Release[])('the data directory of a node of release %s', (release) => {
  let lab: Lab
  let server: Server

  /** As after the server's system was installed anew: only the data directory is left. */
  async function unpack({ dataDirectory }: Server): Promise<void> {
    await mkdir(dataDirectory, { mode: 0o700 })
    await output(['tar', '--no-same-owner', '-C', dataDirectory, '-xpzf', resolve(fixtures, release, 'data.tar.gz')])
  }

  beforeAll(async () => {
    await Lab.removeLeft(labNameOf(release))
    lab = await Lab.open(labNameOf(release))
    server = await lab.server('server-1', { flags: ['--dht', 'none'], images: ['busybox'], prepare: unpack })
    await server.up()
  }, 300_000)

  afterAll(async () => {
    await lab?.close()
  }, 300_000)

  test('opens whole: every object, and a pod with its volume', async () => {
    expect(await seen(server, release)).toMatchObject(await Bun.file(resolve(fixtures, release, 'seen.json')).json())
    await server.kubectl(['wait', '--for=condition=Ready', 'pod/keeper', '--timeout=60s'])
    expect(await server.kubectl(['exec', 'keeper', '--', 'cat', '/data/file'])).toBe('kept\n')
  }, 300_000)

  test('and the cluster goes on from there', async () => {
    const patch = ['patch', 'configmap', 'settings', '--namespace', 'shop', '--patch', '{"data":{"colour":"blau"}}']
    await server.kubectl(patch)
    await server.kubectl(['scale', 'deployment/web', '--namespace', 'shop', '--replicas=1'])
    await server.kubectl(['delete', 'pod/keeper', 'persistentvolumeclaim/data'])
    const after = await seen(server, release)
    expect(after['ConfigMap shop/settings']).toMatchObject({ data: { colour: 'blau', lines: 'one\ntwo' } })
    expect(Object.keys(after).filter((name) => /PersistentVolumeClaim|Pod default/.test(name))).toEqual([])
  }, 300_000)
})
