/** A SiteStack on a real node, with Helm in its pod and a real volume. */
import { afterAll, expect, test } from 'bun:test'
import { chartArchive, sampleCrd } from '../fixtures/helm-chart.ts'
import { messageOf } from '../lab/failure.ts'
import { Lab } from '../lab/lab.ts'
import { until } from '../lab/until.ts'

const database = `apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  selector: { matchLabels: { app: db } }
  persistentVolumeClaimRetentionPolicy: { whenScaled: Delete, whenDeleted: Delete }
  template:
    metadata: { labels: { app: db } }
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: db
          image: skein.local/busybox:1
          command: [sleep, '3600']
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 16Mi } } }
---
apiVersion: example.com/v1
kind: Till
metadata: { name: first }
`

const lab = await Lab.forTest('stack')
afterAll(() => lab.close(), 120_000)

test("a site's data survives a bad version, its rollback, and the deletion of the stack", async () => {
  const server = await lab.publicServer('s1', 1, { images: ['busybox'], flags: ['--dht', 'none', '--site', 'lyon'] })
  await server.up()
  const kubectl = (line: string, stdin?: string) => server.kubectl(line.split(' '), { stdin })
  const apply = (chart: object) =>
    kubectl(
      'apply -f -',
      JSON.stringify({ apiVersion: 'skein.local/v1', kind: 'SiteStack', metadata: { name: 'shop' }, spec: { chart } }),
    )
  const chartOf = (text: string) => ({
    content: chartArchive('1.0.0', 'shop', {
      'templates/db.yaml': text,
      'crds/till.yaml': JSON.stringify(sampleCrd('Till')),
    }).toString('base64'),
  })
  const shown = async () => JSON.stringify(await server.ask('rollouts', 'shop'))
  const untilSite = (phase: string) =>
    until(
      `the site is ${phase}`,
      async () => new RegExp(`shop-lyon +lyon +${phase}`).test(await shown()),
      120_000,
    ).catch(async (cause) => {
      throw new Error((await shown()) + (await kubectl('get sitestacks,helmcharts,pods -A -o wide')), { cause })
    })

  await until('the kinds are served', () =>
    kubectl('get sitestacks,helmcharts').then(
      () => true,
      () => false,
    ),
  )
  expect(await messageOf(apply({ ref: 'oci://example.com/shop:1' }))).toContain('@sha256:DIGEST')
  await apply(chartOf(database))
  await untilSite('Ready')
  expect(await kubectl('get sitestack shop -o yaml')).toContain('skein.local/author')
  expect(await kubectl('get volumes -o yaml')).toContain('skein.local/single-server')
  await kubectl('-n shop-lyon exec db-0 -- touch /data/order')

  await apply(chartOf('{{ fail "broken" }}'))
  await untilSite('Failed')
  await until('the status warns', async () => `${(await server.status())?.remarks}`.includes('SiteStack shop'))
  await apply(chartOf(database))
  await untilSite('Ready')

  await kubectl('delete sitestack shop')
  await untilSite('Stopped')
  expect(await kubectl('-n shop-lyon get tills -o name')).toContain('first')
  await apply(chartOf(database))
  await untilSite('Ready')
  expect(await kubectl('-n shop-lyon exec db-0 -- ls /data')).toContain('order')

  await kubectl('delete sitestack shop')
  await kubectl('delete namespace shop-lyon skein-stack-shop')
  expect(await kubectl('get pvc -A -o name')).toBe('')
  expect(await kubectl('get crd -l skein.local/site-stack=shop -o name')).toContain('tills.example.com')
}, 600_000)
