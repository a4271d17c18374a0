/** Revocation in a cut-off site. */
import { expect, setDefaultTimeout, test } from 'bun:test'
import { join } from 'node:path'
import { openStream } from '../kubectl/open-stream.ts'
import type { Server } from '../lab/server.ts'
import { playAutonomyScene } from '../lab/sites/autonomy-scene.ts'
import { Shop } from '../lab/sites/shop.ts'
import { until } from '../lab/until.ts'

setDefaultTimeout(900_000)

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
