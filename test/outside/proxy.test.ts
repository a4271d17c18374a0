/** Pulls, upgrades, SFTP and mail are in proxy.long.ts. */
import { expect, test } from 'bun:test'
import { ProxiedSite } from './proxied-site.ts'

test('a site behind an HTTP proxy joins, and backs up to S3 with a company CA', async () => {
  await using site = await ProxiedSite.open()
  await site.serve()
  await site.blockDirectTraffic()
  await site.join()
  await site.expectBackup('s3://backups/shop')
  expect(site.proxyLog()).toMatch(/CONNECT \S+:6444/)
}, 600_000)
