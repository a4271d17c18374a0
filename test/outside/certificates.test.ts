/** One node gets a certificate from a real ACME server. Failover and renewal are in certificates.long.ts. */
import { afterAll, expect, test } from 'bun:test'
import { Lab } from '../lab/lab.ts'
import { untilEqual } from '../lab/until.ts'
import { serveAcme } from './acme-server.ts'
import { OutsideHost } from './outside-host.ts'

const nodeAddress = '51.10.0.1'
let lab: Lab | undefined
let outside: OutsideHost | undefined

afterAll(async () => {
  await outside?.close()
  await lab?.close()
})

test('an Ingress gets a certificate by HTTP-01, and curl trusts it', async () => {
  lab = await Lab.forTest('acme')
  const client = await OutsideHost.open(lab, ['pebble'])
  outside = client
  const server = await lab.publicServer('s1', 1, { images: [], flags: ['--dht', 'none'] })
  const directoryUrl = await serveAcme(client, { nodeAddress, rejectedNoncesPercent: 0 })
  await server.up()

  const account = ['--email', 'ops@example.com', '--agree-terms']
  await server.ask(
    'certificate',
    'add-issuer',
    '--server',
    directoryUrl,
    '--ca-file',
    client.path('ca.crt'),
    ...account,
  )
  const annotation = '--annotation=cert-manager.io/cluster-issuer=letsencrypt-prod'
  await server.kubectl(['create', 'ingress', 'shop', annotation, '--rule=shop.example.com/*=web:80,tls=shop'])

  const curlError = async () => {
    const resolve = `shop.example.com:443:${nodeAddress}`
    const trust = client.path('pebble.crt')
    const { exitCode, stderr } = await client.curl('--cacert', trust, '--resolve', resolve, 'https://shop.example.com/')
    return exitCode === 0 ? undefined : `${stderr}${await server.kubectl(['events'])}`
  }
  await untilEqual("the node serves a certificate of Pebble's CA", curlError, undefined)
  expect(await server.ask('certificate', 'list')).toContain('shop.example.com')
  expect(await server.kubectl(['events'])).not.toContain('NotIssued')
}, 300_000)
