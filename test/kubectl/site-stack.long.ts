/** A SiteStack with the real Helm and a real registry. The workers are simulated. */
import { expect, test } from 'bun:test'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { configmaps, pods } from '../../api/schema/generated/resources.ts'
import { chartArchive } from '../fixtures/helm-chart.ts'
import { unpackRegistry } from '../fixtures/registry/registry.ts'
import { run } from '../lab/command.ts'
import { startStackScene } from './stack-scene.ts'

const till = (image: string) => `apiVersion: apps/v1
kind: Deployment
metadata: { name: till }
spec:
  selector: { matchLabels: { app: till } }
  template:
    metadata: { labels: { app: till } }
    spec: { containers: [{ name: till, image: ${image} }] }
`

test('a bad chart version stops at the first of 20 sites', async () => {
  await using scene = await startStackScene(20)
  const { t, directory, helm, runs } = scene
  const probe = Bun.listen({ hostname: '127.0.0.1', port: 0, socket: { data() {} } })
  const addr = `127.0.0.1:${probe.port}`
  probe.stop(true)
  const [settings, archive] = [join(directory, 'registry.yml'), join(directory, 'shop.tgz')]
  writeFileSync(settings, JSON.stringify({ version: 0.1, storage: { inmemory: {} }, http: { addr } }))
  await using _registry = Bun.spawn([unpackRegistry(join(directory, 'registry')), 'serve', settings], {
    stdout: 'ignore',
    stderr: 'ignore',
  })
  await t.until(() => fetch(`http://${addr}`))
  const push = async (version: string, image: string) => {
    writeFileSync(archive, chartArchive(version, 'shop', { 'templates/till.yaml': till(image) }))
    const { stdout, stderr } = await run([helm, 'push', archive, `oci://${addr}/charts`, '--plain-http'], {
      env: { HOME: directory },
    })
    expect(stdout + stderr).toContain('Digest')
    return { ref: `oci://${addr}/charts/shop@${/sha256:\w+/.exec(stdout + stderr)![0]}`, plainHTTP: true }
  }
  const versions = async () =>
    (await t.of(configmaps).list({ fieldSelector: 'metadata.name=shop' })).items
      .map(({ data }) => data!.version)
      .join(' ')
  const firstAndRest = (first: string, rest = first) => first + ` ${rest}`.repeat(19)

  const good = await push('1.0.0', 'good')
  // Moving the tag does not change the pinned chart.
  await push('1.0.0', 'bad')
  await t.create({ chart: good, progressDeadlineSeconds: 20 })
  await t.untilSites(firstAndRest('Ready'))
  const places = (await t.of(pods).list({ labelSelector: 'app=till' })).items
  expect(places.filter(({ metadata, spec }) => metadata!.namespace === `shop-${spec!.nodeName}`)).toHaveLength(20)

  await t.change({ chart: await push('2.0.0', '{{ fail "broken template" }}') })
  expect(await t.untilSites(firstAndRest('Failed', 'Waiting'))).toContain('broken template')
  await t.change({ chart: await push('2.0.1', 'bad') })
  expect(await t.untilSites(firstAndRest('Failed', 'Waiting'))).toContain('s01: Deployment till is not ready')
  expect(await versions()).toBe(firstAndRest('2.0.1', '1.0.0'))

  await t.change({ chart: good })
  await t.untilSites(firstAndRest('Ready'))
  expect(await versions()).toBe(firstAndRest('1.0.0'))
  expect(runs.size).toBe(23)
}, 600_000)
