import { expect, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ApiError } from '../../../../../api/object/api-error.ts'
import { createSigningKey, signRelease } from '../../../../../test/fixtures/signed-release.ts'
import { startLaptop } from '../../../../../test/kubectl/laptop.ts'
import { SimulatedCluster } from '../../../../control/test/cluster.ts'
import { handle } from '../../../../framework/admin-rpc.ts'
import { uploadsIn } from '../../../../framework/upload/receive.ts'
import { measureFile } from '../../../../release/manifest.ts'
import { startUpgradeCall, trustCall, upgradeStatusCall } from '../model/rpc.ts'
import { changeTrust, startUpgrade } from '../rollout/admin.ts'
import { isStored } from '../switch/executables.ts'
import { simulatedContext } from '../test/simulated-context.ts'

test('a trusted release is uploaded once, audited, and followed through a restart', async () => {
  await using laptop = await startLaptop()
  const cluster = await SimulatedCluster.start()
  await using _stop = { [Symbol.asyncDispose]: () => cluster.stop() }
  const context = simulatedContext(cluster, 2)
  const { home, node, skein, audited } = laptop
  let polls = 0
  laptop.serve(
    handle(startUpgradeCall, (request) => startUpgrade(context, node, request)),
    handle(trustCall, async (request) => ({ fingerprints: await changeTrust(context, request) })),
    handle(upgradeStatusCall, () => {
      if (polls++ < 2) throw new ApiError(503, 'ServiceUnavailable', 'starting')
      return { upgrade: { version: '99.0.0', phase: 'Upgraded' as const, message: '', nodes: [] } }
    }),
  )
  const keyFile = join(home, 'key')
  writeFileSync(`${keyFile}.pub`, createSigningKey(keyFile))
  const files = ['linux-x64', 'linux-arm64'].map((target) => ({ name: target, kind: 'executable', target }))
  for (const { name } of files) writeFileSync(join(home, name), randomBytes(3e6))
  await signRelease({ folder: home, keyFile, version: '99.0.0', commit: 'test', files })
  const content = await measureFile(join(home, 'linux-x64'))

  expect(await skein('upgrade', home)).toMatch(/^1 .*trust/)
  const fingerprint = (await skein('upgrade', 'trust', `${keyFile}.pub`)).slice(2, -1)
  expect(await skein('upgrade', home, '--dry-run')).toStartWith('0 Release 99.0.0 is trusted')
  expect(await skein('upgrade', home)).toMatch(/^0 .*Progressing.*Upgraded/s)
  expect([isStored(node.upgrade, content), readdirSync(uploadsIn(node.run))]).toEqual([true, []])
  expect(await skein('upgrade', home, '--detach')).toStartWith('0 ')
  expect(audited).toEqual([
    `upgrade-trust {"add":"${fingerprint}"}`,
    `upload-begin {"sha256":"${content.sha256}","sizeBytes":3000000}`,
    ...Array(2).fill('upgrade-start {"version":"99.0.0","commit":"test","isUploaded":true}'),
  ])
}, 120_000)
