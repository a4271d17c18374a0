/** Revocation in a cut-off site, and across an upgrade from release 0.2.0. */
import { expect, setDefaultTimeout, test } from 'bun:test'
import { copyFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { openStream } from '../kubectl/open-stream.ts'
import { ClusterOfThree } from '../lab/cluster-of-three.ts'
import { messageOf } from '../lab/failure.ts'
import { builtExecutable } from '../lab/lab.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import type { Server } from '../lab/server.ts'
import { playAutonomyScene } from '../lab/sites/autonomy-scene.ts'
import { Shop } from '../lab/sites/shop.ts'
import { until } from '../lab/until.ts'

setDefaultTimeout(900_000)

const previous = await releaseExecutable('0.2.0')

test("a revocation in a cut-off site ends a watch on the site's branch, and is committed after the merge", async () => {
  const shop = await Shop.open('userssite')
  const whileCut = async (server: Server) => {
    const path = join(server.directory, 'ann')
    await Bun.write(path, await server.ask('kubeconfig', '--user', 'ann', '--group', 'system:masters'))
    const get = ['kubectl', '--kubeconfig', path, '--context=site', '-n', 'retail', 'get', 'pods']
    const watch = await openStream(server.host.command([...get, '--watch']))
    expect(await server.ask('user', 'revoke', 'ann')).toContain('not committed yet')
    await watch.exited
    expect((await server.host.run(get)).stderr).toContain('logged in')
  }
  try {
    await shop.start()
    await playAutonomyScene(shop, { whileCut })
    await until('the office knows', async () =>
      /ann +system:masters +revoked/.test(await shop.office.ask('user', 'list')),
    )
  } finally {
    await shop.close()
  }
})

test('old kubeconfigs work across an upgrade, and can be revoked once it is complete', async () => {
  const cluster = await ClusterOfThree.open('usersold', { executable: previous, images: [] })
  const [s1, s2, s3] = cluster.servers as [Server, Server, Server]
  const upgrade = async (server: Server) => {
    await server.end('SIGTERM')
    await rm(server.executable)
    await copyFile(builtExecutable, server.executable)
    await server.start()
    await cluster.whole()
  }
  try {
    for (const server of [s1, s2]) await upgrade(server)
    await s1.kubectl(['get', 'nodes'])
    await Bun.write(s3.kubeconfig, await s1.ask('kubeconfig'))
    await s3.kubectl(['get', 'nodes'])
    await until('both are listed', async () => /unrecorded.*active/s.test(await s2.ask('user', 'list')))
    await s3.ask('log')
    expect(await messageOf(s2.ask('user', 'revoke', 'admin'))).toContain('s3')
    await upgrade(s3)
    await until('the revocation is accepted', () => s2.ask('user', 'revoke', 'admin').then(Boolean, () => false))
    for (const server of cluster.servers)
      expect(await messageOf(server.kubectl(['get', 'nodes']))).toContain('logged in')
    await s1.writeKubeconfig()
    await s1.kubectl(['get', 'nodes'])
  } finally {
    await cluster.close()
  }
})
