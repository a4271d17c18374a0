import { expect, test } from 'bun:test'
import { appendFileSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { ImageScene, registryHost } from '../lab/sites/image-scene.ts'
import { checksumOf, UpgradeScene } from '../lab/sites/upgrade-scene.ts'
import { receivedMessages } from './mail-server.ts'
import { ProxiedSite } from './proxied-site.ts'
import { serveSftp } from './sftp-server.ts'

const fileServer = `
  const [folder, cert, key] = process.argv.slice(1)
  const tls = { cert: Bun.file(cert), key: Bun.file(key) }
  Bun.serve({ port: 443, tls, fetch: ({ url }) => new Response(Bun.file(folder + new URL(url).pathname)) })`

test('a site behind an HTTP proxy with a company CA joins, backs up, pulls, sends mail and upgrades', async () => {
  await using site = await ProxiedSite.open()
  const { cluster, outside, hub, shop } = site
  await site.serve()
  await site.blockDirectTraffic()
  await site.join()
  await site.expectBackup('s3://backups/shop')

  const images = new ImageScene(cluster)
  await using _ = { [Symbol.asyncDispose]: () => images.close() }
  await images.open()
  // Only the host's store is to have the registry's CA.
  const registryCa = join(shop.dataDirectory, 'worker/certs.d', registryHost, 'ca.crt')
  appendFileSync(outside.path('ca.crt'), `\n${readFileSync(registryCa)}`)
  rmSync(dirname(registryCa), { recursive: true })
  const sftp = await serveSftp(outside)
  await shop.end('SIGTERM')
  await shop.up(['--snapshots', sftp.url, '--snapshots-credentials', outside.write('login', sftp.credentials)])
  await site.expectBackup(sftp.url)
  expect(await images.run(shop, await images.push('app:1', 1))).toStartWith('running')

  for (const port of [465, 587]) {
    const server = [
      '--smtp',
      `${outside.address}:${port}`,
      '--user',
      'skein',
      '--password-file',
      outside.write('password', 'hush'),
    ]
    await shop.ask('notify', 'add', `at-${port}`, '--after', '1d', '--mail', `${port}@shop.test`, ...server)
    await shop.ask('notify', 'test', `at-${port}`)
    expect(receivedMessages(outside, '').map(({ to }) => to)).toContain(`${port}@shop.test`)
  }

  const upgrade = new UpgradeScene(cluster)
  await upgrade.trust()
  const next = await upgrade.release('next')
  await outside.serve(443, [
    process.execPath,
    '-e',
    fileServer,
    dirname(next),
    outside.path('tls.crt'),
    outside.path('tls.key'),
  ])
  const command = [
    'upgrade',
    `https://${outside.address}/`,
    '--detach',
    '--min-healthy',
    '30s',
    '--data-dir',
    shop.dataDirectory,
  ]
  const refused = await shop.skein(command, { env: { ...shop.env, HTTPS_PROXY: `${outside.address}:3128` } })
  expect(refused.stderr).toContain('(status 407): check the user and password')
  expect(await shop.skein(command, { env: shop.env })).toMatchObject({ exitCode: 0 })
  await upgrade.until('Upgraded')
  expect(await upgrade.checksums([hub, shop])).toEqual([await checksumOf(next)])
}, 1_200_000)
