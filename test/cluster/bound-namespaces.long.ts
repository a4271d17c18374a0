import '../lab/needs-root.ts'
import { afterAll, expect, test } from 'bun:test'
import { manifest } from '../lab/script-pod.ts'
import { Shop, webDeployment } from '../lab/sites/shop.ts'

const names = ['office', 'shop']
let shop: Shop
afterAll(() => shop?.close(), 120_000)

/** Names no site, node or address. Its pod responds with its namespace. */
function application(): string {
  const till = webDeployment('till', 1)
  till.spec!.template.spec!.containers[0]!.env = [
    { name: 'VERSION', valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } },
  ]
  const metadata = { name: 'till' }
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'till', port: { number: 8080 } } } }]
  return manifest(
    ...['ConfigMap', 'Secret'].map((kind) => ({ apiVersion: 'v1', kind, metadata: { name: 'settings' } })),
    till,
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { type: 'LoadBalancer', selector: { app: 'till' }, ports: [{ port: 8080, targetPort: 80 }] },
    },
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata,
      spec: { rules: [{ host: 'till.test', http: { paths } }] },
    },
  )
}

async function eachSiteServesItself(addressIn: (siteNumber: number) => RegExp): Promise<void> {
  for (const { number, uplink } of shop.cluster.sites)
    for (const [kind, port] of [
      ['service', 8080],
      ['ingress', 80],
    ] as const) {
      const name = names[number - 1]!
      await shop.until(`the ${kind} responds in ${name}`, async () => {
        const address = await shop.office.kubectl([
          '-n',
          name,
          'get',
          kind,
          'till',
          '-o',
          'jsonpath={.status.loadBalancer.ingress[0].ip}',
        ])
        expect(address).toMatch(addressIn(number))
        const curl = ['curl', '-fsS', '--noproxy', '*', '-m', '2', '-H', 'Host: till.test', `http://${address}:${port}`]
        return (await uplink.output(curl)).trim() === name
      })
    }
}

test('two sites run the same manifests, with the same host, ports and pool addresses', async () => {
  shop = await Shop.open('bound', { nodes: 2, perSite: 1 })
  const { cluster, office } = shop
  await cluster.start()
  for (const name of names) {
    await office.kubectl(['create', 'namespace', name])
    await shop.until(`${name} is bound`, () =>
      office.kubectl(['label', 'namespace', name, `skein.local/site=${name}`]).then(Boolean),
    )
    await office.kubectl(['-n', name, 'create', '--validate=false', '-f', '-'], { stdin: application() })
  }
  await eachSiteServesItself((number) => new RegExp(`^192.168.${number}.2$`))
  await expect(
    office.kubectl(['label', '--overwrite', 'namespace', 'shop', 'skein.local/site=office']),
  ).rejects.toThrow('is on n2')

  for (const { number, uplink, servers } of cluster.sites) {
    const [{ dev }] = JSON.parse(await uplink.output(['ip', '-j', 'route', 'get', `192.168.${number}.2`]))
    await uplink.output(['ip', 'address', 'add', '192.168.99.1/24', 'dev', dev])
    await servers[0]!.host.output(['ip', 'address', 'add', '192.168.99.2/24', 'dev', 'eth0'])
    await office.ask('pool', 'add', names[number - 1]!, '192.168.99.240/31', '--site', names[number - 1]!)
  }
  await eachSiteServesItself(() => /^192.168.99.24[01]$/)
  expect(await office.ask('ingress', 'list')).toMatch(/shop\/till .* ok/)
}, 600_000)
